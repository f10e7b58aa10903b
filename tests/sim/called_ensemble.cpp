#include "tests/sim/called_ensemble.hpp"

#include "tests/sim/client_protocol.hpp"
#include "tests/sim/partitions.hpp"
#include "znode/acl_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

CalledEnsemble::CalledEnsemble(std::uint64_t seed, Planted planted, bool trace) : stage_(seed, planted, trace) {
    history_.may_fork = true;  // the oracles' model knows no identities
}

void CalledEnsemble::make_servers(std::vector<std::string> first_tenants) {
    auto& random = stage_.random;
    std::set<ServerId> ids;
    ServerOptions options;
    options.core.first_tenants = std::move(first_tenants);
    for (auto n = random.per_mille(750) ? 3 : 5; n > 0; --n) ids.insert(static_cast<ServerId>(n));
    for (const auto id : ids)
        options.core.zab.config_text += fmt::format("server.{}=127.0.0.1:{}\n", number(id), 2888 + number(id));
    options.core.zab.config_text += "version=0";
    options.core.zab.tick = Millis(500);
    options.core.zab.membership = zab::Membership(ids);
    options.core.zab.window_bytes_max = random.coin() ? 500 : 1 << 20;
    options.core.authentication.super_digest = znode::digest_identity(kSuperLogin);
    options.store.member = true;
    options.store.checkpoint.transactions = random.coin() ? 10 : 1000;
    options.sync_max = milliseconds(random.coin() ? 2 : 50);
    for (const auto id : ids) {
        options.core.zab.self = id;
        for (auto& byte : options.store.secret) byte = static_cast<unsigned char>(random.next());
        auto& server = *servers_.emplace_back(
            std::make_unique<Server>(stage_, options, static_cast<Network&>(*this), mesh_, history_, no_checkers_));
        server.on_death = [&server](bool) { violated("I-STOP", "a server stops: " + server.reason().where); };
    }
}

bool CalledEnsemble::all_serve() const {
    return std::ranges::all_of(servers_, [](const auto& server) { return is_serving(*server); });
}

// --- faults ----------------------------------------------------------------------------------------------------------

void CalledEnsemble::disturb() {
    auto& random = stage_.random;
    auto& server = any_server();
    switch (random.below(6)) {
        case 0: {
            const auto& voters = server.options().zab.membership.voters();
            const auto shape = static_cast<Shape>(random.below(kShapes));
            stage_.faults.add(fault_of(shape));
            mesh_.heal();
            for (const auto& [from, to] : cuts_of(shape, {voters.begin(), voters.end()}, server.id(), random))
                mesh_.cut(from, to);
            break;
        }
        case 1:
        case 2: mesh_.heal(); break;
        case 3: stop(server); break;
        case 4:
            for (auto& one : servers_) stop(*one);
            break;
        default:
            if (server.up()) server.hot_restart();
    }
}

void CalledEnsemble::start(Server& server) {
    if (server.start() != Start::kServing) violated("I-STOP", "a server does not start: " + server.reason().where);
}

void CalledEnsemble::start_most() {
    for (auto& server : servers_)
        if (!server->up() && stage_.random.per_mille(750)) start(*server);
}

void CalledEnsemble::start_all() {
    for (auto& server : servers_)
        if (!server->up()) start(*server);
}

void CalledEnsemble::stop(Server& server) {
    if (!server.up()) return;
    stage_.faults.add(Fault::kKill);
    stage_.random.coin() ? server.kill() : server.cut_power();
}

// --- connections -----------------------------------------------------------------------------------------------------

ConnectionId CalledEnsemble::connect(Server& server, SessionId session, const wire::Password& password) {
    const auto connection = server.accept();
    lines_.emplace(connection, Line{&server});
    server.receive(connection, connect_frame(session, password, Zxid{}, 4000));
    return connection;
}

Xid CalledEnsemble::ask(ConnectionId connection, wire::OpCode op, const std::string& body) {
    auto& line = lines_.at(connection);
    const auto xid = op == wire::OpCode::kAuth ? kXidLogin : ++line.xid_last;
    line.server->receive(connection, framed(wire::encoded(wire::RequestHeader{xid, op}) + body));
    return xid;
}

void CalledEnsemble::send(const Server&, ConnectionId connection, std::string_view bytes) {
    stage_.queue.after(Duration(0), [this, connection, bytes = std::string(bytes)] {
        const auto line = lines_.find(connection);
        if (line == lines_.end()) return;
        line->second.splitter.feed(bytes);
        while (const auto frame = line->second.splitter.next()) on_frame(connection, *frame);
    });
}

void CalledEnsemble::close(const Server&, ConnectionId connection) {
    stage_.queue.after(Duration(0), [this, connection] {
        if (lines_.erase(connection) != 0) on_closed(connection);
    });
}

void CalledEnsemble::server_down(const Server& server, bool) {
    std::erase_if(lines_, [&](const auto& line) {
        if (line.second.server == &server) on_closed(line.first);
        return line.second.server == &server;
    });
}

// --- running ---------------------------------------------------------------------------------------------------------

void CalledEnsemble::run_for(Duration time) {
    for (const auto end = virtual_time() + time; virtual_time() < end;) {
        on_round();
        stage_.run_to(std::min(end, virtual_time() + milliseconds(50)));
    }
    for (const auto& server : servers_)
        if (server->up()) server->check_invariants();
}

void CalledEnsemble::demand(std::string_view what, const std::function<bool()>& done) {
    for (const auto end = virtual_time() + minutes(1); !done(); run_for(milliseconds(50))) {
        if (virtual_time() > end) violated("I-LIVE", fmt::format("timed out waiting until {}", what));
        start_all();
    }
}

}  // namespace zabd::sim
