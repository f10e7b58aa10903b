// The running server's steps in a hot restart (protocol.hpp), up to the moment at which it closes its data.
//
// Order     1. It writes its checkpoint while it still serves. That shortens the pause, and shows that the disk works.
//              After a preload it waits instead until it has applied all that the successor may have read in the log.
//           2. It pauses HTTP, whose requests in flight need the core to answer them.
//           3. It reads no more requests, and answers those in flight. Clients for which requests or events
//              still wait after a moment have to reconnect.
//           After each step it can still refuse, and then serves as before.
// Threads   the core thread only.
#pragma once

#include "config/config.hpp"
#include "core/core.hpp"
#include "net/client_server.hpp"
#include "server/feed/runtime_observer.hpp"
#include "server/hot_restart/successor.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace zabd::server::hot_restart {

struct OutgoingHandover {
    Successor successor;
    Handover handover;
    /// After a preload both trees fit into memory, so clients need not wait while this process frees its own. Call this
    /// before the process loads it again. Empty: it is freed.
    std::move_only_function<void()> free_memory{};
};

class HotRestartSender {
public:
    enum class State : std::uint8_t { kWaiting, kDeclined, kDrained };

    /// The references must outlive the object. Unless the successor has `preloaded`, the caller has asked for a
    /// checkpoint of all that is applied. `http` may be null.
    HotRestartSender(Successor successor, bool preloaded, const config::Config& config, const core::Core& core,
                     net::ClientServer& server, RuntimeObserver* http);

    /// Call it whenever something has happened, as long as it returns kWaiting. `checkpointed`: how far the checkpoint
    /// has come. `objection`: why the server cannot be replaced now; empty: it can.
    State advance(Zxid checkpointed, const std::string& objection);
    /// The last step has begun.
    [[nodiscard]] bool has_paused() const { return !listening_.empty(); }
    /// Call it when the server shuts down. No other call may follow.
    void cancel() { successor_.refuse("it was told to stop"); }
    /// After kDrained, when the log is closed. The ClientServer must then only be destroyed.
    [[nodiscard]] OutgoingHandover collect() &&;

private:
    /// True: HTTP is drained, or has had its time.
    [[nodiscard]] bool drain_http();
    State refuse(const std::string& why);

    Successor successor_;
    const config::Config& config_;
    const core::Core& core_;
    net::ClientServer& server_;
    RuntimeObserver* http_;
    std::future<void> http_drained_;  // valid from the second step on
    bool preloaded_;
    Zxid zxid_awaited_;                               // in the first step
    net::ListeningSockets listening_;                 // empty before the last step
    std::chrono::steady_clock::time_point deadline_;  // of the step
    std::chrono::steady_clock::time_point slow_clients_until_;
};

}  // namespace zabd::server::hot_restart
