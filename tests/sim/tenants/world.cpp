#include "tests/sim/tenants/world.hpp"

#include "storage/format_file.hpp"
#include "tests/sim/client_protocol.hpp"
#include "tests/sim/partitions.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim::tenants {
namespace {

constexpr Duration kRound = milliseconds(50);

bool is_serving(const Server& server) { return server.up() && server.status().serving; }
bool is_old(const Server& server) { return !server.options().zab.enforces_tenants; }
std::size_t tenants_at(const Server& server) { return server.core().inspect().tenants().size(); }

/// 0.6.0 would refuse its directory.
bool is_marked(Server& server) {
    return storage::format_has_tenants(server.disk(), StoreOptions().layout.format()).value_or(false);
}

std::string creation(std::string_view path, std::string_view data) {
    const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
    return wire::encoded(wire::CreateRequest{path, data, open, wire::CreateMode::kPersistent});
}

}  // namespace

World::World(std::uint64_t seed, Planted planted, bool trace) : stage_(seed, planted, trace) {
    history_.may_fork = true;  // the oracles' model knows no identities
    kills_founder_ = founds_ && stage_.random.per_mille(700);
    make_servers();
}

void World::make_servers() {
    auto& random = stage_.random;
    std::set<ServerId> ids;
    ServerOptions options;
    for (auto n = random.per_mille(750) ? 3 : 5; n > 0; --n) ids.insert(static_cast<ServerId>(n));
    for (const auto id : ids)
        options.core.zab.config_text += fmt::format("server.{}=127.0.0.1:{}\n", number(id), 2888 + number(id));
    options.core.zab.config_text += "version=0";
    options.core.zab.tick = Millis(500);
    options.core.zab.membership = zab::Membership(ids);
    options.core.zab.window_bytes_max = random.coin() ? 500 : 1 << 20;
    options.core.authentication.super_digest = kOperator->digest;
    if (founds_) options.core.first_tenants.assign(std::begin(kTenants), std::end(kTenants));
    options.store.member = true;
    options.store.checkpoint.transactions = random.coin() ? 10 : 1000;
    options.sync_max = milliseconds(random.coin() ? 2 : 50);
    for (const auto id : ids) {
        options.core.zab.self = id;
        for (auto& byte : options.store.secret) byte = static_cast<unsigned char>(random.next());
        auto& server = *servers_.emplace_back(
            std::make_unique<Server>(stage_, options, static_cast<Network&>(*this), mesh_, history_, no_checkers_));
        server.on_death = [&server](bool) { violated("I-STOP", "a server stops: " + server.reason().where); };
        server.on_append = [this, &server](Zxid zxid, const Bytes& txn) {
            judge_.on_append(server, zxid, txn);
            if (!std::exchange(kills_founder_, false)) return;
            stage_.queue.after(stage_.random.mostly_short(Duration(0), milliseconds(30)), [&] { stop(server); });
        };
    }
}

void World::run() {
    auto& random = stage_.random;
    if (!founds_ && random.per_mille(300)) set_old(true);
    for (auto& server : servers_) start(*server);
    demand("the ensemble forms",
           [&] { return std::ranges::any_of(callers_, [](const auto& one) { return one.second.greeted; }); });
    for (auto actions = random.between(10, 25); actions > 0; --actions) {
        run_for(random.coin() ? random.between(Duration(0), seconds(3)) : random.mostly_short(Duration(0), seconds(1)));
        act();
    }
    settle();
}

// --- faults ----------------------------------------------------------------------------------------------------------

void World::act() {
    auto& random = stage_.random;
    auto& server = *random.pick(std::span(servers_));
    switch (random.below(10)) {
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
        case 5:
            if (server.up()) server.hot_restart();
            break;
        case 6:
        case 7: set_old(!is_old(changing())); break;
        default: aim_ = random.coin() ? Aim::kAnything : Aim::kRemove;
    }
    for (auto& one : servers_)
        if (!one->up() && random.per_mille(750)) start(*one);
}

void World::start(Server& server) {
    if (server.start() != Start::kServing) violated("I-STOP", "a server does not start: " + server.reason().where);
}

void World::stop(Server& server) {
    if (!server.up()) return;
    stage_.faults.add(Fault::kKill);
    stage_.random.coin() ? server.kill() : server.cut_power();
}

/// If the old release refuses the directory, the operator empties it.
void World::set_old(bool old) {
    auto& server = changing();
    const auto is_founded = [](const auto& one) { return is_serving(*one) && one->status().nodes > 4; };
    if (old && founds_ && !std::ranges::any_of(servers_, is_founded)) return;
    stop(server);
    if (old && is_marked(server)) {
        // Otherwise most voters might be without data, which is for an operator to mend.
        const auto has_data = [&](const auto& one) { return one.get() == &server || one->hard_state().has_history; };
        if (!std::ranges::all_of(servers_, has_data)) return;
        stage_.faults.add(Fault::kAmnesia);
        server.store().wipe();
        server.disk_was_lost(true);
    }
    stage_.trace.event("operator: {} server {}", old ? "downgrades" : "upgrades", number(server.id()));
    auto options = server.options();
    options.zab.enforces_tenants = !old;
    server.set_options(options);
}

void World::settle() {
    mesh_.heal();
    set_old(false);
    for (auto& server : servers_)
        if (!server->up()) start(*server);
    const auto all = [&](const auto& holds) {
        return all_serve() && std::ranges::all_of(servers_, [&](const auto& server) { return holds(*server); });
    };
    aim_ = Aim::kAdd;
    demand("all members have the tenants", [&] { return all([](Server& one) { return tenants_at(one) == 2; }); });
    run_for(seconds(3));
    aim_ = Aim::kRemove;
    demand("no directory is marked", [&] { return all([](Server& one) { return !is_marked(one); }); });
    set_old(true);
    start(changing());
    demand("an old member joins", [&] { return all_serve(); });
    aim_ = Aim::kRest;
    run_for(seconds(2));
    const auto& first = *servers_.front();
    const auto counts = judge_.conclude(first.status().zxid_applied, first.hard_state().timelines);
    stage_.trace.event("tenants: {} answers admitted, {} refused", counts.admitted, counts.refused);
    if (counts.admitted == 0 || counts.refused == 0) violated("I-LIVE", "the tenants were never put to the test");
}

// --- clients ---------------------------------------------------------------------------------------------------------

void World::connect(const User& user, Server& server) {
    const auto connection = server.accept();
    callers_.emplace(connection, Caller{&user, &server});
    server.receive(connection, connect_frame(SessionId::kNone, {}, Zxid{}, 4000));
}

void World::send(const Server&, ConnectionId connection, std::string_view bytes) {
    stage_.queue.after(Duration(0), [this, connection, bytes = std::string(bytes)] {
        const auto caller = callers_.find(connection);
        if (caller == callers_.end()) return;
        caller->second.splitter.feed(bytes);
        while (const auto frame = caller->second.splitter.next()) hear(connection, caller->second, *frame);
    });
}

void World::close(const Server&, ConnectionId connection) {
    stage_.queue.after(Duration(0), [this, connection] { callers_.erase(connection); });
}

void World::server_down(const Server& server, bool) {
    std::erase_if(callers_, [&](const auto& one) { return one.second.server == &server; });
}

void World::hear(ConnectionId connection, Caller& caller, std::string_view frame) {
    if (!std::exchange(caller.greeted, true)) {
        judge_.on_session(wire::decode_connect_reply(frame).value().session, *caller.user);
        const auto login = fmt::format("{}:x", caller.user->name);
        ask(connection, wire::OpCode::kAuth, wire::encoded(wire::AuthRequest{0, "digest", login}));
        ask(connection, wire::OpCode::kAddWatch,
            wire::encoded(wire::AddWatchRequest{"/", wire::AddWatchMode::kPersistentRecursive}));
        return;
    }
    const auto [header, body, event] = decode_heard(frame);
    if (event) {
        const std::string path(event->path);
        if (path.starts_with("/a/") || path.starts_with("/b/")) judge_.on_answer(header.zxid, {caller.user, path});
        return;
    }
    auto asked = caller.asked.extract(header.xid);
    if (!asked || header.error == wire::ErrorCode::kSessionExpired || header.error == wire::ErrorCode::kSessionMoved)
        return;
    asked.mapped().refused = header.error == wire::ErrorCode::kNoAuth;
    judge_.on_answer(header.zxid, std::move(asked.mapped()));
}

Xid World::ask(ConnectionId connection, wire::OpCode op, const std::string& body) {
    auto& caller = callers_.at(connection);
    const auto xid = op == wire::OpCode::kAuth ? kXidLogin : ++caller.xid_last;
    caller.server->receive(connection, framed(wire::encoded(wire::RequestHeader{xid, op}) + body));
    return xid;
}

void World::ask_as_client(ConnectionId connection) {
    using enum wire::OpCode;
    auto& random = stage_.random;
    const auto top = fmt::format("/{}", random.pick(kTenants));
    const auto path = fmt::format("{}/{}", top, random.below(8));
    const std::string data(random.below(20), 'x');
    const auto judged = [&](wire::OpCode op, const std::string& body) {
        const auto xid = ask(connection, op, body);
        auto& caller = callers_.at(connection);
        caller.asked[xid] = {caller.user, path, op == kCreate || op == kSetData || op == kDelete};
    };
    const auto in_multi = [&](const std::string& at) {
        return wire::encoded(wire::MultiHeader{kCreate}) + creation(at, data);
    };
    switch (random.below(12)) {
        case 0: ask(connection, kCreate, creation(top, "")); break;
        case 1:
            ask(connection, kDelete,
                wire::encoded(wire::VersionedRequest{fmt::format("{}{}", znode::kTenantsPath, top)}));
            break;
        case 2:
            ask(connection, kMulti,
                in_multi(path) + in_multi(fmt::format("/b/{}", random.below(8))) + wire::encoded(wire::kMultiEnd));
            break;
        case 3:
        case 4: judged(kCreate, creation(path, data)); break;
        case 5:
        case 6: judged(kDelete, wire::encoded(wire::VersionedRequest{path})); break;
        case 7: judged(kSetData, wire::encoded(wire::SetDataRequest{path, data})); break;
        case 8: judged(kExists, wire::encoded(wire::ReadRequest{path, true})); break;
        case 9: judged(kGetChildren, wire::encoded(wire::ReadRequest{path, true})); break;
        default: judged(kGetData, wire::encoded(wire::ReadRequest{path, true}));
    }
}

/// A pipeline, so that requests wait behind a change of the tenants.
void World::ask_as_operator(ConnectionId connection) {
    using enum wire::OpCode;
    auto& random = stage_.random;
    const auto name = random.pick(kTenants);
    const auto path = fmt::format("{}/{}", znode::kTenantsPath, name);
    if (aim_ == Aim::kRemove || (aim_ == Aim::kAnything && random.per_mille(300))) {
        // A record whose subtree exists can be deleted only by a multi that sets it.
        const auto record = fmt::format("subtree=/{}\n", name);
        ask(connection, kMulti,
            wire::encoded(wire::MultiHeader{kSetData}) + wire::encoded(wire::SetDataRequest{path, record}) +
                wire::encoded(wire::MultiHeader{kDelete}) + wire::encoded(wire::VersionedRequest{path}) +
                wire::encoded(wire::kMultiEnd));
        return;
    }
    ask(connection, kCreate, creation(znode::kTenantsPath, ""));
    ask(connection, kCreate, creation(path, drawn_record(name)));
    ask(connection, kSetData, wire::encoded(wire::SetDataRequest{path, drawn_record(name)}));
    ask(connection, kCreate, creation(fmt::format("/{}", name), ""));
}

std::string World::drawn_record(std::string_view name) {
    constexpr std::string_view kLevels[] = {"", "read", "write", "manage"};
    auto& random = stage_.random;
    auto record = fmt::format("subtree=/{}\n", name);
    for (const auto& user : std::span(kUsers).subspan(1))
        if (const auto level = random.pick(kLevels); !level.empty())
            record += fmt::format("{}=digest:{}\n", level, user.digest);
    if (random.coin()) record += fmt::format("quota-nodes={}\n", random.between(2, 7));
    if (random.coin()) record += fmt::format("quota-bytes={}\n", random.between(20, 70));
    return record;
}

// --- running ---------------------------------------------------------------------------------------------------------

void World::keep_callers_busy() {
    auto& random = stage_.random;
    for (const auto& user : kUsers) {
        const auto caller = std::ranges::find(callers_, &user, [](const auto& one) { return one.second.user; });
        if (caller == callers_.end()) {
            // An old member would store any record.
            auto& server = *random.pick(std::span(servers_));
            if (server.accepts() && !(&user == kOperator && is_old(server))) connect(user, server);
        } else if (caller->second.greeted && caller->second.asked.size() < 20 && random.per_mille(250)) {
            if (&user == kOperator) {
                ask_as_operator(caller->first);
                continue;
            }
            for (auto left = random.between(1, 8); left > 0; --left) ask_as_client(caller->first);
        }
    }
}

void World::run_for(Duration time) {
    for (const auto end = virtual_time() + time; virtual_time() < end;) {
        if (aim_ != Aim::kRest) keep_callers_busy();
        stage_.run_to(std::min(end, virtual_time() + kRound));
        if (is_old(changing()) && is_serving(changing())) judge_.on_old_member_serves(changing().status().zxid_applied);
    }
    for (const auto& server : servers_)
        if (server->up()) server->check_invariants();
}

void World::demand(std::string_view what, const std::function<bool()>& done) {
    for (const auto end = virtual_time() + minutes(1); !done(); run_for(kRound)) {
        if (virtual_time() > end) violated("I-LIVE", fmt::format("timed out waiting until {}", what));
        for (auto& server : servers_)
            if (!server->up()) start(*server);
    }
}

bool World::all_serve() const {
    return std::ranges::all_of(servers_, [](const auto& server) { return is_serving(*server); });
}

}  // namespace zabd::sim::tenants
