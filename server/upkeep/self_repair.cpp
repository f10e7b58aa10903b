#include "server/upkeep/self_repair.hpp"

#include "server/upkeep/stored_state.hpp"
#include "storage/recovery.hpp"

#include <spdlog/spdlog.h>

namespace zabd::server {

DataAccess::Work repair(const core::DistrustData& verdict, const Config& config, LastRepair& last) {
    using enum core::DistrustData::Cause;
    if (!config.backup.repairs) {
        last.refusal =
            verdict.why + ". It must not vote, and zabd.scrub.repair=false: start it with an empty directory";
        return {};
    }
    spdlog::error("{}. It repairs itself, and does not vote until it has a leader's state", verdict.why);
    if (verdict.cause != kOldCopy) last.at = instant_of(std::chrono::steady_clock::now());
    return [&config, &last, keeps_state = verdict.cause == kOddTree] {
        if (keeps_state)
            last.odd_state = read_stored_state({config.data_dir, config.log_dir}).value_or(StoredState{}).state;
        ++last.count;
        last.unfinished = true;
        (void)finish_repair(config, last);  // else the next start tries again, and reports why not
    };
}

Result<void> finish_repair(const Config& config, LastRepair& last) {
    if (!last.unfinished) return {};
    const auto moved = storage::quarantine_data({.data_root = config.data_dir, .log_root = config.log_dir});
    if (!moved) return std::unexpected(moved.error());
    spdlog::warn("moved log and checkpoint to {}; the leader will send new ones", moved->string());
    last.unfinished = false;
    return {};
}

}  // namespace zabd::server
