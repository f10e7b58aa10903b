#include "server/maintenance/stored_state.hpp"

#include "base/text.hpp"
#include "server/data/restore.hpp"
#include "storage/backup/file_reader.hpp"
#include "storage/backup/restore.hpp"
#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/checkpoint/salvage.hpp"
#include "storage/data_dir.hpp"
#include "storage/format_file.hpp"
#include "storage/log/salvage.hpp"
#include "storage/repair.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::server {
namespace {

constexpr std::size_t kLostNamesMax = 20;

/// Builds a state from the readable parts of a checkpoint.
class SalvagedCheckpoint {
public:
    Result<void> read(const std::filesystem::path& directory) {
        auto visitor = restorer_.visitor();
        visitor.on_node = [this, add = visitor.on_node](const NodeRecord& node, Bytes data) -> Result<void> {
            if (add(node, std::move(data))) {
                ++nodes_;
            } else if (orphans_.size() < kLostNamesMax) {
                orphans_.push_back(printable(node.name));
            }
            return {};
        };
        remains_ = ZABD_TRY(storage::salvage_checkpoint(directory, visitor));
        if (intact() || restorer_.tree().find("/zookeeper/config") != nullptr) return {};
        return failure(ErrorKind::kCorrupt, directory.string() + ": the checkpoint has lost the top of its tree");
    }

    [[nodiscard]] const std::optional<storage::CheckpointMeta>& meta() const { return remains_.meta; }
    [[nodiscard]] Zxid zxid() const { return meta() ? meta()->zxid : Zxid{}; }
    [[nodiscard]] bool intact() const {
        return remains_.intact && (!meta() || meta()->digest == restorer_.tree().digest());
    }

    [[nodiscard]] std::vector<std::string> losses() const {
        if (intact()) return {};
        std::vector<std::string> losses;
        if (const auto missing = meta()->node_count - nodes_; missing != 0) {
            losses.push_back(fmt::format("{} of {} nodes of the checkpoint are lost", missing, meta()->node_count));
            if (!orphans_.empty())
                losses.back() += fmt::format(". These have lost their parent or ACL: {}", fmt::join(orphans_, " "));
        }
        const auto& tree = restorer_.tree();
        tree.for_each_in_subtree(*tree.find("/"), [&](const znode::Node& node) {
            if (std::ranges::binary_search(remains_.without_data, tree.record_of(node).id))
                losses.push_back("the data of " + printable(tree.path_of(node)) + " are lost, unless it was set later");
        });
        if (losses.empty()) losses.emplace_back("records of the checkpoint are lost or outdated; it is unknown which");
        return losses;
    }

    Result<core::Recovered> finish() {
        const auto found = meta().value_or(storage::CheckpointMeta{});
        return restorer_.finish({.zxid = found.zxid,
                                 .digest = restorer_.tree().digest(),
                                 .next_node = found.next_node,
                                 .highest_session = found.highest_session,
                                 .present = meta().has_value()});
    }

private:
    Restorer restorer_;
    storage::SalvagedCheckpoint remains_;
    std::uint64_t nodes_ = 0;
    std::vector<std::string> orphans_;
};

Result<void> replay(const storage::SalvagedLog& log, core::ImportedState& state) {
    return log.replay(state.zxid(), [&](const storage::RecordView& record) -> Result<void> {
        const auto transaction = backup::Transaction::of(record.txn);
        if (transaction && state.replay(transaction->header, transaction->body)) return {};
        return failure(ErrorKind::kUnsupported,
                       "cannot decode transaction " + hex(record.zxid) + ": was it written by a newer version?");
    });
}

/// Empty: the log has lost nothing after `reached`.
std::string loss_of_log(const storage::SalvagedLog& log, Zxid reached) {
    if (log.last() > reached)
        return fmt::format("the writes after zxid={} are lost: the log is corrupt there, and continues to zxid={}",
                           hex(reached), hex(log.last()));
    if (log.last() == reached && log.has_intact_end()) return {};
    return "the end of the log is missing: if there were writes after zxid=" + hex(reached) +
           ", they are lost. Is its disk mounted, and is dataLogDir given?";
}

}  // namespace

bool StoredState::has_history() const {
    if (!state) return false;
    if (!hard_state) return state->zxid() != Zxid{};
    // A standalone server has promised no epoch, and serves before it has saved that it has a history.
    const bool kept = hard_state->has_history || (hard_state->accepted_epoch == 0 && state->zxid() != Zxid{});
    return kept && state->zxid() >= hard_state->fuzzy_until;
}

Result<StoredState> read_stored_state(const storage::Layout& place) {
    const auto found = ZABD_TRY(storage::find_salvageable_files(place));
    if (!found) return StoredState{};
    const auto& remains = *found;
    auto checkpoint = std::make_unique<SalvagedCheckpoint>();
    auto read = checkpoint->read(remains.checkpoint);
    if (!read && read.error().code != ErrorKind::kCorrupt) return std::unexpected(read.error());
    const auto stated = checkpoint->meta() ? std::optional(checkpoint->meta()->identity) : std::nullopt;
    const auto names = ZABD_TRY(storage::real_file_system().list_if_present(remains.log));
    const auto log = ZABD_TRY(storage::SalvagedLog::read(storage::real_file_system(), remains.log, names, stated));

    // The stable checkpoint replaces an intact one if it leads further, and a damaged one if the log continues it.
    const bool usable = read && checkpoint->intact();
    const auto identity = log.identity() ? log.identity() : remains.identity;
    const auto stable = storage::zxid_of_closed_checkpoint(remains.stable_checkpoint, identity.value_or(0));
    if (stable && (usable ? log.intact_until(*stable) > log.intact_until(checkpoint->zxid())
                          : !read || log.intact_until(*stable) >= std::min(checkpoint->zxid(), log.last()))) {
        auto other = std::make_unique<SalvagedCheckpoint>();
        if (other->read(remains.stable_checkpoint) && other->intact()) {
            checkpoint = std::move(other);
            read = {};
        }
    }
    if (!read || !checkpoint->intact()) {
        const auto from_zero = log.intact_until({});
        const bool log_has_all = from_zero != Zxid{} && (!read || from_zero >= log.intact_until(checkpoint->zxid()));
        if (log_has_all) checkpoint = std::make_unique<SalvagedCheckpoint>();
        if (!log_has_all && !read) return std::unexpected(read.error());
    }
    StoredState stored{.state = std::make_unique<core::ImportedState>(),
                       .hard_state = remains.hard_state,
                       .checkpointed = checkpoint->zxid(),
                       .fits_format = remains.identity && remains.identity == log.identity(),
                       .tree_intact = checkpoint->intact(),
                       .losses = checkpoint->losses()};
    auto recovered = ZABD_TRY(checkpoint->finish());
    stored.state->load(std::move(recovered.state), std::move(recovered.sessions), recovered.zxid);
    stored.state->limit_zookeeper_passwords(remains.hard_state.value_or(HardState{}).mixed_until);
    ZABD_TRY(replay(log, *stored.state));
    if (auto loss = loss_of_log(log, stored.state->zxid()); !loss.empty()) stored.losses.push_back(std::move(loss));
    const auto& state = stored.state->state();
    const auto marked =
        storage::format_has_tenants(storage::real_file_system(), storage::Layout::format_beside(place.hard_state()));
    const bool had_tenants = !state.tenants.empty() || marked.value_or(state.tree.find(znode::kTenantsPath) != nullptr);
    if (had_tenants && !stored.losses.empty())
        stored.losses.push_back("the tenants that remain: " + backup::tenants_text(state.tenants) +
                                ". The subtree of any other is no longer protected, and revoked grants may be back. "
                                "Repair that with zabctl tenant before clients connect");
    return stored;
}

Result<std::optional<storage::Metadata>> read_closed_metadata(const storage::Layout& place) {
    const auto layout = ZABD_TRY(storage::check_data_dir(place));
    return storage::read_metadata(storage::real_file_system(), layout);
}

}  // namespace zabd::server
