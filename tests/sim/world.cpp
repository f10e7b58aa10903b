#include "tests/sim/world.hpp"

#include "base/assert.hpp"
#include "storage/log/format.hpp"
#include "tests/sim/administrator.hpp"
#include "tests/sim/checkers/all.hpp"
#include "tests/sim/checkers/members.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

namespace {

constexpr Duration kFormingMax = minutes(1);
constexpr Duration kConvergenceMax = minutes(3);
constexpr Duration kProgressMax = minutes(3);
constexpr Duration kQuietMax = minutes(3);
constexpr Duration kOnItsWayMax = seconds(20);  // what a link has delayed before it was healed
constexpr Duration kLook = seconds(10);

std::int64_t drawn(Random& random, std::initializer_list<std::int64_t> among) {
    return *(among.begin() + random.below(among.size()));
}

void set_default_times(core::Options& options) {
    const core::Options defaults;
    options.zab.tick = defaults.zab.tick;
    options.sessions.timeout_min = defaults.sessions.timeout_min;
    options.sessions.timeout_max = defaults.sessions.timeout_max;
    options.hold_max = defaults.hold_max;
    options.holds_half_timeout = defaults.holds_half_timeout;
    options.zab.init_limit = defaults.zab.init_limit;
    options.zab.sync_limit = defaults.zab.sync_limit;
}

ServerOptions drawn_server(Random& random) {
    ServerOptions options;
    auto& core = options.core;
    core.zab.tick = Millis(drawn(random, {100, 500, 2000}));
    core.sessions.timeout_min = std::max(core.zab.tick * 2, Millis(500));
    core.sessions.timeout_max = core.sessions.timeout_min + Millis(drawn(random, {0, 4000, 40'000}));
    core.outstanding_max = static_cast<std::size_t>(drawn(random, {4, 20, 1000}));
    core.client_queue_bytes_max = static_cast<std::size_t>(drawn(random, {500, 4 << 20}));
    core.reaper.interval = Millis(drawn(random, {2000, 20'000}));
    core.reaper.per_minute_max = 600;
    core.reaper.never_used_max = Millis(drawn(random, {0, 10'000}));
    core.prepare.extended_types = true;
    core.zab.counter_max = static_cast<Counter>(drawn(random, {50, 1000, zab::kCounterMax}));
    auto& store = options.store;
    for (auto& byte : store.secret) byte = static_cast<unsigned char>(random.next());
    store.segment_bytes = static_cast<std::uint64_t>(drawn(random, {32 << 10, 64 << 10, 256 << 10}));
    store.retain_bytes = static_cast<std::uint64_t>(drawn(random, {0, 100'000, 64 << 20}));
    core.log_overhead_bytes_max = storage::kRecordOverheadBytesMax;
    auto& checkpoint = store.checkpoint;
    checkpoint.transactions = static_cast<std::uint64_t>(drawn(random, {0, 20, 200}));
    checkpoint.log_bytes = static_cast<std::uint64_t>(drawn(random, {10'000, 512 << 20}));
    checkpoint.bytes = static_cast<std::uint64_t>(drawn(random, {20'000, 128 << 20}));
    checkpoint.bytes_max = checkpoint.bytes * 2;
    checkpoint.age = Millis(drawn(random, {3000, 60'000}));
    checkpoint.quiet = Millis(drawn(random, {500, 2000}));
    core.image_interval = checkpoint.quiet / 10;
    options.sync_max = milliseconds(drawn(random, {1, 5, 50}));
    core.zab.init_limit = static_cast<int>(drawn(random, {5, 10}));
    core.zab.sync_limit = static_cast<int>(drawn(random, {3, 5}));
    core.hold_max = Millis(drawn(random, {100, 2000, 10'000}));
    core.holds_half_timeout = core.hold_max == Millis(2000);
    core.write_window_bytes = core.client_queue_bytes_max < 1000 ? 300 : core.write_window_bytes;
    core.zab.window_bytes_max = static_cast<std::size_t>(drawn(random, {500, 20'000, 32 << 20}));
    if (random.per_mille(250)) set_default_times(core);
    if (random.coin()) store.layout = storage::Layout("/", "/log");
    options.turn_max = Duration(drawn(random, {0, 100, 2000}));
    options.usual_fsync = Duration(drawn(random, {0, 250}));
    options.certificates = random.coin();
    core.authentication.sasl = true;
    return options;
}

void crowd(Random& random, ServerOptions& options) {
    auto& core = options.core;
    core.work_per_step = static_cast<std::uint64_t>(drawn(random, {1, 200, 2000}));
    core.work_per_time_slice = core.work_per_step / 16 + 1;
    core.send_buffer_bytes = static_cast<std::size_t>(drawn(random, {64, 2000, 1 << 20}));
    core.large_answer_bytes = static_cast<std::size_t>(drawn(random, {100, 2000}));
    core.zab.link_credit_bytes = 4 << 10;
    core.two_states_bytes_max = 0;
    options.slow_readers = true;
    options.backlog_bytes_max = 8000;
}

void shrink_for_feeds(Random& random, ServerOptions& options) {
    auto& core = options.core;
    core.snapshot_page_bytes = static_cast<std::size_t>(drawn(random, {1, 500, 256 << 10}));
    core.feed_window_bytes = static_cast<std::size_t>(drawn(random, {1, 2000, 4 << 20}));
    core.zab.catch_up_bytes = static_cast<std::size_t>(drawn(random, {200, 3000, 1 << 20}));
    core.zab.window_bytes_max = static_cast<std::size_t>(drawn(random, {500, 500, 20'000}));
    if (random.coin()) {
        options.slow_readers = true;
        core.send_buffer_bytes = static_cast<std::size_t>(drawn(random, {64, 2000}));
    }
    if (random.coin()) options.reach = {.age = Millis(5000), .transactions = 100, .bytes = 1 << 20};
    options.store.checked_bytes = 0;
}

/// Unequal round trips let a commit overtake a confirmation, and the reverse. They are short enough for all timeouts.
void spread_out(Mesh& mesh, const std::vector<std::unique_ptr<Server>>& servers, Random& random) {
    for (const auto& one : servers)
        for (const auto& other : servers)
            if (one->id() < other->id())
                mesh.set_round_trip(one->id(), other->id(), milliseconds(drawn(random, {0, 2, 10, 30})));
}

/// 1: no ensemble.
std::size_t drawn_voters(Random& random, const WorldOptions& options) {
    if (options.changes) return random.between(3, 5);
    if (random.per_mille(250)) return 1;
    if (options.reconfigures) return 3;
    return static_cast<std::size_t>(drawn(random, {3, 3, 3, 5, 5, 7}));
}

/// Long courses are no busier than short ones, so that a seed takes about the same time.
ClientOptions drawn_client(Random& random, Duration course) {
    ClientOptions options;
    options.timeout_ms = static_cast<std::int32_t>(drawn(random, {1000, 4000, 10'000, 30'000}));
    options.pipeline_max = static_cast<std::size_t>(drawn(random, {1, 4, 30}));
    options.think_max = course * 8 / drawn(random, {40, 200, 1000});  // an eighth of it on average
    options.mix.watches = static_cast<std::uint64_t>(drawn(random, {0, 300, 800}));
    options.mix.writes = static_cast<std::uint64_t>(drawn(random, {5, 30, 100}));
    options.mix.data_bytes_max = static_cast<std::uint64_t>(drawn(random, {50, 200, 3000}));
    options.mix.locks = static_cast<std::uint64_t>(drawn(random, {0, 100, 500}));
    options.logs_in = random.per_mille(200);
    return options;
}

}  // namespace

World::World(const WorldOptions& options)
    : stage_(options.seed, options.planted, options.trace), options_(options), mesh_(stage_) {
    if (options.crowded) mesh_.set_buffers({.relieved_bytes = 2 << 10});
    auto& random = stage_.random;
    make_servers(options.voters != 0 ? options.voters : drawn_voters(random, options));
    if (options.racing_reads || options.seed % 5 == 4) spread_out(mesh_, servers_, random);
    if (options.origin) options.origin->plant(servers_, history_, random);
    course_ = ensemble() ? seconds(drawn(random, {10, 30, 120})) : seconds(drawn(random, {20, 120, 1200}));
    if (options.reconfigures) course_ = std::min<Duration>(course_, seconds(30));  // more seeds instead
    if (options.changes) course_ = minutes(3);                                     // sets only the pace of the clients
    if (options.racing_reads) course_ = seconds(2);
    std::vector<Server*> addresses;
    for (auto& server : servers_) addresses.push_back(server.get());
    if (options.feeds) {
        auto checker = std::make_unique<FeedsChecker>(history_, stage_.fed);
        feeds_checker_ = checker.get();
        checkers_.push_back(std::move(checker));
        for (const auto caller : {Caller::kAnybody, Caller::kFriend, Caller::kSuper})
            carriers_.emplace_back(stage_, add_follower(caller, true), addresses);
    }
    const auto clients = (options.queues ? 4 : options.feeds ? 2 : 1) + random.below(options.reconfigures ? 3 : 8);
    for (ClientId id = 0; id < clients; ++id) {
        auto client_options = drawn_client(random, course_);
        client_options.mix.open_acls = options.reconfigures;
        client_options.mix.queues = options.queues ? 800 : 0;
        client_options.mix.bulk = options.crowded;
        client_options.mix.keeper = options.seed % 3 == 2;
        if (options.aged) client_options.xid_last = INT32_MAX - static_cast<Xid>(random.below(100));
        client_options.pinned = ensemble() && random.per_mille(100) && !options.reconfigures;
        if (options.feeds) {
            client_options.mix.secrets = static_cast<std::uint64_t>(drawn(random, {0, 50, 300}));
            client_options.mix.multis = static_cast<std::uint64_t>(drawn(random, {4, 30}));
            if (id % 2 == 0) client_options.follower = &add_follower(Caller::kAnybody, false);
        }
        clients_.push_back(std::make_unique<Client>(stage_, id, client_options, addresses, checkers_));
    }
    nemesis_ = std::make_unique<Nemesis>(*this, course_);
    if (options_.only_hung_disks) nemesis_->only_hang_disks();
    if (options.reconfigures) operator_ = std::make_unique<Operator>(*this, course_);
}

void World::make_servers(std::size_t voters) {
    auto& random = stage_.random;
    auto options = drawn_server(random);
    options.core.linearizable_reads = options_.racing_reads || options_.seed % 7 == 6;
    options.local_clients = options_.local_clients;
    if (options_.crowded) crowd(random, options);
    if (options_.changes) options.store.checkpoint.age = Millis(3000);
    const bool only_voters = voters == 1 || options_.changes;
    const auto observers = options_.reconfigures ? 2 + random.below(2) : only_voters ? 0 : random.below(3);
    std::set<ServerId> voting, observing;
    for (std::size_t n = 1; n <= voters + observers; ++n)
        (n <= voters ? voting : observing).insert(ServerId{static_cast<std::uint8_t>(n)});
    options.core.zab.membership = zab::Membership(voting, observing);
    options.store.member = voters + observers > 1;
    if (stage_.starts.per_mille(300)) options.archive_time_max = milliseconds(200);
    if (!options.store.member) options.core.zab.window_bytes_max = core::Options{}.zab.window_bytes_max;
    if (options_.feeds) shrink_for_feeds(random, options);
    // An epoch has to last for as long as it takes to send a snapshot.
    if (options.store.member) options.core.zab.counter_max = std::max<Counter>(options.core.zab.counter_max, 400);
    for (const auto id : voting)
        options.core.zab.config_text += fmt::format("server.{}=127.0.0.1:{}\n", number(id), 2888 + number(id));
    options.core.zab.config_text += "version=0";

    checkers_ = checkers_of_world(stage_, options_.changes ? Administrator::kTickMax : options.core.zab.tick);
    wire::EnsembleLines first_members;
    if (options_.reconfigures) {
        options.core.zab.reconfig_enabled = true;
        options.core.voters_min = 1;
        options.core.prepare.check_acls = false;  // simulated clients cannot be the super user
        for (const auto id : voting) first_members.servers[id] = line_of(id, false);
        checkers_.push_back(std::make_unique<MembersChecker>());
    }
    for (const auto& ids : {voting, observing})
        for (const auto id : ids) {
            options.core.zab.self = id;
            if (options_.reconfigures) {
                options.core.zab.config_text = file_of(id, first_members);
                options.core.zab.priority = random.per_mille(100) ? 1 : 0;
            }
            options.store.secret.front() = options.store.secret.back() = static_cast<unsigned char>(id);
            auto& server = *servers_.emplace_back(
                std::make_unique<Server>(stage_, options, static_cast<Network&>(*this), mesh_, history_, checkers_));
            server.own_checkers() = checkers_of_server(options.core, random, history_);
            server.on_death = [this, &server](bool power) {
                if (power) stage_.faults.add(Fault::kKill);
                restart(server, stage_.random.mostly_short(milliseconds(20), seconds(10)));
            };
        }
}

/// Some name only the zxid of the former world's position.
Follower& World::add_follower(Caller caller, bool uses_lookups) {
    auto former = options_.former_position;
    if (former && stage_.random.coin()) former->history = HistoryId::kNone;
    const auto pause_max = course_ / drawn(stage_.random, {10, 100});
    return followers_.emplace_back(stage_, history_, *feeds_checker_,
                                   Follower::Options{followers_.size(), caller, uses_lookups, pause_max, former});
}

std::optional<wire::Position> World::followed_position() const {
    std::optional<wire::Position> latest;
    for (const auto& follower : followers_)
        if (const auto position = follower.position();
            position && position->zxid > latest.value_or(wire::Position{}).zxid)
            latest = position;
    return latest;
}

void World::run_course() {
    for (auto& client : clients_) client->start();
    for (auto& carrier : carriers_) carrier.start();
    look_now_and_then();
    call_over_http();
    if (options_.changes) return Administrator(*this, *options_.changes).run();
    // A member that was restored apart, and has missed the first write, does not help to form a quorum.
    if (ensemble() && !operator_ && !began(Origin::Way::kRestoredApart)) liveness_.start();
    begin();
    if (options_.faults) nemesis_->start();
    if (operator_ && !options_.faults) nemesis_->heal();
    if (operator_) operator_->start();
    run_for(course_);
}

Origin World::run_to_disaster(Origin::Way way) {
    run_course();
    heal();
    return {way, *stage_.random.pick(std::span(servers_)), history_};
}

void World::run() {
    run_course();
    if (!corrupt_) heal();
    if (!corrupt_) demand_convergence();
    if (!corrupt_) demand_progress();
    if (!corrupt_) demand_followed();
    if (!corrupt_) demand_quiet();
    if (!corrupt_) end_sessions();
    if (!corrupt_) cut_power_at_last();
    const auto& oracle = members().front()->oracle();
    stage_.trace.event("the end at zxid {:#x} nodes {}", oracle.zxid().value, oracle.model().nodes().size());
}

void World::begin_recovered() {
    auto& recovered = *servers_.front();
    start(recovered);
    if (!run_until(kConvergenceMax, [&] { return recovered.up(); }))
        violated("I-LIVE", "the recovered member does not start");
    for (auto& server : servers_)
        if (!server->up()) start(*server);
    if (!run_until(kConvergenceMax, [&] { return converged(); }))
        violated("I-LIVE", "the empty members do not join the recovered ones");
}

/// Some voters may come late, but never so many that the others are no quorum. These then get the file `initialize`.
void World::begin() {
    auto& random = stage_.random;
    if (began(Origin::Way::kRecovered)) return begin_recovered();
    if (!ensemble() || random.coin()) {
        for (auto& server : servers_) start(*server);
        return;
    }
    std::vector<Server*> order;
    for (auto& server : servers_) order.push_back(server.get());
    for (auto n = order.size(); n > 1; --n) std::swap(order[n - 1], order[random.below(n)]);
    const auto voters = std::ranges::count_if(order, [](const auto* server) { return server->votes(); });
    auto late = random.below(static_cast<std::size_t>(voters - 1) / 2 + 1);
    const bool initializes = late > 0 && !options_.origin;
    const auto between = random.coin() ? milliseconds(100) : seconds(10);
    Duration wait{0};
    for (auto* server : order) {
        if (late > 0 && server->votes()) {
            --late;
            restart(*server, kFormingMax + random.between(Duration(0), seconds(30)));
            continue;
        }
        if (initializes) server->store().initialize();
        restart(*server, wait);
        wait += random.between(Duration(0), between);
    }
    const bool faults_from_the_start = random.coin();
    if (faults_from_the_start) return;
    if (!run_until(wait + kFormingMax, [&] { return leader() != nullptr; }))
        violated("I-LIVE", "a quorum of new servers forms no ensemble");
}

// --- running ---------------------------------------------------------------------------------------------------------

void World::run_for(Duration time) {
    run_until(time, [] { return false; });
}

bool World::run_until(Duration time, const std::function<bool()>& done) {
    const auto end = stage_.queue.now() + time;
    while (!corrupt_ && !stage_.queue.empty() && stage_.queue.next_at() <= end) {
        stage_.trace.at(stage_.queue.next_at());
        stage_.queue.run_next();
        if (done()) return true;
    }
    return corrupt_;
}

void World::look_now_and_then() {
    stage_.queue.after(kLook, [this] { look_now_and_then(); });
    for (const auto& server : servers_)
        if (server->up()) server->check_invariants();
}

void World::call_over_http() {
    auto& random = stage_.random;
    if (virtual_time() < course_)
        stage_.queue.after(random.between(Duration(0), course_ / 20), [this] { call_over_http(); });
    auto& server = *random.pick(std::span(servers_));
    if (!server.accepts()) return;
    random.coin() ? server.look_up(random.pick(kTops)) : server.add_read_barrier(history_.zxid_acknowledged());
}

void World::start(Server& server) {
    nemesis_->before_start(server);
    const auto started = server.start();
    if (started == Start::kServing) {
        corrupt_ = nemesis_->corrupt();
        return;
    }
    if (started == Start::kDied) return restart(server, stage_.random.mostly_short(milliseconds(20), seconds(10)));
    const auto& reason = server.reason().where;
    if (!nemesis_->corrupt()) violated("I-DUR", "the server refuses to start: " + reason);
    if (!reason.starts_with(server.store().log_directory().string()))
        violated("I-DUR", "corruption is not told where: " + reason);
    corrupt_ = true;
}

void World::restart(Server& server, Duration wait) {
    stage_.queue.after(wait, [this, &server] {
        if (!server.up()) start(server);
    });
}

// --- links -----------------------------------------------------------------------------------------------------------

Link* World::link_of(const Server& server, ConnectionId connection) {
    for (auto& client : clients_)
        if (client->link().leads_to(server) && client->link().connection() == connection) return &client->link();
    return nullptr;
}

/// To nobody, if the client has left already.
void World::send(const Server& from, ConnectionId connection, std::string_view bytes) {
    if (auto* link = link_of(from, connection)) link->send_to_client(bytes);
}

void World::close(const Server& from, ConnectionId connection) {
    if (auto* link = link_of(from, connection)) link->close_to_client();
}

void World::server_down(const Server& server, bool power) {
    for (auto& client : clients_)
        if (client->link().leads_to(server)) client->link().server_down(power);
}

// --- the end ---------------------------------------------------------------------------------------------------------

void World::heal() {
    for (const auto& server : servers_) {
        if (server->accepts() && !server->status().serving && !server->core().inspect().health().refusal)
            violated("I-LIVE", "a server that does not serve says that it takes writes");
    }
    stage_.trace.event("all is healed");
    if (operator_) operator_->stop();
    nemesis_->heal();
    mesh_.heal();
}

Server* World::leader() {
    const auto found = std::ranges::find_if(servers_, [](const auto& server) {
        if (!server->accepts()) return false;
        const auto status = server->status();
        return status.serving && status.state == core::ServerState::kLeading;
    });
    return found == servers_.end() ? nullptr : found->get();
}

std::vector<Server*> World::members() {
    const auto* leads = operator_ ? leader() : nullptr;
    std::vector<Server*> listed;
    for (const auto& server : servers_)
        if (!leads || leads->core().inspect().members().committed().lines.servers.contains(server->id()))
            listed.push_back(server.get());
    return listed;
}

bool World::converged() {
    if (!ensemble()) return servers_.front()->accepts();
    const auto* leads = leader();
    return leads && std::ranges::all_of(members(), [&](const auto& server) {
               if (!server->accepts()) return false;
               const auto status = server->status();
               return status.serving && status.leader == leads->id();
           });
}

void World::demand_convergence() {
    if (!run_until(kConvergenceMax, [&] { return converged(); }))
        violated("I-LIVE", "the servers do not agree on a leader though all is healed");
    for (const auto& checker : checkers_) checker->on_converged();
}

void World::demand_progress() {
    for (auto& client : clients_) client->probe();
    const auto progressed = [&] {
        return std::ranges::all_of(clients_, [](const auto& client) { return client->probes_answered() > 0; });
    };
    if (!run_until(kProgressMax, progressed)) violated("I-LIVE", "a client gets no write done though all is healed");
}

bool World::all_quiet() {
    const auto zxid = members().front()->oracle().zxid();
    return std::ranges::all_of(members(), [&](const auto& server) {
        return server->accepts() && server->status().outstanding == 0 && server->oracle().zxid() == zxid;
    });
}

void World::demand_quiet() {
    for (auto& client : clients_) client->rest();
    const auto quiet = [&] {
        return converged() && all_quiet() &&
               std::ranges::all_of(clients_, [](const auto& client) { return client->idle(); });
    };
    const auto end = virtual_time() + kQuietMax;
    run_for(kOnItsWayMax);
    for (Zxid before = kZxidUnknown; !quiet() || before != members().front()->oracle().zxid();) {
        if (virtual_time() > end) violated("I-LIVE", "requests are not answered though all is healed");
        before = members().front()->oracle().zxid();
        run_for(seconds(1));  // for its events to arrive
    }
    for (const auto& checker : checkers_) checker->on_quiet(members().front()->oracle().model());
    demand_equal_states();
}

/// Of digests the history sees to it, at every zxid.
void World::demand_equal_states() {
    const auto key_of = [](const auto& server) { return server->core().inspect().zab().hard_state().secret; };
    for (const auto* server : members())
        if (key_of(server) != key_of(members().front()))
            violated("I-SESS", "all is healed, but the members' keys differ");
    const auto zxid = history_.zxid_committed();
    for (const auto* server : members())
        if (server->oracle().zxid() != zxid)
            violated("I-DUR", fmt::format("server {} stands at {:#x} though all is healed, and {:#x} was committed",
                                          number(server->id()), server->oracle().zxid().value, zxid.value));
}

/// A long pause may have begun just before.
void World::demand_followed() {
    if (followers_.empty()) return;
    for (auto& client : clients_) client->rest();
    for (auto& follower : followers_) follower.settle();
    for (auto& follower : followers_) {
        const auto end = virtual_time() + 3 * course_ + kQuietMax;
        for (; !follower.has_last_state(); run_for(milliseconds(500)))
            if (virtual_time() > end) follower.subject().misled("it lacks the last state though all is healed");
    }
    for (auto& follower : followers_) follower.retire();
}

void World::end_sessions() {
    for (auto& client : clients_) {
        client->close_session();
        if (stage_.random.coin()) client->retire();
    }
    run_for(seconds(5));
    for (auto& client : clients_) client->retire();
    const auto ended = [&] {
        return converged() && all_quiet() &&
               std::ranges::all_of(members(), [](const auto& server) { return server->status().sessions == 0; });
    };
    if (!run_until(kQuietMax, ended)) violated("I-LIVE", "sessions of silent clients do not end");
    for (const auto* server : members())
        if (server->status().ephemerals != 0) violated("I-SESS", "ephemerals are left, and no session");
    for (const auto* server : members()) {
        const auto health = server->core().inspect().health();
        if (!health.differing.empty() || (health.refusal && health.refusal->kind == wire::RefusalKind::kNotServing))
            violated("I-LIVE", "all is healed, but a server's health record says:\n" + wire::health_lines(health));
    }
}

void World::cut_power_at_last() {
    const auto told = history_.zxid_committed();
    for (auto& server : servers_) server->cut_power();
    for (auto& server : servers_)
        if (server->start() != Start::kServing)
            violated("I-DUR", "the server refuses to start: " + server->reason().where);
    demand_convergence();
    for (auto& server : servers_) {
        server->check_invariants();
        if (std::ranges::count(members(), server.get()) == 0) {
            if (server->status().serving)
                violated("I-LEAK", fmt::format("server {} serves, but is no member", number(server->id())));
            continue;
        }
        if (server->oracle().zxid() < told)
            violated("I-DUR", fmt::format("server {} serves at {:#x} after a power cut, and {:#x} was committed",
                                          number(server->id()), server->oracle().zxid().value, told.value));
    }
}

}  // namespace zabd::sim
