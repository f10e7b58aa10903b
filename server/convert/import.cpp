#include "server/convert/import.hpp"

#include "base/text.hpp"
#include "config/config.hpp"
#include "core/imported_state.hpp"
#include "server/convert/large_nodes.hpp"
#include "server/convert/running_zookeeper.hpp"
#include "storage/disk/file.hpp"
#include "storage/new_directory.hpp"
#include "storage/zookeeper/content.hpp"
#include "storage/zookeeper/directory.hpp"
#include "storage/zookeeper/log_file.hpp"
#include "storage/zookeeper/snapshot_file.hpp"
#include "storage/zookeeper_fence.hpp"
#include "wire/jute.hpp"
#include "wire/zookeeper_txn.hpp"
#include "znode/sequence_counter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::server {
namespace {

namespace fs = std::filesystem;
using storage::ZookeeperFile;

constexpr const char* kHowToIgnoreDigests = " (--ignore-digests imports the data nevertheless)";

class Import {
public:
    explicit Import(const ImportOptions& options) : options_(options) {}

    Result<ImportReport> run(const OpenTarget& open_target) {
        ZABD_TRY(check_zookeeper_stopped(source_));
        fingerprint_ = ZABD_TRY(fingerprint_of_zookeeper(source_));
        found_ = ZABD_TRY(storage::list_zookeeper_directory(options_.from, options_.log_from));
        for (const auto step :
             {&Import::load_snapshot, &Import::replay_logs, &Import::check_end, &Import::find_epochs}) {
            ZABD_TRY((this->*step)());
        }
        const auto target = ZABD_TRY(open_target());
        ZABD_TRY(write(*target));
        return std::move(report_);
    }

private:
    void note(std::string text) { report_.notes.push_back(std::move(text)); }

    // --- the snapshot ------------------------------------------------------------------------------------------------

    Result<void> load_snapshot() {
        for (const auto& snapshot : found_.snapshots) {
            const auto complete = ZABD_TRY(storage::looks_complete(snapshot.path));
            if (!complete) {
                note(snapshot.path.string() + ": skipped, because this snapshot is incomplete");
                continue;
            }
            auto loaded = load(snapshot);
            if (loaded) return {};
            if (loaded.error().code != ErrorKind::kCorrupt) return loaded;
            note(loaded.error().where + ". Using an older snapshot instead");
            if (!corruption_) corruption_ = {snapshot.zxid, loaded.error()};
        }
        if (corruption_) return std::unexpected(corruption_->second);
        return begin_without_snapshot();
    }

    /// ZooKeeper 3.4 writes none until snapCount is reached.
    Result<void> begin_without_snapshot() {
        if (std::ranges::any_of(found_.snapshots, [](const auto& one) { return one.zxid != Zxid{}; }))
            return lacks_snapshot();
        state_ = std::make_unique<core::ImportedState>();
        state_->load(znode::State(), session::Table(), Zxid{});
        const auto first = found_.logs.empty() ? Zxid{} : found_.logs.front().zxid;
        return first.counter() == 1 && first.epoch() <= 1 ? Result<void>() : lacks_snapshot();
    }

    /// A gap between two epochs cannot be detected in a log, and a member may have received the missing transactions in
    /// a snapshot. So only a log within a single epoch counts as complete.
    [[nodiscard]] bool log_alone_is_complete() const {
        return report_.transactions != 0 && state_->zxid().epoch() == found_.logs.front().zxid.epoch();
    }

    [[nodiscard]] std::unexpected<Error> lacks_snapshot() const {
        return failure(ErrorKind::kBadConfig,
                       (options_.from / storage::kZookeeperVersion).string() +
                           ": contains no complete snapshot, and the log may lack transactions. Copy the snapshot "
                           "files too. If ZooKeeper 3.4 has written none, start it with snapCount=2 and let it run "
                           "until it has");
    }

    Result<void> load(const ZookeeperFile& snapshot) {
        state_ = std::make_unique<core::ImportedState>();
        const auto digest =
            storage::read_zookeeper_snapshot(snapshot.path, [this](wire::SnapshotElement&& element) -> Result<void> {
                if (state_->add(std::move(element))) return {};
                return failure(ErrorKind::kCorrupt, "a session, ACL list or node contradicts earlier ones");
            });
        if (!digest) return std::unexpected(digest.error());
        if (!state_->load(snapshot.zxid))
            return failure(ErrorKind::kCorrupt, snapshot.path.string() + ": the snapshot has no root node");
        report_.snapshot = snapshot.path;
        // A digest of an older zxid is outdated: the server computed none after it had loaded that state.
        if (*digest && (*digest)->zxid >= snapshot.zxid) digest_of_snapshot_ = *digest;
        return compare(digest_of_snapshot_);
    }

    // --- the log -----------------------------------------------------------------------------------------------------

    Result<void> replay_logs() {
        loaded_ = state_->zxid();
        const auto logs = found_.logs_after(loaded_);
        for (const auto& log : logs) {
            std::error_code error;
            if (&log == &logs.back() && fs::file_size(log.path, error) == 0) {
                note(log.path.string() + ": skipped, because the file is empty");
                continue;
            }
            const auto tail = storage::read_zookeeper_log(log.path, [this](auto payload) { return replay(payload); });
            if (!tail) return std::unexpected(tail.error());
            if (!*tail) continue;
            note(fmt::format("{}: the log ends at byte {} ({}). The rest was never acknowledged, and is skipped",
                             log.path.string(), (*tail)->offset, (*tail)->why));
        }
        return {};
    }

    Result<void> replay(std::string_view payload) {
        const auto txn = wire::read_zookeeper_txn(payload);
        if (!txn) return failure(ErrorKind::kCorrupt, "a record is not a transaction of a known type");
        const auto zxid = txn->header.zxid;
        const auto last = state_->zxid();
        // Some ZooKeeper releases log an error record with the zxid of the transaction before it.
        const bool again = zxid == last && txn->header.type == wire::OpCode::kError;
        if (zxid <= loaded_ || again) return {};
        const auto fingerprint = std::pair(zxid, std::hash<std::string>()(wire::encoded(txn->header) + txn->body));
        if (zxid <= last) {
            // A follower whose synchronisation has failed logs the same DIFF again, as after ZOOKEEPER-4394.
            if (std::ranges::binary_search(replayed_, fingerprint)) return {};
            return failure(ErrorKind::kCorrupt,
                           fmt::format("transaction {} follows {}, and repeats no earlier one", hex(zxid), hex(last)));
        }
        if (!follows(last, zxid)) {
            return failure(ErrorKind::kCorrupt,
                           fmt::format("transactions between {} and {} are missing", hex(last), hex(zxid)));
        }
        if (!state_->replay(txn->header, txn->body, znode::Author::kZookeeper))
            return failure(ErrorKind::kCorrupt, "transaction " + hex(zxid) + " cannot be applied");
        replayed_.push_back(fingerprint);
        ++report_.transactions;
        return compare_after(*txn);
    }

    // --- digests -----------------------------------------------------------------------------------------------------

    /// Compares the tree's digest with ZooKeeper's, if that one is of the state's current zxid.
    Result<void> compare(const std::optional<storage::TreeDigest>& digest) {
        if (!digest || digest->zxid != state_->zxid()) return {};
        const auto ours = state_->state().tree.digest();
        if (ours == digest->value) return {};
        const auto what = fmt::format("the tree's digest at {} is {:x}, but ZooKeeper recorded {:x}", hex(digest->zxid),
                                      ours, digest->value);
        if (options_.check_digests) return failure(ErrorKind::kCorrupt, what + kHowToIgnoreDigests);
        if (!std::exchange(digest_differed_, true)) note(what);
        return {};
    }

    /// After each transaction. The tree is exact only after all transactions that the snapshot may contain. A snapshot
    /// without a digest does not say which these are: then only the end of the log is compared, in check_end().
    Result<void> compare_after(const wire::ZookeeperTxn& txn) {
        const auto zxid = txn.header.zxid;
        ZABD_TRY(compare(digest_of_snapshot_));
        // From the end of a sequence counter on, the digests in ZooKeeper's log are not those of its own tree.
        const auto fullest = state_->state().tree.inventory().fullest_sequence();
        if (fullest.percent == znode::kSequenceExhaustedPercent && !std::exchange(sequence_exhausted_, true))
            note("a sequence counter is exhausted, so the log's digests are not compared from " + hex(zxid) + " on");
        if (txn.digest && !sequence_exhausted_) {
            digest_last_ = {zxid, *txn.digest};
        } else if (digest_last_ && txn.header.type == wire::OpCode::kError) {
            digest_last_->zxid = zxid;
        } else {
            digest_last_.reset();
        }
        const bool exact = digest_of_snapshot_ && zxid >= digest_of_snapshot_->zxid;
        return exact ? compare(digest_last_) : Result<void>();
    }

    Result<void> check_end() {
        if (report_.snapshot.empty() && !log_alone_is_complete()) return lacks_snapshot();
        ZABD_TRY(compare(digest_last_));
        const auto last = state_->zxid();
        if (corruption_ && last < corruption_->first) {
            auto error = corruption_->second;
            error.where += fmt::format(". Without this snapshot, the data end at {}", hex(last));
            return std::unexpected(error);
        }
        if (digest_of_snapshot_ && last < digest_of_snapshot_->zxid) {
            const auto what = fmt::format("{}: contains transactions up to {}, but the log ends at {}",
                                          report_.snapshot.string(), hex(digest_of_snapshot_->zxid), hex(last));
            if (options_.check_digests) return failure(ErrorKind::kCorrupt, what + kHowToIgnoreDigests);
            note(what);
        }
        return {};
    }

    // --- epochs and the new directory --------------------------------------------------------------------------------

    Result<void> find_epochs() {
        const auto needed = state_->zxid().epoch();
        const auto files = options_.from / storage::kZookeeperVersion;
        auto current = found_.current_epoch.value_or(needed);
        if (current < needed && found_.current_epoch_unfinished == needed) current = needed;
        if (current < needed) {
            return failure(
                ErrorKind::kCorrupt,
                fmt::format("{}: contains {}, but the last transaction, {}, belongs to epoch {}",
                            (files / storage::kCurrentEpoch).string(), current, hex(state_->zxid()), needed));
        }
        const auto accepted = found_.accepted_epoch.value_or(current);
        if (accepted < current) {
            return failure(ErrorKind::kCorrupt,
                           fmt::format("{}: contains {}, which is lower than currentEpoch, {}",
                                       (files / storage::kAcceptedEpoch).string(), accepted, current));
        }
        report_.accepted_epoch = accepted;
        report_.current_epoch = current;
        return {};
    }

    Result<void> write(storage::NewDirectory& target) {
        if (const auto deleted = state_->finish(); deleted != 0)
            note(fmt::format("deleted {} ephemeral nodes of sessions that have ended", deleted));
        report_.zxid = state_->zxid();
        report_.nodes = state_->state().tree.node_count();
        report_.sessions = state_->sessions().size();
        Result<void> written;
        LargeNodes large(config::Config().net.frame_bytes_max);
        state_->for_each_images([&](StateImages images) {
            large.add(images);
            if (written) written = target.put(std::move(images));
        });
        if (!written) return written;
        ZABD_TRY(check_zookeeper_unchanged(source_, fingerprint_));
        // After an in-place migration the server starts: it fences ZooKeeper, and warns with the configured limit.
        if (options_.to != options_.from) {
            if (const auto warning = large.warning()) note(*warning);
            target.keep_marker();  // the fence is the first thing that is written
            target.add_file(options_.to / storage::kZookeeperVersion);
            ZABD_TRY(storage::fence_zookeeper(options_.to));
        }
        const storage::ImportedEpochs epochs{.accepted_epoch = report_.accepted_epoch,
                                             .current_epoch = report_.current_epoch,
                                             // A member's log may end with transactions that no quorum has.
                                             .provisional = found_.current_epoch.has_value(),
                                             .has_tenants = !state_->state().tenants.empty()};
        // First, because an import that is complete cannot be repeated.
        const auto number = options_.to / storage::kServerNumber;
        if (std::error_code error; found_.server_number && !fs::exists(number, error)) {
            target.add_file(number);
            written = storage::replace_file(storage::real_file_system(), number, *found_.server_number + "\n");
        }
        return written ? target.finish(report_.zxid, epochs) : written;
    }

    const ImportOptions& options_;
    const storage::Layout source_{options_.from, options_.log_from};
    ZookeeperFingerprint fingerprint_;  // before the files were read
    storage::ZookeeperDirectory found_;
    std::unique_ptr<core::ImportedState> state_;
    Zxid loaded_;                                         // of the snapshot
    std::optional<std::pair<Zxid, Error>> corruption_;    // of the newest corrupt snapshot, with its zxid
    std::vector<std::pair<Zxid, std::size_t>> replayed_;  // zxid and hash, ascending
    std::optional<storage::TreeDigest> digest_of_snapshot_;
    std::optional<storage::TreeDigest> digest_last_;  // the last one in the log
    bool digest_differed_ = false;
    bool sequence_exhausted_ = false;
    ImportReport report_;
};

}  // namespace

Result<ImportReport> import_zookeeper(const ImportOptions& options) {
    auto target = storage::NewDirectory::begin(storage::Layout(options.to));
    if (!target) return std::unexpected(target.error());
    return import_zookeeper(options, [&] { return std::move(target); });
}

Result<ImportReport> import_zookeeper(const ImportOptions& options, const OpenTarget& open_target) {
    return Import(options).run(open_target);
}

std::string text_of(const ImportReport& report) {
    auto text = fmt::format(
        "imported zxid={} nodes={} sessions={} acceptedEpoch={} currentEpoch={}\n"
        "from {} and {} transactions in the log after it\n",
        hex(report.zxid), report.nodes, report.sessions, report.accepted_epoch, report.current_epoch,
        report.snapshot.empty() ? "an empty tree" : report.snapshot.string(), report.transactions);
    for (const auto& note : report.notes) text += "note: " + note + "\n";
    return text;
}

}  // namespace zabd::server
