// Builds a state in memory from a base and the logs after it.
//
// Check     At the end of each file the tree must have the digest that the server had there, unless a filter has left
//           something out.
// Errors    ErrorKind::kDamaged; those of Catalog. Transactions are applied with tolerance (znode::Fit::kFuzzy), so that
//           a wrong file gives a wrong digest and does not stop the process.
#pragma once

#include "backup/catalog.hpp"
#include "core/imported_state.hpp"

#include <functional>
#include <memory>

namespace zabd::backup {

class Replay {
public:
    /// What goes into the state. Each function is optional.
    struct Filter {
        std::function<Result<bool>(const wire::SnapshotNode&)> node{};  // of the base; must include the parents
        std::function<Result<bool>(const Transaction&)> transaction{};  // after the base
    };

    /// Begins with the state of a new server.
    explicit Replay(Filter filter);

    /// A base replaces the state. A log continues it.
    Result<void> read(const Catalog& catalog, const Name& name);
    /// Ignores a transaction that it has seen.
    Result<void> apply(const Transaction& transaction);

    /// Of the last transaction, even if the filter left it out.
    [[nodiscard]] Zxid zxid_seen() const { return zxid_seen_; }
    [[nodiscard]] const Header& header() const { return header_; }  // of the last file
    [[nodiscard]] const core::ImportedState& state() const { return *state_; }
    [[nodiscard]] std::unique_ptr<core::ImportedState> release() { return std::move(state_); }

private:
    Result<void> read_base(FileReader& reader);
    Result<void> replay(const Transaction& transaction);

    Filter filter_;
    std::unique_ptr<core::ImportedState> state_;
    Header header_;
    Zxid zxid_seen_;
    bool whole_ = true;  // nothing was left out
};

struct Loaded {
    std::unique_ptr<core::ImportedState> state;
    std::int64_t time_ms = 0;  // of its last transaction, or of the base
    std::string members{};
};

/// The whole state at the target.
Result<Loaded> load(const Catalog& catalog, const Target& target);

}  // namespace zabd::backup
