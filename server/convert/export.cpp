#include "server/convert/export.hpp"

#include "core/imported_state.hpp"
#include "server/convert/state_stream.hpp"
#include "storage/disk/file.hpp"
#include "storage/new_directory.hpp"
#include "storage/storage.hpp"
#include "storage/zookeeper/content.hpp"
#include "storage/zookeeper/directory.hpp"
#include "storage/zookeeper/log_file.hpp"
#include "storage/zookeeper/snapshot_file.hpp"
#include "storage/zookeeper_fence.hpp"
#include "wire/jute.hpp"
#include "wire/txn_dialect.hpp"
#include "wire/txns.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <memory>
#include <utility>

namespace zabd::server {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kChunkBytes = 256 << 10;

class Export {
public:
    explicit Export(const ExportOptions& options) : options_(options) {}

    Result<ExportReport> run() {
        const bool formatted = ZABD_TRY(storage::real_file_system().exists(storage::Layout(options_.from).format()));
        if (!formatted) {
            return failure(ErrorKind::kBadConfig,
                           options_.from.string() + ": is not a dataDir of zabd: the file zabd/format is missing");
        }
        return run(
            {&Export::begin, &Export::write_log, &Export::write_snapshot, &Export::write_epochs, &Export::finish});
    }

    Result<ExportReport> run(const core::ImportedState& state, const HardState& hard_state) {
        if (!state.state().tenants.empty()) return has_tenants();
        state_ = &state;
        report_ = {.zxid = state.zxid(),
                   .accepted_epoch = hard_state.accepted_epoch,
                   .current_epoch = hard_state.current_epoch,
                   .snapshot = state.zxid(),
                   .nodes = state.state().tree.node_count(),
                   .sessions = state.sessions().size()};
        return run({&Export::begin, &Export::write_state, &Export::write_epochs, &Export::finish});
    }

private:
    Result<ExportReport> run(std::initializer_list<Result<void> (Export::*)()> steps) {
        for (const auto step : steps) {
            if (auto done = (this->*step)(); !done) {
                std::error_code ignored;
                fs::remove_all(unfinished_, ignored);
                return std::unexpected(done.error());
            }
        }
        return report_;
    }

    Result<void> begin() {
        ZABD_TRY(storage::prepare_empty_directory(options_.to));
        unfinished_ = storage::Layout(options_.to).unfinished().root();
        return {};
    }

    /// Opens the data directory, and writes each record that recovery reads from its log.
    Result<void> write_log() {
        std::unique_ptr<storage::ZookeeperLogWriter> log;
        Result<void> written;
        const auto on_record = [&](const LogRecord& record) {
            if (!written) return;
            if (!log) {
                auto created = storage::ZookeeperLogWriter::create(
                    unfinished_ / storage::name_of_file(storage::kLogKind, record.zxid));
                if (!created) {
                    written = std::unexpected(created.error());
                    return;
                }
                log = std::move(*created);
            }
            written = log->add(wire::txn_for_zookeeper(record.txn).view());
            report_.zxid = record.zxid;
            ++report_.transactions;
        };
        const auto on_state = [&](const storage::RecoveredState& found, storage::Checkpoint&) -> Result<void> {
            if (found.hard_state.has_tenants) return has_tenants();
            // A standalone server has accepted_epoch 0, and serves before it has saved has_history.
            if (!found.hard_state.has_history && found.hard_state.accepted_epoch != 0) return no_complete_data();
            report_.zxid = report_.snapshot = found.checkpoint.zxid;
            report_.accepted_epoch = found.hard_state.accepted_epoch;
            report_.current_epoch = found.hard_state.current_epoch;
            fuzzy_until_ = found.hard_state.fuzzy_until;
            return {};
        };
        const auto count_in = [](auto& count) {
            return [&count](const auto&...) {
                ++count;
                return Result<void>();
            };
        };
        storage_ = ZABD_TRY(storage::open_storage({.data_root = options_.from, .log_root = options_.log_from},
                                                  {.state = {.on_session = count_in(report_.sessions),
                                                             .on_acl = [](const auto&) { return Result<void>(); },
                                                             .on_node = count_in(report_.nodes)},
                                                   .on_state = on_state,
                                                   .on_record = on_record}));
        if (!written) return written;
        const bool anything = storage_.checkpoint_found.present || storage_.hard_state_found.has_history || log;
        if (!anything || report_.zxid < fuzzy_until_) return no_complete_data();
        if (!log) return {};
        ZABD_TRY(log->finish());
        return report_.snapshot == Zxid{} ? Result<void>() : write_truncation_point();
    }

    /// ZooKeeper truncates after the first record that has at least the given zxid. So a TRUNC to the snapshot's zxid
    /// would keep an uncommitted transaction, unless a record has that zxid. This one is never applied or sent.
    [[nodiscard]] Result<void> write_truncation_point() const {
        const auto log = ZABD_TRY(storage::ZookeeperLogWriter::create(
            unfinished_ / storage::name_of_file(storage::kLogKind, report_.snapshot)));
        const wire::TxnHeader header{.zxid = report_.snapshot, .type = wire::OpCode::kError};
        ZABD_TRY(log->add(wire::encoded(header) + wire::encoded(wire::ErrorTxn{})));
        return log->finish();
    }

    [[nodiscard]] std::unexpected<Error> no_complete_data() const {
        return failure(ErrorKind::kBadConfig,
                       options_.from.string() +
                           ": has no complete data to export. The server never had data, or had "
                           "not yet received all of them from its leader. In an ensemble, export from another member");
    }

    [[nodiscard]] std::unexpected<Error> has_tenants() const {
        return failure(ErrorKind::kBadConfig,
                       options_.from.string() +
                           ": has tenants, which ZooKeeper cannot enforce, so it would open their nodes. Start the "
                           "server, protect these nodes with ACLs, and remove all tenants with zabctl tenant remove");
    }

    [[nodiscard]] auto create_snapshot() const {
        return storage::ZookeeperSnapshotWriter::create(
            unfinished_ / storage::name_of_file(storage::kSnapshotKind, report_.snapshot));
    }

    Result<void> write_state() {
        auto file = ZABD_TRY(create_snapshot());
        ZABD_TRY(file->add(stream_of(state_->state(), state_->sessions())));
        return file->finish({report_.snapshot, state_->state().tree.digest()});
    }

    Result<void> write_snapshot() {
        auto file = ZABD_TRY(create_snapshot());
        const auto& checkpoint = storage_.checkpoint_found;
        ZABD_TRY(checkpoint.present ? write_checkpoint(*file) : write_empty_tree(*file));
        // A checkpoint made from a ZooKeeper snapshot matches its digest only after the log up to fuzzy_until_.
        const bool known = report_.snapshot != Zxid{} && report_.snapshot >= fuzzy_until_;
        return file->finish(known ? storage::TreeDigest{report_.snapshot, checkpoint.digest} : storage::TreeDigest{});
    }

    Result<void> write_empty_tree(storage::ZookeeperSnapshotWriter& file) {
        const core::Recovered empty;
        report_.nodes = empty.state.tree.node_count();
        return file.add(stream_of(empty.state, {}));
    }

    Result<void> write_checkpoint(storage::ZookeeperSnapshotWriter& file) {
        auto& checkpoint = *storage_.checkpoint;
        std::promise<std::unique_ptr<storage::SnapshotSource>> opened;
        checkpoint.start([](const storage::CheckpointProgress&) {});
        checkpoint.open_snapshot([&](auto source) { opened.set_value(std::move(source)); });
        const auto source = opened.get_future().get();
        const auto written = source
                                 ? file.add_stream([&](std::string& bytes) { return source->next(bytes, kChunkBytes); })
                                 : failure(ErrorKind::kIo, options_.from.string() + ": the checkpoint cannot be read");
        checkpoint.stop();
        return written;
    }

    Result<void> write_epochs() {
        report_.current_epoch = std::max(report_.current_epoch, report_.zxid.epoch());
        report_.accepted_epoch = std::max(report_.accepted_epoch, report_.current_epoch);
        auto& files = storage::real_file_system();
        for (const auto& [name, epoch] : {std::pair(storage::kAcceptedEpoch, report_.accepted_epoch),
                                          std::pair(storage::kCurrentEpoch, report_.current_epoch)}) {
            ZABD_TRY(storage::replace_file(files, unfinished_ / name, std::to_string(epoch)));
        }
        return {};
    }

    Result<void> finish() {
        auto& files = storage::real_file_system();
        std::error_code error;
        const auto number = options_.from / storage::kServerNumber;
        const auto target = options_.to / storage::kServerNumber;
        if (fs::exists(number, error) && !fs::exists(target, error)) {
            fs::copy_file(number, target, error);
            if (error) return std::unexpected(storage::system_error(error.value(), number, "copy"));
        }
        ZABD_TRY(files.sync_directory(unfinished_));
        ZABD_TRY(storage::unfence_zookeeper(options_.to));
        ZABD_TRY(files.rename(unfinished_, options_.to / storage::kZookeeperVersion));
        return files.sync_directory(options_.to);
    }

    const ExportOptions& options_;
    const core::ImportedState* state_ = nullptr;  // in place of the files
    fs::path unfinished_;
    storage::Storage storage_;
    Zxid fuzzy_until_;
    ExportReport report_;
};

}  // namespace

Result<ExportReport> export_zookeeper(const ExportOptions& options) { return Export(options).run(); }

Result<ExportReport> export_zookeeper(const ExportOptions& options, const core::ImportedState& state,
                                      const HardState& hard_state) {
    return Export(options).run(state, hard_state);
}

std::string text_of(const ExportReport& report) {
    return fmt::format(
        "exported zxid=0x{:x} acceptedEpoch={} currentEpoch={}\n"
        "as a snapshot at 0x{:x} with {} nodes and {} sessions, and a log with {} transactions after it\n",
        report.zxid.value, report.accepted_epoch, report.current_epoch, report.snapshot.value, report.nodes,
        report.sessions, report.transactions);
}

}  // namespace zabd::server
