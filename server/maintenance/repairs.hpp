// Records the faults that a server finds in its data, and performs the repair that zab/repair.hpp decides. The runtimes
// that follow each other in a process share one.
//
// Errors    ErrorKind::kCorrupt is a refusal, with the advice for this server's role. After any error the fault stays
//           pending, and the call may be repeated.
#pragma once

#include "config/config.hpp"
#include "core/core.hpp"
#include "core/imported_state.hpp"
#include "storage/repair.hpp"
#include "zab/repair.hpp"

namespace zabd::server {

/// Everything that the server has acknowledged. It refers to `core`. nullopt: some of it is only in the log.
[[nodiscard]] std::optional<storage::IntactHistory> history_in_memory(const core::Core& core, bool votes_alone);

class Repairs {
public:
    /// The in-memory state of a server that has closed its data.
    struct Memory {
        const core::Core& core;
        storage::Metadata metadata;
    };

    /// Does nothing if another fault is already pending.
    void note(zab::Fault fault, std::string why);
    /// `fits_twice`: there is memory to keep the diverged tree beside the leader's.
    void note(const core::DistrustData& verdict, bool fits_twice);
    /// The data must not be opened before execute() has succeeded.
    [[nodiscard]] std::optional<zab::Fault> pending() const { return fault_; }
    /// Call it only while the data directory is closed.
    Result<void> execute(const config::Config& config, const std::optional<Memory>& memory);

    /// The number of repairs for faults that were found while the server ran.
    [[nodiscard]] std::uint64_t count() const { return count_; }
    /// For core::Options::repaired_at.
    [[nodiscard]] std::optional<Instant> last_at() const { return last_at_; }
    /// What this member had when its tree differed from the majority's. nullptr: it did not, or was too large.
    [[nodiscard]] std::shared_ptr<const core::ImportedState> release_diverged_state() {
        return std::move(diverged_state_);
    }

private:
    Result<void> from_files(const config::Config& config);
    Result<void> from_memory(const config::Config& config, const Memory& memory);
    /// Completes `found` with the fields that both callers share. `history` is the intact copy, if there is one.
    Result<void> act_on(zab::Findings found, const config::Config& config, storage::Metadata metadata,
                        const storage::IntactHistory& history);

    std::optional<zab::Fault> fault_;
    std::string why_;
    std::uint64_t count_ = 0;
    std::optional<Instant> last_at_;
    bool tree_diverged_ = false;
    std::shared_ptr<const core::ImportedState> diverged_state_;
};

}  // namespace zabd::server
