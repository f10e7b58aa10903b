// The SASL login on a new connection between servers (quorum.auth.*), before the connection is put to use.
//
// Order     The dialling server speaks first, on the election port after its hello. The other one recognises a login by
//           its magic, so it can accept servers with and without one while an ensemble changes over.
// Bounds    A login must begin within PeerLinksOptions::hello_timeout, and end within as long again.
// Threads   The io_context's. Destroying the object closes the connection, and `done` is not called.
#pragma once

#include "net/descriptor.hpp"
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

class PeerLogin final : public PeerSocketEvents {
public:
    /// Gets the connection back, or why it was closed; without a text if the peer just left. May destroy this object.
    using OnDone = std::function<void(const Result<Accepted>& connection)>;

    /// Takes ownership of the descriptor. `options` must outlive the object.
    PeerLogin(boost::asio::io_context& io, const PeerLinksOptions& options, const Accepted& connection, OnDone done);

    /// As the server that has dialled `host`. `hello` is sent first.
    void log_in(const std::string& host, std::string_view hello);
    /// As the server that has accepted the connection. All that is not part of the login stays in Accepted::unread.
    void check(bool after_hello);

private:
    void on_bytes(std::string_view bytes) override;
    void on_writable() override {}
    void on_lost() override;

    void set_deadline(std::chrono::milliseconds time);
    void handle_input();
    void handle_without_login();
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
    std::shared_ptr<sasl::Exchange> exchange_;  // null: no login has begun
    std::string input_;
    bool dialled_ = false;
    bool awaits_hello_ = false;
    bool stepping_ = false;
    bool peer_verified_ = false;  // dialled: the peer has proved that it knows our password or its key
    bool admitted_ = false;       // dialled: the peer has reported success
};

}  // namespace zabd::net
