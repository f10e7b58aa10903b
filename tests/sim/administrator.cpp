#include "tests/sim/administrator.hpp"

#include "tests/sim/partitions.hpp"
#include "tests/sim/world.hpp"

#include <algorithm>

namespace zabd::sim {

namespace {

constexpr Duration kStepMax = seconds(8);         // two failed elections and a synchronisation
constexpr Duration kHangNoticed = seconds(11);    // a checkpoint is due, and then overdue
constexpr Duration kHysteresis = seconds(4);      // a follower whose own disk has just hung is trusted later (lag.hpp)
constexpr Duration kFoundingTime = seconds(7);    // by then a silent voter counts as absent
constexpr Duration kPriorityTaken = seconds(12);  // by then a leader has tried to transfer its leadership

void list_members(const std::vector<Server*>& servers, core::Options& options) {
    wire::EnsembleLines lines;
    for (const auto* server : servers) lines.servers[server->id()] = line_of(server->id(), false);
    options.zab.membership = zab::Membership(lines.voters());
    options.zab.config_text = config_text_of(lines);
}

}  // namespace

Administrator::Administrator(World& world, std::string_view only) : world_(world), stage_(world.stage()), only_(only) {
    for (auto& server : world.servers()) spares_.push_back(server.get());
}

void Administrator::run() {
    auto& random = stage_.random;
    const bool grows = only_.empty() ? random.per_mille(300) : only_ == "growth";
    grows ? grow_from_one() : begin_with_three();
    for (auto changes = random.between(1, 4); changes > 0; --changes) {
        work_for(random.between(seconds(1), seconds(3)));
        const auto change = only_.empty() ? kChanges[random.between(1, kChanges.size() - 1)] : only_;
        stage_.trace.event("administrator: changes {}", change);
        if (change == "settings") change_settings();
        if (change == "voters" && world_.servers().size() > 3) spares_.empty() ? remove_voter() : add_voter();
        if (change == "address") pass_address_on();
        if (change == "port") close_port();
        if (change == "disk") hang_disk();
        if (change == "slips" && world_.servers().size() > 3) slip();
        await(members_, "the change");
    }
    while (!spares_.empty()) add_voter();
}

// --- the changes -----------------------------------------------------------------------------------------------------

void Administrator::begin_with_three() {
    while (members_.size() < 3) move_any(spares_, members_);
    const bool reconfig_enabled = spares_.empty() && stage_.random.coin();  // it rules out new voters by restarts
    for (auto* server : members_) {
        auto options = server->options();
        options.zab.reconfig_enabled = reconfig_enabled;
        server->set_options(options);
    }
    const auto closed = any_of(members_).id();
    if (only_.empty() ? stage_.random.per_mille(200) : only_ == "port")
        world_.mesh().set_firewall(closed, Mesh::Firewall::kRejectsQuorum);
    for (auto* server : members_) start_as_member(*server);
    await(members_, "the first start");
    world_.mesh().set_firewall(closed, Mesh::Firewall::kOpen);
}

void Administrator::grow_from_one() {
    auto& first = move_any(spares_, members_);
    auto options = first.options();
    list_members(members_, options);
    options.zab.standalone_enabled = stage_.random.coin();
    if (options.zab.standalone_enabled) options.zab.config_text.clear();
    first.set_options(options);
    start(first);
    work_for(seconds(5));

    stage_.trace.event("administrator: grows server {} to three", number(first.id()));
    while (members_.size() < 3) move_any(spares_, members_);
    for (auto* server : members_)
        if (server != &first) start_as_member(*server);
    const auto second_ensemble = [&] {
        return std::ranges::any_of(running(&first), [](const Server* one) { return one->status().serving; });
    };
    if (world_.run_until(kFoundingTime, second_ensemble)) violated("I-SPLIT", "new servers serve beside the first one");
    stop(first);
    if (world_.run_until(stage_.random.between(Duration(0), 2 * kFoundingTime), second_ensemble))
        violated("I-SPLIT", "new servers serve while the first one restarts");
    start_as_member(first);
    await(members_, "the restart of the first server");
}

void Administrator::change_settings() {
    constexpr Millis kTicks[] = {Millis(200), Millis(2000), kTickMax};
    constexpr Millis kTimeouts[] = {Millis(4000), Millis(4000), Millis(12'000), Millis(40'000)};
    auto& random = stage_.random;
    const auto tick = random.pick(kTicks);
    const auto one = random.pick(kTimeouts);
    const auto other = random.pick(kTimeouts);
    restart_in_turn([&](core::Options& options) {
        options.zab.tick = tick;
        options.sessions.timeout_min = std::min(one, other);
        options.sessions.timeout_max = std::max(one, other);
        options.zab.priority = random.per_mille(300) ? 1 : 0;
    });
}

void Administrator::add_voter() {
    auto* down = stage_.random.per_mille(300) ? &any_of(members_) : nullptr;
    if (down) stop(*down);
    auto& added = move_any(spares_, members_);
    stage_.trace.event("administrator: adds server {}", number(added.id()));
    start_as_member(added);
    // It gets data once a voter lists it. Until then, a leader that lists it may lack a quorum.
    auto& leader = await(running(&added), "the start of a new voter");
    auto candidates = running(&added);
    if (down) std::erase(candidates, &leader);
    auto& first = any_of(candidates);
    stop(first);
    start_as_member(first);
    await(running(), "the first restart for a new voter");
    restart_in_turn([this](core::Options& options) { list_members(members_, options); });
    if (down) start_as_member(*down);
    await(members_, "a voter was added");
}

void Administrator::remove_voter() {
    auto& removed = move_any(members_, spares_);
    stage_.trace.event("administrator: removes server {}", number(removed.id()));
    stop(removed);
    restart_in_turn([this](core::Options& options) { list_members(members_, options); });
}

/// As with containers: one is stopped, and another one restarts and gets its address.
void Administrator::pass_address_on() {
    auto& former = any_of(members_);
    stop(former);
    auto& heir = any_of(running());
    stop(heir);
    stage_.trace.event("administrator: server {} gets the address of {}", number(heir.id()), number(former.id()));
    world_.mesh().lead_address_to(former.id(), heir.id());
    start(heir);
    await(running(), "a change of address");
    work_for(stage_.random.between(seconds(1), seconds(10)));
    if (stage_.random.coin()) stop(heir);
    world_.mesh().lead_address_to(former.id(), former.id());
    start(former);
    await(running(), "the return of a member whose address was taken");
    if (!heir.up()) start(heir);
}

void Administrator::close_port() {
    constexpr Mesh::Firewall kRules[] = {Mesh::Firewall::kDropsQuorum, Mesh::Firewall::kRejectsQuorum,
                                         Mesh::Firewall::kDropsElection};
    auto& closed = any_of(members_);
    const auto rule = stage_.random.pick(kRules);
    stage_.trace.event("administrator: firewall rule {} on server {}", number(rule), number(closed.id()));
    stage_.faults.add(Fault::kPortBlocked);
    auto& leader = await(members_, "the last change");
    world_.mesh().set_firewall(closed.id(), rule);
    stop(leader);
    start(leader);
    // A member joins only if it hears a quorum. So with a closed election port, any quorum will do.
    const auto able = rule == Mesh::Firewall::kDropsElection ? Servers{} : members_;
    await(able, "a port was closed");
    work_for(kPriorityTaken);
    await(able, "a port was closed");
    world_.mesh().set_firewall(closed.id(), Mesh::Firewall::kOpen);
}

void Administrator::hang_disk() {
    auto& random = stage_.random;
    auto& leader = await(members_, "the last change");
    auto& hung = random.coin() ? leader : any_of(members_);
    const auto disk = random.coin() ? Server::DiskHold::kLog : Server::DiskHold::kDataDirectory;
    stage_.trace.event("administrator: disk {} of server {} hangs", number(disk), number(hung.id()));
    stage_.faults.add(Fault::kHungDisk);
    hung.hold_disk(disk);
    if (&hung != &leader) {
        stop(leader);
        start(leader);
        if (world_.virtual_time() < lag_forgotten_at_) work_for(kHysteresis);
        await(running(&hung), "an election beside a hung disk");
    }
    work_for(kHangNoticed);
    await(running(&hung), "a disk began to hang", &hung);
    hung.hold_disk(Server::DiskHold::kNone);
    lag_forgotten_at_ = world_.virtual_time() + minutes(1);
}

/// A list has two voters at least: the shell's check at the start guards against a sole voter.
void Administrator::slip() {
    auto& random = stage_.random;
    while (!spares_.empty()) add_voter();
    stage_.faults.add(Fault::kReconfiguration);
    auto listed = members_;
    for (Servers unlisted; random.per_mille(850);) {
        for (auto edits = random.between(1, 2); edits > 0; --edits) {
            const bool removes = unlisted.empty() || (listed.size() > 2 && random.per_mille(700));
            removes ? move_any(listed, unlisted) : move_any(unlisted, listed);
        }
        if (random.per_mille(300)) partition();
        for (auto* server : listed) {
            if (random.per_mille(300)) continue;
            stop(*server);
            auto options = server->options();
            list_members(listed, options);
            stage_.trace.event("administrator: server {} gets {}", number(server->id()), options.zab.config_text);
            server->set_options(options);
            start(*server);
            work_for(random.mostly_short(Duration(0), seconds(4)));
        }
    }
    stage_.trace.event("administrator: corrects all files");
    world_.mesh().heal();
    for (auto* server : members_) {
        stop(*server);
        start_as_member(*server);
    }
}

// --- steps -----------------------------------------------------------------------------------------------------------

void Administrator::restart_in_turn(const std::function<void(core::Options&)>& edit) {
    stage_.faults.add(Fault::kReconfiguration);
    for (Servers left = running(), done; !left.empty();) {
        auto& server = move_any(left, done);
        stop(server);
        auto options = server.options();
        edit(options);
        server.set_options(options);
        world_.run_for(stage_.random.mostly_short(milliseconds(20), seconds(3)));
        start(server);
        await(running(), "a restart");
        if (stage_.random.per_mille(400)) disturb();
    }
}

void Administrator::start(Server& server) {
    if (server.start() != Start::kServing) violated("I-STOP", "a server does not start: " + server.reason().where);
}

void Administrator::start_as_member(Server& server) {
    auto options = server.options();
    list_members(members_, options);
    server.set_options(options);
    start(server);
}

void Administrator::stop(Server& server) {
    stage_.faults.add(Fault::kKill);
    stage_.random.per_mille(800) ? server.kill() : server.cut_power();
}

/// A member crashes, or is cut off from the others.
void Administrator::disturb() {
    auto& random = stage_.random;
    work_for(random.between(Duration(0), seconds(2)));
    auto& victim = random.coin() ? await(running(), "a restart") : any_of(running());
    if (random.coin()) {
        stop(victim);
    } else {
        stage_.trace.event("administrator: server {} is cut from its peers", number(victim.id()));
        stage_.faults.add(Fault::kCutFromPeers);
        for (const auto* peer : running(&victim)) {
            world_.mesh().cut(victim.id(), peer->id());
            world_.mesh().cut(peer->id(), victim.id());
        }
    }
    world_.run_for(random.between(Duration(0), seconds(12)));
    world_.mesh().heal();
    if (!victim.up()) start(victim);
    await(running(), "a failure between two steps");
}

void Administrator::partition() {
    std::vector<ServerId> ids;
    for (const auto* server : members_) ids.push_back(server->id());
    const auto shape = static_cast<Shape>(stage_.random.below(kShapes));
    stage_.faults.add(fault_of(shape));
    world_.mesh().heal();
    for (const auto& [from, to] : cuts_of(shape, ids, any_of(members_).id(), stage_.random))
        world_.mesh().cut(from, to);
}

/// Sessions that open and close are writes, whatever the clients do.
void Administrator::work_for(Duration time) {
    for (const auto end = world_.virtual_time() + time; world_.virtual_time() < end;) {
        auto& server = any_of(running());
        const auto connection = server.accept();
        server.receive(connection, connect_frame(SessionId::kNone, {}, Zxid{}, 4000));
        world_.run_for(milliseconds(700));
        server.peer_closed(connection);
    }
}

// --- judging ---------------------------------------------------------------------------------------------------------

Server* Administrator::leader_of(const Servers& servers) const {
    for (auto* leader : running()) {
        const auto serves_under_it = [&](const Server* one) {
            if (!one->up()) return false;
            if (!one->options().zab.membership.votes(leader->id())) return true;  // as in ZooKeeper, it cannot follow
            const auto status = one->status();
            return status.serving && status.leader == leader->id() && status.epoch == leader->status().epoch;
        };
        // Standby connections from before its port was closed may give it a quorum. The others cannot reach it.
        const auto rule = world_.mesh().firewall(leader->id());
        const bool closed = rule == Mesh::Firewall::kDropsQuorum || rule == Mesh::Firewall::kRejectsQuorum;
        if (serves_under_it(leader) && (closed || std::ranges::all_of(servers, serves_under_it))) return leader;
    }
    return nullptr;
}

Server& Administrator::await(const Servers& servers, std::string_view after, const Server* unfit) {
    const auto end = world_.virtual_time() + kStepMax;
    for (; world_.virtual_time() < end; world_.run_for(milliseconds(100)))
        if (auto* leader = leader_of(servers); leader && leader != unfit) return *leader;
    violated("I-LIVE", fmt::format("the members do not serve under a working leader after {}", after));
}

Administrator::Servers Administrator::running(const Server* except) const {
    auto servers = members_;
    std::erase_if(servers, [&](const Server* one) { return one == except || !one->up(); });
    return servers;
}

Server& Administrator::move_any(Servers& from, Servers& to) {
    auto& server = any_of(from);
    std::erase(from, &server);
    to.push_back(&server);
    return server;
}

}  // namespace zabd::sim
