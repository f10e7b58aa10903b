#include "server/hot_restart/preload_lease.hpp"

#include "server/system/server_log.hpp"

#include <utility>

namespace zabd::server::hot_restart {

PreloadLease::PreloadLease(Successor successor, const config::Config& config, StorageShell& storage,
                           MemoryShell& memory)
    : successor_(std::move(successor)),
      storage_(storage),
      memory_(memory),
      deadline_(std::chrono::steady_clock::now() + config.hot_restart_timeout) {
    storage_.checkpoint().hold();
    memory_.share_limit_with(process());
}

bool PreloadLease::advance(const std::string& objection) {
    if (const auto why = objection.empty() ? why_it_ends() : objection; !why.empty()) {
        log_info("this process goes on, and ends the preload of process={}: {}", process(), why);
        successor_.deny_preload(why);
        release();
        return false;
    }
    if (!granted_ && storage_.checkpoint().stats().hold == storage::CheckpointHold::kHeld) {
        successor_.grant_preload();
        granted_ = true;
    }
    return true;
}

std::string PreloadLease::why_it_ends() const {
    if (successor_.has_ended()) return "the new process has exited";
    if (memory_.account().pressure_percent() != 0) return "memory has run short";
    if (storage_.checkpoint().stats().hold == storage::CheckpointHold::kNone)
        return "its checkpoint cannot wait any longer";
    return std::chrono::steady_clock::now() < deadline_ ? "" : "zabd.takeOverTimeoutMs has passed";
}

void PreloadLease::cancel() {
    successor_.refuse("it was told to stop");
    release();
}

void PreloadLease::release() {
    storage_.checkpoint().release();
    memory_.share_limit_with(0);
}

}  // namespace zabd::server::hot_restart
