#include "core/clients/dispatcher.hpp"

#include "base/assert.hpp"
#include "znode/write_requests.hpp"

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

bool lacks_ephemerals(const Options& options, SessionId session) {
    return !options.sessions.may_create_ephemerals && began_at(session, options.zab.self);
}

}  // namespace

/// A ping reads nothing, and its client drops the connection if the answer is late.
bool Dispatcher::ping_may_overtake(Client& client, Outputs& out) {
    return takes_pings(client) && availability_.poll_lease(client) && replies_.poll_buffer_space(client, out);
}

bool Dispatcher::takes_pings(const Client& client) const {
    return client.phase == Client::Phase::kOpen && !client.pending.has_lost() &&
           client.login != Client::Login::kChecking && authentication_.has_enforced_identity(client) &&
           !handshakes_.needs_confirmation(client);
}

void Dispatcher::execute(Client& client, std::string_view frame, Instant since, Outputs& out) {
    if (client.phase == Client::Phase::kNew) return handshakes_.handle(client, frame, out);
    ZABD_ASSERT(client.login != Client::Login::kChecking);
    auto parsed = parse_request(frame, since);
    if (!parsed) return replies_.close(client, out);
    auto& request = *parsed;
    const auto op = request.header.op;
    client.status.last_op = op;
    if (request.header.xid >= 0) client.status.last_xid = request.header.xid;

    if (client.expects_keeper && frame.size() > core_.options.request_bytes_max && op != OpCode::kMultiRead) {
        out.items.emplace_back(
            Event{Event::Kind::kRequestTooLong, client.session, core_.zxid_applied(), client.status.address});
        return replies_.close(client, out);
    }
    if (op == OpCode::kAuth || op == OpCode::kSasl) return handle_login(client, request, out);
    if (!authentication_.has_enforced_identity(client))
        return answer_last(client, request, Zxid{}, ErrorCode::kSessionClosedRequireAuth, out);
    // If the session has ended there is no answer: the client learns it when its connection ends.
    if (!availability_.touch(client)) {
        client.dropped = true;
        return;
    }
    if (!limiter_.admits_session(client, out)) {
        if (role_.accepts_writes()) order_.end_session(client, out);
        return replies_.close(client, out);
    }
    if (op == OpCode::kPing) {
        request.header.xid = wire::kXidPing;
        const auto shown = client.unsent.has_events() ? client.unsent.oldest_events().before : core_.zxid_applied();
        return replies_.send_header(client, request, shown, ErrorCode::kOk, out);
    }
    ZABD_ASSERT(!client.unsent.has_events());
    if (availability_.read_only().active() && (is_write(op) || op == OpCode::kSync))
        return handle_write_read_only(client, request, out);
    if (is_write(op)) return handle_write(client, request, out);
    if (is_answered_here(op)) return order_.add_read(client, request, out);
    answer_last(client, request, kZxidUnknown, ErrorCode::kUnimplemented, out);
}

void Dispatcher::handle_login(Client& client, const Request& request, Outputs& out) {
    const auto verdict = request.header.op == OpCode::kAuth ? authentication_.handle_auth(client, request, out)
                                                            : authentication_.handle_sasl(client, request, out);
    if (verdict == Authentication::Verdict::kClose) replies_.close(client, out);
}

void Dispatcher::handle_write(Client& client, const Request& request, Outputs& out) {
    const auto op = request.header.op;
    loads_.note(client, request);
    if (client.only_reads && op != OpCode::kCloseSession)
        return order_.add_refusal(client, request, ErrorCode::kNoAuth, out);
    if (const auto error = order_.refusal_of(client, request, out); error != ErrorCode::kOk)
        return order_.add_refusal(client, request, error, out);
    if (lacks_ephemerals(core_.options, client.session) && !znode::requested_ephemerals(op, request.body).empty())
        return order_.add_refusal(client, request, ErrorCode::kEphemeralOnLocalSession, out);
    if (!limiter_.admits_write(client, request, out))
        return order_.add_refusal(client, request, ErrorCode::kSystemError, out);
    order_.add_write(client, request, out);
}

/// Without a leader a client can do nothing but close a session that only this server knows.
void Dispatcher::handle_write_read_only(Client& client, const Request& request, Outputs& out) {
    if (request.header.op != OpCode::kCloseSession || !availability_.read_only().remove_reader(client.session))
        return order_.add_refusal(client, request, ErrorCode::kNotReadOnly, out);
    answer_last(client, request, core_.zxid_applied(), ErrorCode::kOk, out);
}

void Dispatcher::answer_last(Client& client, const Request& request, Zxid zxid, ErrorCode error, Outputs& out) {
    replies_.send_header(client, request, zxid, error, out);
    replies_.close(client, out);
}

}  // namespace zabd::core
