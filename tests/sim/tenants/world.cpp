#include "tests/sim/tenants/world.hpp"

#include "storage/format_file.hpp"
#include "tests/sim/client_protocol.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim::tenants {
namespace {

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

World::World(std::uint64_t seed, Planted planted, bool trace) : CalledEnsemble(seed, planted, trace) {
    kills_founder_ = founds_ && stage().random.per_mille(700);
    make_servers({std::begin(kTenants), founds_ ? std::end(kTenants) : std::begin(kTenants)});
    for (const auto& one : servers()) {
        one->on_append = [this, &server = *one](Zxid zxid, const Bytes& txn) {
            judge_.on_append(server, zxid, txn);
            if (!std::exchange(kills_founder_, false)) return;
            stage().queue.after(stage().random.mostly_short(Duration(0), milliseconds(30)), [&] { stop(server); });
        };
    }
}

void World::run() {
    auto& random = stage().random;
    if (!founds_ && random.per_mille(300)) set_old(true);
    start_all();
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
    auto& random = stage().random;
    if (random.per_mille(600)) {
        disturb();
    } else if (random.coin()) {
        set_old(!is_old(changing()));
    } else {
        aim_ = random.coin() ? Aim::kAnything : Aim::kRemove;
    }
    start_most();
}

/// If the old release refuses the directory, the operator empties it.
void World::set_old(bool old) {
    auto& server = changing();
    const auto is_founded = [](const auto& one) { return is_serving(*one) && one->status().nodes > 4; };
    if (old && founds_ && !std::ranges::any_of(servers(), is_founded)) return;
    stop(server);
    if (old && is_marked(server)) {
        // Otherwise most voters might be without data, which is for an operator to mend.
        const auto has_data = [&](const auto& one) { return one.get() == &server || one->hard_state().has_history; };
        if (!std::ranges::all_of(servers(), has_data)) return;
        stage().faults.add(Fault::kAmnesia);
        server.store().wipe();
        server.disk_was_lost(true);
    }
    stage().trace.event("operator: {} server {}", old ? "downgrades" : "upgrades", number(server.id()));
    auto options = server.options();
    options.zab.enforces_tenants = !old;
    server.set_options(options);
}

void World::settle() {
    heal();
    set_old(false);
    start_all();
    const auto all = [&](const auto& holds) {
        return all_serve() && std::ranges::all_of(servers(), [&](const auto& server) { return holds(*server); });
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
    const auto& first = *servers().front();
    const auto counts = judge_.conclude(first.status().zxid_applied, first.hard_state().timelines);
    stage().trace.event("tenants: {} answers admitted, {} refused", counts.admitted, counts.refused);
    if (counts.admitted == 0 || counts.refused == 0) violated("I-LIVE", "the tenants were never put to the test");
}

// --- clients ---------------------------------------------------------------------------------------------------------

void World::on_frame(ConnectionId connection, std::string_view frame) {
    auto& caller = callers_.at(connection);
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

void World::ask_as_client(ConnectionId connection) {
    using enum wire::OpCode;
    auto& random = stage().random;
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
    auto& random = stage().random;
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
    auto& random = stage().random;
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
    auto& random = stage().random;
    for (const auto& user : kUsers) {
        const auto caller = std::ranges::find(callers_, &user, [](const auto& one) { return one.second.user; });
        if (caller == callers_.end()) {
            // An old member would store any record.
            auto& server = any_server();
            if (server.accepts() && !(&user == kOperator && is_old(server)))
                callers_.emplace(connect(server), Caller{&user});
        } else if (caller->second.greeted && caller->second.asked.size() < 20 && random.per_mille(250)) {
            if (&user == kOperator) {
                ask_as_operator(caller->first);
                continue;
            }
            for (auto left = random.between(1, 8); left > 0; --left) ask_as_client(caller->first);
        }
    }
}

void World::on_round() {
    if (is_old(changing()) && is_serving(changing())) judge_.on_old_member_serves(changing().status().zxid_applied);
    if (aim_ != Aim::kRest) keep_callers_busy();
}

}  // namespace zabd::sim::tenants
