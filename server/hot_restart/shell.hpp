// A runtime's part in take-overs (protocol.hpp): first as the new process, later as the running one.
//
// States    arriving, if there is a predecessor; then it waits for successors; departing, while one takes over. A
//           departure may be refused, and another one may follow. A preload begins before its departure.
// Threads   the core thread only.
#pragma once

#include "server/hot_restart/preload_lease.hpp"
#include "server/hot_restart/receiver.hpp"
#include "server/hot_restart/sender.hpp"
#include "server/local_socket.hpp"
#include "server/reload_signals.hpp"
#include "server/service_manager.hpp"
#include "server/storage_shell.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace zabd::server::hot_restart {

class HotRestartShell {
public:
    /// Of the runtime. All must outlive the shell, but `server` only up to finish().
    struct Parts {
        boost::asio::io_context& io;
        const Config& config;
        const core::Core& core;
        CoreFeed& feed;
        net::ClientServer& server;
        StorageShell& storage;
        MemoryShell& memory;
        ReloadSignals& reloads;
        const ServiceManager& service_manager;
        /// A reason of the runtime's own why it cannot be replaced now. Empty: none.
        std::function<std::string()> objection;
        /// Asked once for each successor: whether this process could open everything again if that one fails.
        std::function<Result<void>()> check_reopening;
        /// The ports are this process's. If it has taken over, it also serves.
        std::function<void()> on_ready;
        /// The runtime must end without touching its clients: for a successor, or with an error for its predecessor.
        std::function<void(Result<void>)> on_end;
    };
    explicit HotRestartShell(Parts parts) : parts_(std::move(parts)) {}

    /// Before the core has started, to which `step` gives inputs. Sets up the client port and the clients.
    Result<void> inherit(IncomingHandover taken, const std::function<void(const core::Input&)>& step);
    [[nodiscard]] std::uint16_t client_port() const {
        return receiver_ && receiver_->port() != 0 ? receiver_->port() : parts_.server.port();
    }
    /// When the runtime begins to run.
    void start();
    /// After each batch of the core.
    void on_batch_end();

    /// The clients and the service are still the predecessor's.
    [[nodiscard]] bool is_receiving() const { return receiver_.has_value(); }
    [[nodiscard]] bool is_sending() const { return sender_.has_value(); }
    [[nodiscard]] bool has_preload() const { return preload_.has_value(); }
    /// Why no process can ever take this one's place. Empty: one can.
    [[nodiscard]] std::string why_unsupported() const;

    /// The server stops: no step follows, and successors are refused.
    void cancel();
    /// When the runtime's loop has ended. No successor is heard any more.
    void stop_listening() { listener_.reset(), preload_listener_.reset(); }
    /// When the log is closed. nullopt: no process takes over.
    [[nodiscard]] std::optional<OutgoingHandover> finish();

private:
    void become_ready();
    /// Empty: it is not refused.
    [[nodiscard]] std::string why_refused(const Successor& successor);
    void on_preloader(Successor successor);
    void on_successor(Successor successor);
    void advance_receiver();
    void advance_preload();
    void advance_sender();
    void end(Result<void> outcome);
    [[nodiscard]] bool serves() const;
    [[nodiscard]] std::string why_not_now() const;

    Parts parts_;
    std::unique_ptr<LocalListener> listener_;
    std::unique_ptr<LocalListener> preload_listener_;
    std::optional<HotRestartReceiver> receiver_;
    std::optional<PreloadLease> preload_;
    std::optional<HotRestartSender> sender_;
    bool ended_ = false;
};

}  // namespace zabd::server::hot_restart
