// SASL authentication (quorum.auth.*) of a new connection between servers, before any other traffic.
//
// Order     The dialling server sends first; on the election port it does so after its hello. The accepting server
//           detects SASL by its magic number, so it can accept peers with and without SASL during a rolling restart.
// Bounds    Authentication must begin within PeerLinksOptions::hello_timeout, and finish within another hello_timeout.
// Threads   Runs on the thread of the io_context. Destroying the object closes the connection without calling `done`.
#pragma once

#include "base/system/descriptor.hpp"
#include "net/peer_links.hpp"
#include "net/peer_socket.hpp"
#include "net/sasl_worker.hpp"
#include "net/timer.hpp"
#include "wire/quorum_auth.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace zabd::net {

class PeerAuthentication final : public PeerSocketEvents {
public:
    /// Receives the connection, or the reason why it was closed, which is empty if the peer just disconnected. May
    /// destroy this object.
    using OnDone = std::function<void(const Result<Accepted>& connection)>;

    /// Takes ownership of the descriptor. `options` must outlive the object.
    PeerAuthentication(boost::asio::io_context& io, const PeerLinksOptions& options, const Accepted& connection,
                       OnDone done);

    /// Client side: sends `hello`, then authenticates to `host`.
    void log_in(const std::string& host, std::string_view hello);
    /// Server side: authenticates the peer. Bytes that are not part of the exchange are returned in Accepted::unread.
    void check(bool after_hello);

private:
    void on_bytes(std::string_view bytes) override;
    void on_writable() override {}
    void on_lost() override;

    void set_deadline(std::chrono::milliseconds time);
    void handle_input();
    void handle_without_sasl();
    void handle_answer(const wire::QuorumAuth& packet);
    void step(std::string token);
    void on_client_step(const Result<sasl::Step>& step);
    void on_server_step(const Result<sasl::Step>& step);
    void send(const wire::QuorumAuth& packet);
    void succeed();
    void fail(std::string why);

    const PeerLinksOptions& options_;
    Accepted connection_;
    Descriptor descriptor_;
    std::optional<PeerSocket> socket_;  // on a duplicate of it
    Timer deadline_;
    OnDone done_;
    std::shared_ptr<sasl::Exchange> exchange_;  // null: authentication has not begun
    std::string hello_;  // waits for our first token: alone, it would look like that of a server without SASL
    std::string input_;
    bool dialled_ = false;
    bool awaits_hello_ = false;
    bool from_guest_ = false;  // its hello names a server outside the configuration
    bool stepping_ = false;
    bool peer_verified_ = false;  // dialled: the peer has proved that it knows our password or its key
    bool admitted_ = false;       // dialled: the peer has reported success
};

}  // namespace zabd::net
