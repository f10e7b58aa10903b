#include "server/stored_state.hpp"

#include "backup/file_reader.hpp"
#include "base/text.hpp"
#include "server/restore.hpp"
#include "storage/recovery.hpp"

namespace zabd::server {

Result<StoredState> read_stored_state(const std::filesystem::path& data_dir, const std::filesystem::path& log_dir) {
    StoredState stored{std::make_unique<core::ImportedState>()};
    Restorer restorer;
    const auto on_state = [&](const storage::RecoveredState& found, storage::Checkpoint&) -> Result<void> {
        auto recovered = restorer.finish(found.checkpoint);
        if (!recovered) return std::unexpected(recovered.error());
        stored.state->load(std::move(recovered->state), std::move(recovered->sessions), recovered->zxid);
        stored.hard_state = found.hard_state;
        return {};
    };
    bool decodes = true;
    const auto on_record = [&](const LogRecord& record) {
        const auto transaction = backup::Transaction::of(record.txn.view());
        decodes = decodes && transaction && stored.state->replay(transaction->header, transaction->body);
    };
    if (auto opened =
            storage::open_storage({.data_root = data_dir, .log_root = log_dir},
                                  {.state = restorer.visitor(), .on_state = on_state, .on_record = on_record});
        !opened)
        return std::unexpected(opened.error());
    if (decodes) return stored;
    return failure(ErrorKind::kUnsupported, data_dir.string() + ": cannot decode the transaction after " +
                                                hex(stored.state->zxid()) + ": was it written by a newer version?");
}

}  // namespace zabd::server
