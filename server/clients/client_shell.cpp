#include "server/clients/client_shell.hpp"

#include "base/assert.hpp"
#include "server/feed/revoked_certificates.hpp"
#include "wire/frame.hpp"

#include <algorithm>

namespace zabd::server {

void ClientShell::open(boost::asio::io_context& io, const net::ServerOptions& options) {
    ZABD_ASSERT(!server_);
    server_.emplace(io, options, *this);
    core_.follow_send_buffers(
        [this] { return core::SendBufferUse{server_->queued_bytes_total(), server_->queued_bytes_max()}; });
    listings_.emplace(io, core_, *server_);
    health_answers_.emplace(io, words_, *server_);
    session_calls_.emplace(io, core_, feed_);
}

void ClientShell::close() {
    barriers_.clear();
    lookups_.clear();
    session_calls_.reset();
    listings_.reset();
    health_answers_.reset();
    core_.follow_send_buffers({});
    server_.reset();
}

void ClientShell::connect(const LocalClient& client, Descriptor socket) {
    if (!server_->accepts()) return;
    net::ConnectionImage fresh;
    fresh.socket = std::move(socket);
    const auto connection = server_->adopt(std::move(fresh), client.address);
    core_.submit(
        core::ClientOpened{connection, client.address, 0, client.identities, client.token, client.certificate.get()});
}

ConnectionId ClientShell::look_up(const LocalClient& client, core::TreeQuery query, bool continues,
                                  LookupHandler handler) {
    const ConnectionId connection{++lookup_id_last_};
    lookups_.emplace(connection, std::move(handler));
    core_.submit(core::Lookup{{connection, client.address, 0, client.identities}, std::move(query), continues});
    feed_.finish_batch();
    return connection;
}

void ClientShell::end_wait(ConnectionId lookup) {
    core_.submit(core::EndLookupWait{lookup});
    feed_.finish_batch();
}

void ClientShell::execute(core::LookupAnswered& output) {
    const auto waiting = lookups_.extract(output.connection);
    ZABD_ASSERT(!waiting.empty());
    waiting.mapped()(std::move(*output.answer));
}

void ClientShell::call_session(const LocalClient& client, const SessionCall& call, SessionHandler handler) {
    if (!server_->accepts()) return handler({});
    session_calls_->begin(client, call, std::move(handler));
}

void ClientShell::add_read_barrier(BarrierHandler handler) {
    barriers_.push_back(std::move(handler));
    core_.submit(core::ReadBarrier{});
    feed_.finish_batch();
}

void ClientShell::execute(core::ReadBarrierEnded& output) {
    ZABD_ASSERT(!barriers_.empty());
    barriers_.front()(output.passed);
    barriers_.pop_front();
}

void ClientShell::execute(core::CheckSaslToken& output) {
    if (core_->inspect().is_connected(output.connection)) security_.execute(output);  // it may have just closed
}

void ClientShell::add_stats(ServerStats& stats) const {
    stats.words_received = words_received_;
    stats.words_sent = words_sent_;
    stats.bytes_received = bytes_received_;
    stats.connections = server_->stats();
    stats.io_uring = server_->uses_io_uring();
}

void ClientShell::on_open(ConnectionId connection, std::string_view address, std::uint16_t port) {
    core_.submit(core::ClientOpened{connection, address, port});
}

void ClientShell::on_certificate(ConnectionId connection, const tls::CertificateFacts& certificate,
                                 std::span<const std::string> spellings) {
    const auto presented = presented_certificate(certificate);
    core_.submit(core::ClientCertificate{connection, spellings.front(), &presented});
    for (const auto& spelling : spellings.subspan(1)) core_.submit(core::ClientCertificate{connection, spelling});
}

void ClientShell::on_frame(ConnectionId connection, std::string_view frame) {
    bytes_received_ += wire::kFramePrefixBytes + frame.size();
    core_.submit_frame({connection, frame});
}

/// ClickHouse never splits a multiRead. Its limit follows the free memory as the send buffers do, but leaves space for
/// the copies of a request that waits.
std::size_t ClientShell::raised_frame_bytes_max(ConnectionId connection) const {
    constexpr std::size_t kLeast = 16 << 20;
    return core_->inspect().brief_of(connection).expects_keeper ? std::max(kLeast, server_->queued_bytes_max() / 4) : 0;
}

void ClientShell::on_sent(ConnectionId connection, std::size_t bytes) {
    core_.submit(core::SentToClient{connection, bytes});
}

void ClientShell::on_closed(ConnectionId connection) {
    security_.on_closed(connection);
    core_.submit(core::ClientClosed{connection});
}

void ClientShell::on_word(ConnectionId connection, net::Word word, std::string_view argument) {
    ++words_received_;
    bytes_received_ += word.size() + argument.size();
    feed_.execute_outputs();
    if (!server_->is_open(connection)) return;  // the core has refused its certificate
    if (auto listing = words_.listing(connection, word)) {
        listings_->add(connection, std::move(listing));
    } else if (word == "hlth") {
        health_answers_->add(connection);
    } else {
        server_->send(connection, words_.answer(connection, word, argument));
        server_->close_after_send(connection);
    }
    ++words_sent_;
}

}  // namespace zabd::server
