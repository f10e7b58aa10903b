// The new process of a hot restart (protocol.hpp), as the running server sees it.
#pragma once

#include "base/result.hpp"
#include "server/hot_restart/handover.hpp"
#include "server/hot_restart/protocol.hpp"
#include "server/system/local_socket.hpp"
#include "server/system/service_manager.hpp"

#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace zabd::server::hot_restart {

class Successor {
public:
    explicit Successor(LocalLink link) : link_(std::move(link)), peer_(link_.peer()) {}

    [[nodiscard]] pid_t process() const { return peer_.process; }
    [[nodiscard]] bool has_ended() const { return link_.closed_by_peer(); }
    /// Why the new process must not get the clients, regardless of this server's state. Empty: it may.
    [[nodiscard]] std::string objection() const;

    void refuse(const std::string& why) { send_message(kRefused, why); }
    void grant_preload() { send_message(kPreloadGranted, ""); }
    void deny_preload(const std::string& why) { send_message(kPreloadDenied, why); }
    /// Blocks until the successor serves; this process must then end. After `timeout`, or as soon as `stops` returns
    /// true, it kills the successor. After an error `handover` has the clients that this process may continue to serve.
    Result<void> hand_over(Handover& handover, std::chrono::milliseconds timeout, std::function<bool()> stops);
    /// Passes on a request to stop that came for this process.
    void stop() const { signal(SIGTERM); }

private:
    void send_message(char kind, const std::string& text);
    LocalLink::Outcome send(Handover& handover);
    LocalLink::Outcome await_confirmation(const Handover& handover);
    void signal(int number) const;

    LocalLink link_;
    LocalLink::Peer peer_;
};

/// Why this process cannot be hot-restarted at all, given how it was started. Empty: it can.
[[nodiscard]] std::string why_unsupported(const ServiceManager& service_manager);

/// Listens on the sockets of protocol.hpp until it is destroyed. It refuses a new process that could never replace
/// this one, such as another user's, and passes all others to the handlers, on the thread of `io`.
class SuccessorListener {
public:
    using Handler = std::function<void(Successor)>;
    /// `service_manager` must outlive the object.
    SuccessorListener(boost::asio::io_context& io, const std::filesystem::path& data_dir,
                      const ServiceManager& service_manager, Handler on_preload, Handler on_handover);

private:
    std::unique_ptr<LocalListener> handovers_;
    std::unique_ptr<LocalListener> preloads_;
};

}  // namespace zabd::server::hot_restart
