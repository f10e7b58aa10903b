#include "server/clients/session_calls.hpp"

#include "wire/frame.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace zabd::server {

SessionCalls::SessionCalls(boost::asio::io_context& io, CoreDriver& core, CoreFeed& feed)
    : core_(core), feed_(feed), io_(io) {}

void SessionCalls::begin(const LocalClient& client, const SessionCall& call, SessionHandler handler) {
    const ConnectionId connection{++id_last_};
    Running begun{std::move(handler), boost::asio::steady_timer(io_, call.limit), call.request};
    auto& running = running_.emplace(connection, std::move(begun)).first->second;
    running.limit.async_wait([this, alive = std::weak_ptr(alive_), connection](const boost::system::error_code& error) {
        if (!error && !alive.expired()) close(connection);
    });

    wire::ConnectRequest request;
    request.timeout_ms = static_cast<std::int32_t>(call.timeout.count());
    request.session = call.session;
    request.password = std::string_view(call.password.data(), call.password.size());
    const auto frame = wire::encoded(request);
    core_.submit(
        core::ClientOpened{connection, client.address, 0, client.identities, client.token, client.certificate.get()});
    core_.submit_frame({connection, frame});
    // By the time of the connect reply, a quick owner would have taken its session back.
    if (call.request == wire::OpCode::kCloseSession) send_request(connection, running);
    advance_later(connection);
}

void SessionCalls::send_request(ConnectionId connection, Running& running) {
    const auto frame = wire::encoded(wire::RequestHeader{1, *running.unsent});
    running.unsent.reset();
    running.awaits_result = true;
    core_.submit_frame({connection, frame});
}

void SessionCalls::send(ConnectionId connection, std::string_view bytes) {
    const auto found = running_.find(connection);
    if (found == running_.end()) return;
    auto& running = found->second;
    wire::FrameSplitter frames(bytes.size());
    frames.feed(bytes);
    while (const auto frame = frames.next()) {
        if (!running.answer.connected) {
            running.answer.connected = wire::decode_connect_reply(*frame);
            continue;
        }
        wire::Decoder in(*frame);
        wire::ReplyHeader header;
        wire::decode(in, header);
        running.answer.result = header.error;
        running.awaits_result = false;
    }
    advance_later(connection);
}

void SessionCalls::close(ConnectionId connection) {
    const auto found = running_.find(connection);
    if (found == running_.end()) return;
    found->second.closed = true;
    advance_later(connection);
}

/// All calls that are due share one flush of the log and of the links.
void SessionCalls::advance_later(ConnectionId connection) {
    due_.push_back(connection);
    if (due_.size() > 1) return;
    boost::asio::post(io_, [this, alive = std::weak_ptr(alive_)] {
        if (alive.expired()) return;
        for (const auto due : std::exchange(due_, {})) advance(due);
        feed_.finish_batch();
    });
}

/// A tenant's limit counts a new session from its first request until it is disconnected. Both happen here without a
/// pause, so that sessions that are opened together are not counted together.
void SessionCalls::advance(ConnectionId connection) {
    const auto found = running_.find(connection);
    if (found == running_.end()) return;
    auto& running = found->second;
    if (!running.closed && running.answer.connected && running.unsent) {
        send_request(connection, running);
        feed_.execute_outputs();
    }
    if (!running.is_over()) return;
    core_.submit(core::ClientClosed{connection});
    running.handler(running.answer);
    running_.erase(found);
}

}  // namespace zabd::server
