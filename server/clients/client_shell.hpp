// Connects the core with its clients: turns connection events into inputs, executes the outputs for clients, and
// answers four-letter words.
//
// Order     Everything that one turn of the event loop reads is one batch for the core. A four-letter word first ends
//           the open batch, so that its answer covers all earlier requests.
// Use       The connections exist from open() to close(). Call execute() and add_stats() only in between.
// Threads   the core thread only.
#pragma once

#include "core/core.hpp"
#include "net/client_server.hpp"
#include "server/clients/security_shell.hpp"
#include "server/clients/session_calls.hpp"
#include "server/feed/core_driver.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/queries.hpp"
#include "server/feed/server_stats.hpp"
#include "server/monitor/event_log.hpp"
#include "server/monitor/word_handler.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::server {

class ClientShell final : public net::ConnectionEvents {
public:
    /// All arguments must outlive the shell.
    ClientShell(CoreDriver& core, CoreFeed& feed, SecurityShell& security, EventLog& event_log, WordHandler& words)
        : core_(core), feed_(feed), security_(security), event_log_(event_log), words_(words) {}

    /// Call it once, when the core exists. No port listens yet.
    void open(boost::asio::io_context& io, const net::ServerOptions& options);
    /// Closes the ports and the sockets that are left, without further inputs for the core.
    void close();
    /// For the ports, and for handing the connections over.
    [[nodiscard]] net::ClientServer& server() { return *server_; }

    /// See CommandContext.
    void connect(const LocalClient& client, Descriptor socket);
    ConnectionId look_up(const LocalClient& client, core::TreeQuery query, bool continues, LookupHandler handler);
    void end_wait(ConnectionId lookup);
    void call_session(const LocalClient& client, const SessionCall& call, SessionHandler handler);
    void add_read_barrier(BarrierHandler handler);

    void execute(core::SendToClient& output) {
        if (SessionCalls::owns(output.connection)) [[unlikely]]
            return session_calls_->send(output.connection, core_.bytes_of(output));
        server_->send(output.connection, core_.bytes_of(output));
    }
    void execute(core::CloseClient& output) {
        if (SessionCalls::owns(output.connection)) return session_calls_->close(output.connection);
        server_->close_after_send(output.connection);
    }
    void execute(core::PauseClient& output) { server_->set_reading(output.connection, !output.paused); }
    void execute(core::AwaitSent& output) { server_->await_sent(output.connection); }
    void execute(core::CheckSaslToken& output);
    void execute(core::LookupAnswered& output);
    void execute(core::ReadBarrierEnded& output);

    /// Fills in the metrics of connections and four-letter words.
    void add_stats(ServerStats& stats) const;
    void reset_statistics() { words_received_ = words_sent_ = 0; }

private:
    void on_open(ConnectionId connection, std::string_view address, std::uint16_t port) override;
    void on_certificate(ConnectionId connection, const tls::CertificateFacts& certificate,
                        std::span<const std::string> spellings) override;
    void on_frames_ahead(std::string_view bytes, std::span<const ConnectionId> senders) override {
        core_->prefetch(bytes, senders);
    }
    void on_frame(ConnectionId connection, std::string_view frame) override;
    void on_word(ConnectionId connection, net::Word word, std::string_view argument) override;
    void on_refused(const net::Refusal& refusal) override { event_log_.write(refusal); }
    void on_sent(ConnectionId connection, std::size_t bytes) override;
    [[nodiscard]] std::size_t frame_bytes_held() const override { return core_->inspect().write_bytes(); }
    [[nodiscard]] std::size_t raised_frame_bytes_max(ConnectionId connection) const override;
    void on_unread(ConnectionId connection) override { core_.submit(core::ClientUnread{connection}); }
    void on_buffers_full(bool full) override { core_.submit(core::SendBuffersFull{full}); }
    void on_closed(ConnectionId connection) override;
    [[nodiscard]] std::optional<std::size_t> word_argument_bytes(net::Word word) const override {
        return words_.argument_bytes(word);
    }
    void on_turn_end() override { feed_.finish_batch(); }

    CoreDriver& core_;  // gets the inputs directly, so that a frame costs no second virtual call
    CoreFeed& feed_;
    SecurityShell& security_;
    EventLog& event_log_;
    WordHandler& words_;
    std::uint64_t words_received_ = 0;  // since start or srst
    std::uint64_t words_sent_ = 0;
    std::uint64_t bytes_received_ = 0;  // since start
    std::optional<net::ClientServer> server_;
    std::optional<Listings> listings_;             // uses server_
    std::optional<HealthAnswers> health_answers_;  // likewise
    std::optional<SessionCalls> session_calls_;
    std::deque<BarrierHandler> barriers_;
    std::map<ConnectionId, LookupHandler> lookups_;
    std::uint64_t lookup_id_last_ = std::uint64_t{1} << 62;  // far above the ids of sockets
};

}  // namespace zabd::server
