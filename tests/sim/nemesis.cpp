#include "tests/sim/nemesis.hpp"

#include "tests/sim/partitions.hpp"
#include "tests/sim/world.hpp"

#include <algorithm>
#include <span>

namespace zabd::sim {

namespace {

constexpr Duration kDownMin = milliseconds(20);
constexpr Duration kDownMax = seconds(20);
constexpr std::int64_t kMsPerYear = std::int64_t{365} * 24 * 3600 * 1000;

}  // namespace

Nemesis::Nemesis(World& world, Duration course) : world_(world), stage_(world.stage()) {
    auto& random = stage_.random;
    for (std::size_t n = 0; n < kActions; ++n) {
        const auto action = static_cast<Action>(n);
        if (action == Action::kDamage) continue;  // drawn for itself: it ends the run of a lone server
        if (!world_.ensemble() && action >= Action::kEmptyDisk && action < Action::kDelay) continue;
        const auto chances = random.coin() ? random.below(6) : 0;
        actions_.insert(actions_.end(), chances, action);
    }
    if (actions_.empty()) actions_.push_back(Action::kCutPower);
    if (random.per_mille(80)) actions_.push_back(Action::kDamage);
    interval_ = course / (4 << random.below(6));
    for (auto& server : world_.servers())
        server->disk().before_call = [this, &owner = *server](DiskCall call, const Disk::Path& path) {
            if (changes(call)) stage_.trace.event("disk {} {}", name_of(call), path.native());
            return judge(owner, call);
        };
}

void Nemesis::start() {
    started_ = true;
    wait();
}

void Nemesis::wait() {
    stage_.queue.after(stage_.random.between(interval_ / 8, interval_ * 2), [this] {
        if (healed_ || corrupt_) return;
        if (!calm()) act();
        wait();
    });
}

void Nemesis::act_after(Duration wait) {
    stage_.queue.after(wait, [this] {
        if (!healed_ && !corrupt_ && !calm()) act();
    });
}

void Nemesis::act() {
    const auto action = actions_[stage_.random.below(actions_.size())];
    if (action >= Action::kKillAll && action < Action::kDelay) return act_on_all(action);
    if (action >= Action::kDelay && action != Action::kDamage) return act_on_client(action);
    auto* target = world_.servers()[stage_.random.below(world_.servers().size())].get();
    auto* leader = world_.leader();
    if (leader && stage_.random.coin()) target = leader;
    // An election is too short for faults that come by themselves.
    if (target == leader && stage_.random.per_mille(300))
        act_after(stage_.random.mostly_short(Duration(0), seconds(1)));
    act_on(*target, action);
}

Duration Nemesis::length(Duration low, Duration high) {
    auto& random = stage_.random;
    if (random.coin()) return random.mostly_short(low, high);
    const auto& options = world_.servers().front()->options();
    const auto session =
        std::clamp(Millis(random.coin() ? 4000 : 10'000), options.sessions.timeout_min, options.sessions.timeout_max);
    const auto sync_limit = options.zab.tick * options.zab.sync_limit;
    const Duration timeouts[] = {options.zab.silence,
                                 2 * options.zab.silence,
                                 options.hold_max,
                                 options.zab.silence + options.hold_max,
                                 sync_limit,
                                 sync_limit + options.hold_max,
                                 options.zab.tick * options.zab.init_limit,
                                 session / 2,
                                 session * 2 / 3,
                                 session};
    const auto timeout = random.pick(timeouts);
    return random.between(timeout * 3 / 4, timeout * 5 / 4);
}

void Nemesis::act_on(Server& server, Action action) {
    if (!server.accepts()) return;
    auto& random = stage_.random;
    auto& faults = stage_.faults;
    switch (action) {
        case Action::kKill:
            faults.add(Fault::kKill);
            server.kill();
            return world_.restart(server, length(kDownMin, kDownMax));
        case Action::kCutPower:
            faults.add(Fault::kKill);
            server.cut_power();
            return world_.restart(server, length(kDownMin, kDownMax));
        case Action::kCutPowerSoon: return server.disk().cut_after(random.below(30));
        case Action::kStop: return server.stop([this, &server] { world_.restart(server, seconds(1)); });
        case Action::kPause: faults.add(Fault::kPause); return server.pause(length(milliseconds(50), minutes(2)));
        case Action::kSlowCpu: {
            faults.add(Fault::kSlowCpu);
            const auto time = random.between(seconds(1), seconds(20));
            return server.slow_down(time, random.between(milliseconds(1), milliseconds(30)));
        }
        case Action::kStallClock:
            faults.add(Fault::kMonotonicStall);
            return server.stall_clock(random.mostly_short(milliseconds(100), minutes(5)));
        case Action::kSetClock: return set_clock(server);
        case Action::kSlowSyncs: {
            const auto time = random.between(seconds(1), minutes(1));
            const auto high = random.mostly_short(milliseconds(100), seconds(30));
            return server.slow_syncs(time, milliseconds(50), high);
        }
        case Action::kFailSync: ++syncs_to_fail_; return;
        case Action::kFillDisk: return fill_disks(server);
        case Action::kHangDisk: return hang_disk(server);
        case Action::kShortMemory: return shorten_memory(server);
        case Action::kRewrite: return server.stop([this, &server] { world_.restart(server, kDownMin); }, true);
        case Action::kHotRestart: return server.hot_restart();
        case Action::kOperate: return operate(server);
        case Action::kFailScrub: return fail_scrubs(server);
        case Action::kCutFromPeers: return cut_from_peers(server);
        case Action::kCutFromClients: return cut_from_clients(server);
        case Action::kDamage: return damage(server);
        case Action::kEmptyDisk: return empty_disk(server);
        case Action::kOldImage: return put_old_image_back(server);
        default: return;
    }
}

void Nemesis::shorten_memory(Server& server) {
    auto& random = stage_.random;
    stage_.faults.add(Fault::kShortMemory);
    world_.history().memory_was_short = true;
    MemoryShortage shortage;
    shortage.left.free_bytes = random.coin() ? 0 : random.below(5000);
    shortage.left.queue_bytes = random.between(10'000, 100'000);
    shortage.left.client_bytes = random.between(100, 4096);
    shortage.pressure_percent = random.coin() ? 100 : static_cast<int>(random.below(100));
    shortage.delays_reads = random.coin();
    server.set_memory(shortage);
    stage_.queue.after(length(seconds(1), seconds(30)), [&server] { server.set_memory({}); });
}

void Nemesis::fail_scrubs(Server& server) {
    // The repair comes later, when an operator of the members may depend on this disk again.
    if (world_.operator_of_members() || !may_lose_disk(server)) return;
    stage_.faults.add(Fault::kFailedScrub);
    server.fail_scrubs();
}

void Nemesis::operate(Server& server) {
    auto& random = stage_.random;
    if (random.per_mille(200)) {
        static const znode::FileTokens kTokens{{znode::fingerprint_of("token"), znode::Role::kOperator}};
        static const core::CredentialUse kUse;
        server.command(core::FileTokensRead{&kTokens});
        server.command(core::CredentialUsed{kTokens.front().fingerprint, &kUse});
        return server.command(core::ResetStatistics{random.coin()});
    }
    if (random.per_mille(300)) return server.command(core::StepDown{});
    core::RotateKey rotate;
    for (auto& byte : rotate.random) byte = static_cast<unsigned char>(random.next());
    if (server.core().inspect().why_cannot_rotate_key().empty()) stage_.faults.add(Fault::kKeyRotation);
    world_.history().key_rotated = true;
    server.command(rotate);
}

// --- the ensemble ----------------------------------------------------------------------------------------------------

void Nemesis::act_on_all(Action action) {
    auto& random = stage_.random;
    switch (action) {
        case Action::kKillAll: return kill_all(false);
        case Action::kCutPowerOfAll: return kill_all(true);
        case Action::kRollingRestart: stage_.faults.add(Fault::kReconfiguration); return restart_in_turn(0);
        case Action::kPartition: return partition();
        case Action::kStrandWrite: return strand_write();
        case Action::kPoison: return poison();
        case Action::kBlockPorts:
            stage_.faults.add(Fault::kPortBlocked);
            return world_.mesh().block_quorum_ports(length(milliseconds(200), seconds(20)));
        default: break;
    }
    const auto& servers = world_.servers();
    const auto one = random.below(servers.size());
    const auto other = (one + 1 + random.below(servers.size() - 1)) % servers.size();
    act_between(servers[one]->id(), servers[other]->id(), action);
}

void Nemesis::act_between(ServerId one, ServerId other, Action action) {
    auto& random = stage_.random;
    auto& mesh = world_.mesh();
    const auto time = random.between(seconds(1), seconds(20));
    switch (action) {
        case Action::kDelayPeers: {
            stage_.faults.add(Fault::kReorder);
            const auto by = random.mostly_short(milliseconds(20), seconds(8));
            mesh.delay(one, other, time, by);
            if (random.coin()) mesh.delay(other, one, time, by);
            return;
        }
        case Action::kLosePackets: mesh.lose(one, other, time); return mesh.lose(other, one, time);
        case Action::kNarrow:
            stage_.faults.add(Fault::kClog);
            return mesh.narrow(one, other, time, random.between(1, 20));
        case Action::kSilence: stage_.faults.add(Fault::kHalfOpen); return mesh.silence(one, other);
        case Action::kResetPeers: return mesh.reset(one, other);
        default: return;
    }
}

/// Links are cut one by one, perhaps, and mended in another order.
void Nemesis::partition() {
    auto& random = stage_.random;
    std::vector<ServerId> ids;
    for (const auto& server : world_.servers()) ids.push_back(server->id());
    const auto shape = static_cast<Shape>(random.below(kShapes));
    const auto* leader = random.coin() ? world_.leader() : nullptr;
    auto cuts = cuts_of(shape, ids, leader ? leader->id() : random.pick(std::span(ids)), random);
    stage_.faults.add(fault_of(shape));
    const auto spread = random.coin() ? Duration(0) : random.mostly_short(milliseconds(10), seconds(5));
    const auto time = length(milliseconds(200), seconds(40));
    for (const auto& [from, to] : cuts) {
        stage_.trace.event("the path from {} to {} is to be cut", number(from), number(to));
        stage_.queue.after(random.between(Duration(0), spread), [this, one = from, other = to] {
            if (!healed_) world_.mesh().cut(one, other);
        });
        const auto mended = spread + time + random.between(Duration(0), spread);
        stage_.queue.after(mended, [this, one = from, other = to] { world_.mesh().mend(one, other); });
    }
}

/// Its clients may follow soon, with requests that it has just received.
void Nemesis::cut_from_peers(Server& server) {
    auto& random = stage_.random;
    stage_.faults.add(Fault::kCutFromPeers);
    const auto time = length(milliseconds(200), seconds(40));
    stage_.trace.event("server {} is cut from its peers for {} ms", number(server.id()), time.count() / 1000);
    for (const auto& peer : world_.servers()) {
        if (peer.get() == &server) continue;
        for (const auto& cut : {Cut{server.id(), peer->id()}, Cut{peer->id(), server.id()}}) {
            world_.mesh().cut(cut.first, cut.second);
            stage_.queue.after(time, [this, cut] { world_.mesh().mend(cut.first, cut.second); });
        }
    }
    if (random.coin()) return;
    stage_.queue.after(random.mostly_short(milliseconds(5), seconds(2)), [this, &server] {
        if (!healed_) cut_from_clients(server);
    });
}

/// The server learns nothing of it. Some clients do, and move at once.
void Nemesis::cut_from_clients(const Server& server) {
    stage_.faults.add(Fault::kCutFromClients);
    stage_.trace.event("server {} is cut from its clients", number(server.id()));
    for (auto& client : world_.clients()) {
        if (!client->link().leads_to(server) || !client->link().connected()) continue;
        client->link().cut(Link::Cut::kBoth);
        if (stage_.random.coin()) client->move_on();
    }
}

/// A write stays behind at a server that is cut off, and its client goes on elsewhere.
void Nemesis::strand_write() {
    auto& client = *world_.clients()[stage_.random.below(world_.clients().size())];
    for (auto& server : world_.servers()) {
        if (!client.link().leads_to(*server) || !client.link().connected()) continue;
        cut_from_peers(*server);
        client.ask_if_open(Workload::probe());
        stage_.queue.after(milliseconds(10), [this, &client] {
            if (healed_) return;
            client.link().cut(Link::Cut::kBoth);
            client.move_on();
        });
    }
}

void Nemesis::poison() {
    stage_.faults.add(Fault::kPoison);
    auto& client = *world_.clients()[stage_.random.below(world_.clients().size())];
    client.ask_if_open(Workload::poison());
}

void Nemesis::kill_all(bool power) {
    stage_.faults.add(Fault::kKillAll);
    for (auto& server : world_.servers()) {
        if (!server->accepts()) continue;
        power ? server->cut_power() : server->kill();
        world_.restart(*server, stage_.random.mostly_short(kDownMin, kDownMax));
    }
}

/// As an operator brings new settings in: one after the other.
void Nemesis::restart_in_turn(std::size_t next) {
    if (healed_ || next == world_.servers().size()) return;
    auto& server = *world_.servers()[next];
    const auto go_on = [this, next] {
        stage_.queue.after(stage_.random.between(seconds(1), seconds(5)), [this, next] { restart_in_turn(next + 1); });
    };
    if (!server.accepts()) return go_on();
    server.draw_settings();
    server.stop([this, &server, go_on] {
        world_.restart(server, milliseconds(100));
        go_on();
    });
}

bool Nemesis::may_lose_disk(Server& server) {
    if (!server.hard_state().has_history) return false;
    if (world_.began(Origin::Way::kRestoredApart)) return false;  // a late member could not make up for it
    if (auto* person = world_.operator_of_members()) return person->spares_disk_of(server);
    if (!server.votes()) return true;
    std::size_t voters = 0;
    std::set<ServerId> without_history;  // with this one's
    for (const auto& one : world_.servers()) {
        if (!one->votes()) continue;
        ++voters;
        const bool just_lost = !one->accepts() && disks_lost_.contains(one->id());
        if (one->id() == server.id() || !one->hard_state().has_history || just_lost) without_history.insert(one->id());
    }
    auto lost = disks_lost_;
    lost.insert(server.id());
    if (std::max(lost.size(), without_history.size()) > (voters - 1) / 2) return false;
    disks_lost_ = std::move(lost);
    return true;
}

void Nemesis::empty_disk(Server& server) {
    if (!may_lose_disk(server)) return;
    stage_.faults.add(Fault::kAmnesia);
    server.cut_power();
    server.store().wipe();
    server.disk_was_lost(true);
    world_.restart(server, stage_.random.mostly_short(kDownMin, kDownMax));
}

void Nemesis::put_old_image_back(Server& server) {
    if (!server.store().has_image()) {
        if (server.hard_state().has_history) server.store().take_image();
        return;
    }
    const bool others_have_it = std::ranges::all_of(
        world_.servers(), [&](const auto& other) { return other->zxid_durable() >= server.zxid_durable(); });
    if (!world_.converged() || !others_have_it) return;
    if (world_.operator_of_members() && !may_lose_disk(server)) return;
    stage_.faults.add(Fault::kOldImage);
    server.cut_power();
    server.store().put_image_back();
    server.disk_was_lost(false);
    catching_up_ = true;
    world_.restart(server, milliseconds(100));
}

bool Nemesis::calm() {
    catching_up_ = catching_up_ && !world_.converged();
    return catching_up_;
}

// --- clients ---------------------------------------------------------------------------------------------------------

void Nemesis::act_on_client(Action action) {
    auto& random = stage_.random;
    auto& faults = stage_.faults;
    auto& client = *world_.clients()[random.below(world_.clients().size())];
    auto& link = client.link();
    switch (action) {
        case Action::kDelay: {
            faults.add(Fault::kDelaySpike);
            const auto time = random.between(seconds(1), seconds(20));
            return link.delay(time, random.mostly_short(milliseconds(20), seconds(8)));
        }
        case Action::kClog:
            faults.add(Fault::kClog);
            return link.clog(random.mostly_short(milliseconds(100), seconds(20)));
        case Action::kOneWayCut:
            if (!link.connected()) return;
            faults.add(Fault::kOneWayCut);
            return link.cut(random.coin() ? Link::Cut::kToServer : Link::Cut::kToClient);
        case Action::kHalfOpen:
            if (!link.connected()) return;
            faults.add(Fault::kHalfOpen);
            return link.cut(Link::Cut::kBoth);
        case Action::kReset: return link.reset_soon();
        case Action::kStorm:
            faults.add(Fault::kReconnectStorm);
            for (auto& one : world_.clients()) one->link().reset();
            return;
        case Action::kAbandon: return client.abandon(random.coin());
        case Action::kCloseSession: return client.close_session();
        default: return;
    }
}

void Nemesis::set_clock(Server& server) {
    stage_.faults.add(Fault::kWallStep);
    constexpr std::int64_t kSteps[] = {1000, 60'000, 3'600'000, kMsPerYear, 10 * kMsPerYear};
    const auto step =
        static_cast<std::int64_t>(stage_.random.below(static_cast<std::uint64_t>(stage_.random.pick(kSteps))));
    server.set_wall_clock(stage_.random.coin() ? step : -step);
}

void Nemesis::fill_disks(Server& server) {
    stage_.faults.add(Fault::kDiskFull);
    const auto time = length(seconds(1), minutes(2));
    if (!world_.ensemble() || !stage_.random.per_mille(300)) return fill(server, time);
    for (auto& each : world_.servers()) fill(*each, time);
}

void Nemesis::fill(Server& server, Duration time) {
    auto& disk = server.disk();
    disk.capacity = disk.used_bytes() + stage_.random.below(40'000);
    server.note_trouble(time + seconds(1));  // until it tries again
    stage_.queue.after(time, [&disk] { disk.capacity = std::numeric_limits<std::uint64_t>::max(); });
}

void Nemesis::hang_disk(Server& server) {
    stage_.faults.add(Fault::kHungDisk);
    const auto time = length(seconds(1), minutes(2));
    stage_.trace.event("the disk of server {} hangs for {} ms", number(server.id()), time.count() / 1000);
    using enum Server::DiskHold;
    constexpr Server::DiskHold kDisks[] = {kAll, kLog, kDataDirectory};
    server.hold_disk(stage_.random.pick(kDisks));
    stage_.queue.after(time, [&server] { server.hold_disk(kNone); });
}

void Nemesis::damage(Server& server) {
    if (world_.ensemble() && !may_lose_disk(server)) return;
    if (stage_.random.coin()) {
        server.cut_power();
    } else {
        server.kill();
    }
    const bool corrupt = server.store().corrupt_log();
    corrupt_ = corrupt && !world_.ensemble();
    world_.restart(server, seconds(1));
}

std::optional<ErrorKind> Nemesis::judge(Server& server, DiskCall call) {
    // A new generation takes too little time for faults that come by themselves.
    if (call == DiskCall::kMakeDirectory && started_ && !healed_ && !catching_up_ && stage_.random.per_mille(150)) {
        stage_.faults.add(Fault::kCutInNewGeneration);
        server.disk().cut_after(stage_.random.below(40));
    }
    const bool sync = call == DiskCall::kSync || call == DiskCall::kSyncDirectory || call == DiskCall::kCommit;
    if (sync && syncs_to_fail_ > 0) {
        --syncs_to_fail_;
        stage_.faults.add(Fault::kSyncError);
        return ErrorKind::kIo;
    }
    if (!changes(call) && failing_read_ > 0 && --failing_read_ == 0) {
        stage_.faults.add(Fault::kReadError);
        return ErrorKind::kIo;
    }
    return std::nullopt;
}

void Nemesis::before_start(Server& server) {
    if (healed_ || corrupt_) return;
    auto& random = stage_.random;
    if (random.per_mille(100)) failing_read_ = random.between(1, 20);
    if (random.per_mille(100)) server.disk().cut_after(random.below(10));
}

void Nemesis::heal() {
    healed_ = true;
    syncs_to_fail_ = failing_read_ = 0;
    for (auto& server : world_.servers()) {
        server->hold_disk(Server::DiskHold::kNone);
        server->heal();
        server->set_memory({});
    }
    for (auto& client : world_.clients()) client->link().heal();
}

}  // namespace zabd::sim
