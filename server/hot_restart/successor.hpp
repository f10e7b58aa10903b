// The new process of a take-over (protocol.hpp), as the running server sees it.
#pragma once

#include "base/result.hpp"
#include "server/hot_restart/handover.hpp"
#include "server/hot_restart/protocol.hpp"
#include "server/local_socket.hpp"

#include <chrono>
#include <csignal>
#include <functional>
#include <string>

namespace zabd::server::hot_restart {

class Successor {
public:
    explicit Successor(LocalLink link) : link_(std::move(link)), peer_(link_.peer()) {}

    [[nodiscard]] pid_t process() const { return peer_.process; }
    [[nodiscard]] bool has_ended() const { return link_.closed_by_peer(); }
    /// Why it must not get the clients, whatever this server does now. Empty: it may.
    [[nodiscard]] std::string objection() const;

    void refuse(const std::string& why) { send_message(kRefused, why); }
    void grant_preload() { send_message(kPreloadGranted, ""); }
    void deny_preload(const std::string& why) { send_message(kPreloadDenied, why); }
    /// Blocks until the successor serves; this process must then end. After `timeout`, or as soon as `stops` returns
    /// true, it kills the successor. After an error `handover` has the clients with which this process may go on.
    Result<void> hand_over(Handover& handover, std::chrono::milliseconds timeout, std::function<bool()> stops);
    /// Passes on a request to stop that came for this process.
    void stop() const { signal(SIGTERM); }

private:
    void send_message(char kind, const std::string& text);
    LocalLink::Outcome send(const Handover& handover);
    LocalLink::Outcome await_confirmation(const Handover& handover);
    void signal(int number) const;

    LocalLink link_;
    LocalLink::Peer peer_;
};

}  // namespace zabd::server::hot_restart
