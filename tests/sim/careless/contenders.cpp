#include "tests/sim/careless/contenders.hpp"

#include "tests/sim/client_protocol.hpp"
#include "tests/sim/locker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::sim::careless {

using wire::OpCode;

namespace {

std::string create_request(std::string_view path, wire::CreateMode mode) {
    const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
    return wire::encoded(wire::CreateRequest{path, "", open, mode});
}

}  // namespace

void Contenders::act(Server& server) {
    if (!server.accepts() || !server.status().serving) return;
    const auto [entry, is_new] = sessions_.try_emplace(server.id());
    auto& session = entry->second;
    if (is_new) {
        session.connection = server.accept();
        return server.receive(session.connection, connect_frame(SessionId::kNone, {}, Zxid{}, kSessionTimeout.count()));
    }
    if (session.asked) return;
    if (!session.has_checked || stage_.random.per_mille(200)) return create_node(server, session);
    if (session.token == Zxid{})
        return ask(server, session, OpCode::kCreate, create_request(Locker::kPath, wire::CreateMode::kEphemeral));
    if (stage_.random.per_mille(800))
        return ask(server, session, OpCode::kExists, wire::encoded(wire::ReadRequest{Locker::kPath, false}));
    if (std::exchange(session.token, {}) == last_token_) believed_until_ = Time{0};
    ask(server, session, OpCode::kDelete, wire::encoded(wire::VersionedRequest{Locker::kPath, -1}));
}

void Contenders::create_node(Server& server, Session& session) {
    const bool checks = !std::exchange(session.has_checked, true) && last_node_ != 0;
    session.node = checks ? last_node_ : last_node_ + 1;
    session.must_exist = checks && !losses_excused_;
    ask(server, session, OpCode::kCreate,
        create_request(fmt::format("/{}", session.node), wire::CreateMode::kPersistent));
}

void Contenders::on_node_created(ServerId server, Session& session, wire::ErrorCode error) {
    const auto node = std::exchange(session.node, 0);
    if (error == wire::ErrorCode::kOk && session.must_exist)
        violated("I-ACK", fmt::format("server {} serves without /{}, which was acknowledged", number(server), node));
    if (error == wire::ErrorCode::kOk || error == wire::ErrorCode::kNodeExists) last_node_ = std::max(last_node_, node);
}

void Contenders::ask(Server& server, Session& session, OpCode op, const std::string& body) {
    session.asked = op;
    session.asked_at = stage_.queue.now();
    server.receive(session.connection, framed(wire::encoded(wire::RequestHeader{++session.xid, op}) + body));
}

void Contenders::send(const Server& from, ConnectionId connection, std::string_view bytes) {
    const auto found = sessions_.find(from.id());
    if (found == sessions_.end() || found->second.connection != connection) return;
    auto& session = found->second;
    session.splitter.feed(bytes);
    while (const auto frame = session.splitter.next()) on_reply(from.id(), session, *frame);
}

void Contenders::close(const Server& from, ConnectionId connection) {
    const auto found = sessions_.find(from.id());
    if (found != sessions_.end() && found->second.connection == connection) sessions_.erase(found);
}

void Contenders::on_reply(ServerId server, Session& session, std::string_view frame) {
    const auto op = std::exchange(session.asked, {});
    if (op != OpCode::kCreate && op != OpCode::kExists) return;
    const auto header = decode_heard(frame).header;
    if (session.node != 0) return on_node_created(server, session, header.error);
    if (header.error != wire::ErrorCode::kOk) return;
    if (op == OpCode::kCreate) {
        const auto grant = fmt::format("server {} grants token {:#x} after {:#x}", number(server), header.zxid.value,
                                       last_token_.value);
        stage_.trace.event("lock: {}", grant);
        if (header.zxid <= last_token_) violated("I-MONO", grant);
        if (stage_.queue.now() < believed_until_) violated("I-LOCK", grant + ", which is still held");
        session.token = last_token_ = header.zxid;
    }
    if (session.token != last_token_)
        violated("I-LOCK",
                 fmt::format("server {} confirms the former token {:#x}", number(server), session.token.value));
    believed_until_ = session.asked_at + kSessionTimeout * 2 / 3;
}

}  // namespace zabd::sim::careless
