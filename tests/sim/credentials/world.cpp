#include "tests/sim/credentials/world.hpp"

#include "tests/sim/client_protocol.hpp"
#include "znode/open_acl.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim::credentials {

using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

World::World(std::uint64_t seed, Planted planted, bool trace) : CalledEnsemble(seed, planted, trace) { make_servers(); }

void World::run() {
    auto& random = stage().random;
    start_all();
    for (auto actions = random.between(10, 25); actions > 0; --actions) {
        add_holder();
        run_for(random.coin() ? random.between(Duration(0), seconds(3)) : random.mostly_short(Duration(0), seconds(1)));
        disturb();
        start_most();
    }
    heal();
    add_holder();
    demand("every token works until it is revoked", [&] {
        return std::ranges::all_of(holders_,
                                   [](const Holder& one) { return one.record.revoked || one.served_at != Zxid{}; });
    });
    revokes_all_ = true;
    demand("all tokens are revoked",
           [&] { return std::ranges::all_of(holders_, [](const Holder& one) { return one.revoked_at.has_value(); }); });
    top_nodes_.reset();
    demand("no revoked holder has a node (I-END)", [&] { return all_serve() && top_nodes_ == 1; });  // /zookeeper
    for (const auto& holder : holders_)
        if (holder.served_at >= *holder.revoked_at)
            violated("I-REVOKED", fmt::format("{} was served at {:#x}", holder.record.name, holder.served_at.value));
}

void World::add_holder() {
    auto token = fmt::format("{}{:064x}", znode::kTokenPrefix, holders_.size());
    znode::Credential record{.fingerprint = znode::fingerprint_of(token),
                             .name = fmt::format("app{}", holders_.size())};
    holders_.push_back({std::move(token), std::move(record)});
}

// --- requests --------------------------------------------------------------------------------------------------------

void World::on_round() {
    auto& random = stage().random;
    if (std::ranges::all_of(callers_, [](const auto& one) { return one.second.holder != nullptr; }))
        connect_anywhere(nullptr);
    for (auto& holder : holders_)
        if (holder.is_issued && !holder.is_connected && random.per_mille(100)) connect_anywhere(&holder);
    for (auto& [connection, caller] : callers_) {
        if (!caller.greeted || !random.per_mille(250)) continue;
        caller.holder ? ask_as_holder(connection, *caller.holder) : ask_as_operator(connection, caller);
    }
}

void World::connect_anywhere(Holder* holder) {
    auto& server = any_server();
    if (!server.accepts()) return;
    callers_.emplace(holder ? connect(server, holder->session, holder->password) : connect(server), Caller{holder});
    if (holder) holder->is_connected = true;
}

void World::ask_as_holder(ConnectionId connection, const Holder& holder) {
    const auto path = "/" + holder.record.name;
    ask(connection, OpCode::kCreate,
        wire::encoded(wire::CreateRequest{path, "", znode::open_list(), CreateMode::kEphemeral}));
    ask(connection, OpCode::kGetChildren, wire::encoded(wire::ReadRequest{"/", false}));
}

/// Whatever has got no answer is asked for again.
void World::ask_as_operator(ConnectionId connection, Caller& caller) {
    caller.count_xid = ask(connection, OpCode::kExists, wire::encoded(wire::ReadRequest{"/", false}));
    const auto& acl = znode::credentials_acl();
    ask(connection, OpCode::kCreate,
        wire::encoded(wire::CreateRequest{znode::kCredentialsPath, "", acl, CreateMode::kPersistent}));
    for (auto& holder : holders_) {
        if (holder.revoked_at) continue;
        if (holder.is_issued && (revokes_all_ || stage().random.per_mille(50))) holder.record.revoked = WallTime{1};
        const auto path = znode::credential_path(holder.record.fingerprint), data = text_of(holder.record);
        if (!holder.is_issued) {
            const wire::CreateRequest request{path, data, acl, CreateMode::kPersistent};
            caller.issues[ask(connection, OpCode::kCreate, wire::encoded(request))] = &holder;
        } else if (holder.record.revoked) {
            caller.revocations[ask(connection, OpCode::kSetData, wire::encoded(wire::SetDataRequest{path, data}))] =
                &holder;
        }
    }
}

// --- answers ---------------------------------------------------------------------------------------------------------

void World::on_frame(ConnectionId connection, std::string_view frame) {
    auto& caller = callers_.at(connection);
    if (!std::exchange(caller.greeted, true)) return greet(connection, caller, frame);
    const auto [header, body, event] = decode_heard(frame);
    if (header.xid == caller.count_xid && header.error == ErrorCode::kOk)
        top_nodes_ = wire::decoded<wire::Stat>(body).value().num_children;
    caller.holder ? hear_as_holder(*caller.holder, header) : hear_as_operator(caller, header);
}

void World::greet(ConnectionId connection, Caller& caller, std::string_view frame) {
    auto* holder = caller.holder;
    const auto login =
        holder ? wire::AuthRequest{0, "token", holder->token} : wire::AuthRequest{0, "digest", kSuperLogin};
    ask(connection, OpCode::kAuth, wire::encoded(login));
    if (!holder) return;
    const auto reply = wire::decode_connect_reply(frame).value();
    holder->session = reply.session;
    holder->password = reply.password;
    ask_as_holder(connection, *holder);
}

void World::hear_as_holder(Holder& holder, const wire::ReplyHeader& header) {
    if (header.error == ErrorCode::kOk) holder.served_at = std::max(holder.served_at, header.zxid);
    if (header.error == ErrorCode::kAuthFailed && !holder.record.revoked)
        violated("I-ISSUED", holder.record.name + " was refused");
}

void World::hear_as_operator(Caller& caller, const wire::ReplyHeader& header) {
    const auto revocation = caller.revocations.extract(header.xid), issue = caller.issues.extract(header.xid);
    if (revocation && header.error == ErrorCode::kOk && !revocation.mapped()->revoked_at)
        revocation.mapped()->revoked_at = header.zxid;
    if (!issue || (header.error != ErrorCode::kOk && header.error != ErrorCode::kNodeExists)) return;
    if (!std::exchange(issue.mapped()->is_issued, true)) connect_anywhere(issue.mapped());
}

void World::on_closed(ConnectionId connection) {
    if (auto* holder = callers_.extract(connection).mapped().holder) holder->is_connected = false;
}

}  // namespace zabd::sim::credentials
