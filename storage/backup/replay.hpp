// Rebuilds a state in memory from a base backup and the archived WAL after it.
//
// At the end of each file the tree must have the digest that the server had there, unless a filter has left something
// out.
//
// Errors    ErrorKind::kCorrupt; those of Line. Transactions are applied with tolerance (znode::ApplyMode::kFuzzy), so
//           that a wrong file gives a wrong digest and does not stop the process.
#pragma once

#include "core/imported_state.hpp"
#include "storage/backup/history_chain.hpp"

#include <functional>
#include <memory>

namespace zabd::backup {

class Replay {
public:
    /// What goes into the state. Each function is optional.
    struct Filter {
        std::function<Result<bool>(const wire::SnapshotNode&)> node{};  // of the base; must include the parents
        std::function<Result<bool>(const Transaction&)> transaction{};  // after the base; with `node` also within it
    };

    /// Begins with the state of a new server.
    explicit Replay(Filter filter);

    /// A base replaces the state. A log continues it, but not beyond `up_to`.
    Result<void> read(const Catalog& catalog, const Name& name, Zxid up_to = kZxidUnknown);
    /// The same for an open file. `address` names it in errors.
    Result<void> read(FileReader& reader, const std::string& address, Zxid up_to = kZxidUnknown);
    /// Reads the newest intact base that is not after `target`, and replays the logs from there. If no transaction has
    /// that zxid, the result is the last state before it. If a file is cold, the error says which to bring back.
    Result<void> read_to(const HistoryChain& chain, Zxid target);
    /// Replays logs until the first gap, or the end of the chain.
    Result<void> read_to_end(const HistoryChain& chain);
    /// Ignores a transaction that it has seen.
    Result<void> apply(const Transaction& transaction);

    /// The zxid of the last transaction, even if the filter skipped it.
    [[nodiscard]] Zxid zxid_seen() const { return zxid_seen_; }
    [[nodiscard]] const Header& header() const { return header_; }   // of the last file
    [[nodiscard]] std::int64_t time_ms() const { return time_ms_; }  // of the last transaction, or of the base
    /// The errors of the bases that read_to() had to skip.
    [[nodiscard]] const std::vector<Error>& skipped_bases() const { return skipped_bases_; }
    [[nodiscard]] const core::ImportedState& state() const { return *state_; }
    [[nodiscard]] std::unique_ptr<core::ImportedState> release() { return std::move(state_); }

private:
    Result<void> read_base(FileReader& reader);
    Result<void> read_logs(const HistoryChain& chain, Zxid target);
    Result<void> replay(const Transaction& transaction);

    Filter filter_;
    std::unique_ptr<core::ImportedState> state_;
    Header header_;
    Zxid zxid_seen_;
    std::int64_t time_ms_ = 0;
    bool unfiltered_ = true;  // nothing was left out
    bool ended_ = false;      // the last log has a transaction beyond its `up_to`
    std::vector<Error> skipped_bases_;
};

}  // namespace zabd::backup
