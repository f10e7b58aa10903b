#include "tests/sim/server.hpp"

#include "base/assert.hpp"
#include "server/maintenance/repairs.hpp"
#include "tests/sim/planted_inputs.hpp"
#include "tests/sim/power_cut.hpp"

#include <fmt/format.h>

#include <utility>
#include <variant>

namespace zabd::sim {

namespace {

constexpr Duration kTick = milliseconds(100);
constexpr std::int64_t kMonotonicBegin = 1'000'000;
constexpr std::int64_t kWallBegin = 1'700'000'000'000;
constexpr Duration kDrainMax = seconds(10);

std::int64_t in_ms(Duration time) { return time.count() / 1000; }

}  // namespace

Server::Server(Stage& stage, const ServerOptions& options, Network& network, Mesh& mesh, History& history,
               Checkers& checkers)
    : stage_(stage),
      options_(options),
      network_(network),
      mesh_(mesh),
      oracle_(options.core.zab.self, history, checkers),
      store_(stage, options.store),
      connection_last_(number(options.core.zab.self) << 32) {
    options_.core = options_with_planted_bug(options.core, stage.planted);
    oracle_.password_of = [this](SessionId session) { return core().inspect().password_of(session); };
    mesh_.attach(id(), *this);
}

// --- time ------------------------------------------------------------------------------------------------------------

Now Server::now() {
    auto time = stage_.queue.now();
    const auto wall = kWallBegin + in_ms(time) + wall_offset_ms_;
    if (stalled_until_ > stalled_from_) {
        if (time >= stalled_until_) {
            note_trouble(Duration(0));
            clock_behind_ += stalled_until_ - stalled_from_;
            stalled_until_ = stalled_from_;
        } else {
            time = stalled_from_;
        }
    }
    time -= clock_behind_;
    if (stage_.planted.is(Bug::kExpiredEarly)) time *= 3;
    return {Instant(Millis(kMonotonicBegin + in_ms(time))), WallTime{wall}};
}

void Server::pause(Duration time) {
    stage_.trace.event("server {} is paused for {} ms", number(id()), in_ms(time));
    paused_until_ = std::max(paused_until_, stage_.queue.now() + time);
    note_trouble(time);  // jobs that were due meanwhile wait that long, even if it is healed before
    oracle_.tell([&](Checker& checker) { checker.on_paused(id()); });
}

void Server::stall_clock(Duration time) {
    (void)now();  // what is over is counted
    if (stalled_until_ > stalled_from_) return;
    stalled_from_ = stage_.queue.now();
    stalled_until_ = stalled_from_ + time;
}

Time Server::troubled_until() const {
    const auto now = stage_.queue.now();
    if (disk_hold_ != DiskHold::kNone || sequencer_.disk_full() || (!inputs_.empty() && now > turn_until_)) return now;
    return std::max({troubled_until_, paused_until_, slow_until_, stalled_until_, slow_syncs_until_});
}

void Server::heal() {
    note_trouble(Duration(0));
    const auto now = stage_.queue.now();
    paused_until_ = slow_until_ = slow_syncs_until_ = std::min(now, paused_until_);
    if (stalled_until_ > stalled_from_) stalled_until_ = std::clamp(now, stalled_from_, stalled_until_);
    disk_latency_ = Duration(0);
    scrubs_fail_ = false;
    disk().do_not_cut();
    disk().capacity = std::numeric_limits<std::uint64_t>::max();
    if (up()) after(Duration(0), [this] { run_inputs(); });
}

void Server::slow_down(Duration time, Duration per_input) {
    slow_until_ = stage_.queue.now() + time;
    per_input_ = per_input;
}

void Server::slow_syncs(Duration time, Duration low, Duration high) {
    slow_syncs_until_ = stage_.queue.now() + time;
    slow_sync_min_ = low;
    slow_sync_max_ = high;
}

Duration Server::sync_time() {
    if (stage_.queue.now() >= slow_syncs_until_)
        return disk_latency_ + stage_.random.mostly_short(options_.sync_min, options_.sync_max);
    stage_.faults.add(Fault::kSlowSync);
    const auto time = stage_.random.between(slow_sync_min_, slow_sync_max_);
    note_trouble(3 * time);  // the longest jobs have three syncs
    return time;
}

void Server::after(Duration wait, std::function<void()> action) {
    stage_.queue.after(wait, [this, life = life_, action = std::move(action)] {
        if (life == life_) action();
    });
}

void Server::tick() {
    after(kTick, [this] { tick(); });
    if (stage_.planted.is(Bug::kLeaderNeverSilent)) hear_of_leader();
    if (inputs_.empty() || stage_.queue.now() <= turn_until_)
        input([this] {
            step(core::FilesChecked{scrubs_fail_});
            const bool commits = busy(Job::kCommit) || (holds(Job::kCommit) && checkpoint_due());
            sequencer_.note_checkpoint_step(commits ? commits_done_ + 1 : 0);
            sequencer_.on_tick();
            discard_log();
            step(core::Compact{.nodes = 4});
            if (buffers_full_ || (options_.slow_readers && stage_.random.per_mille(100)))
                step(core::SendBuffersFull{buffers_full_ = !buffers_full_});
        });
    if (!up() || stage_.queue.now() < paused_until_) return;
    if (core().inspect().residence() == core::Residence::kAbandoned && !draining_)
        return die({ErrorKind::kInUse, "its tree was evicted for a snapshot that broke off"});
    begin_jobs();
    if (up()) read_held_bytes();
    if (up() && draining_) return stop_if_drained();
    if (up() && handing_over_) hand_over_if_drained();
}

// --- life ------------------------------------------------------------------------------------------------------------

Start Server::start() {
    ZABD_ASSERT(!up());
    busy_ = {};
    segment_job_.reset();
    inputs_.clear();
    wakes_ = deadlocked_ = draining_ = handing_over_ = goes_on_ = buffers_full_ = commit_timer_runs_ = scrubs_fail_ =
        false;
    transitions_ = {};
    unflushed_.clear();
    commit_delay_ = {};
    commit_delay_.set_fsync_time(options_.usual_fsync);
    pressure_percent_ = 0;
    shortage_ = {};
    busy_until_ = paused_until_ = slow_until_ = Time{0};
    images_meanwhile_.clear();
    unbatched_.clear();
    hard_states_.clear();
    cuts_asked_ = 0;
    install_.reset();
    sequencer_ = server::StorageSequencer([this](const core::Input& report) { submit_report(report); });
    throttle_ = {};
    throttle_.set_limit(options_.backlog_bytes_max);
    snapshots_wanted_.clear();
    ++storage_number_;
    if (auto recovered = recover(); !recovered) {
        reason_ = recovered.error();
        store_.close();
        stage_.trace.event("server {} does not start: {}", number(id()), Message{reason_.where});
        if (disk().cut()) sim::cut_power(disk(), stage_.random, stage_.faults);
        return reason_.code == ErrorKind::kCorrupt ? Start::kRefused : Start::kDied;
    }
    note_trouble(Duration(0));
    mesh_.server_up(id());
    after(Duration(0), [this] { input([this] { hear_of_log(); }); });
    tick();
    return Start::kServing;
}

Result<void> Server::recover() {
    const auto inherited = std::exchange(inherited_, {});
    auto opened = store_.open();
    if (!opened) return std::unexpected(opened.error());
    if (opened->quarantined) {
        stage_.trace.event("server {} puts its storage aside: {}", number(id()), Message{*opened->quarantined});
        disk_was_lost(true);
    }
    auto state = opened->checkpoint;
    const auto stands_at = state.summary.zxid;
    options_.core.start = now().wall;
    options_.core.zab.timeline_seed = stage_.starts.next();
    if (stage_.planted.is(Bug::kTimelinesForgotten)) opened->begin.hard_state.timelines.clear();
    look_at_archive(opened->begin, !inherited.empty());
    driver_ = std::make_unique<core::Driver>(options_.core, std::move(opened->begin), static_cast<Host&>(*this));
    std::set<Zxid> log;
    for (auto& [zxid, txn] : opened->records) {
        log.insert(zxid);
        restore(core::LogRecovered{zxid, std::move(txn)});
    }
    for (const auto& input : inherited) restore(input);
    learn_generation(stands_at);
    const auto found = store_.log().progress();
    sequencer_.start({.log_begin = found.zxid_begin, .logged = found.zxid_durable, .checkpointed = stands_at});
    disk_facts_ = {.hard_state_asked = store_.hard_state()};
    learn_disk_facts();

    recovering_ = true;
    open_batch();
    for (const auto& output : driver_->outputs().items)
        if (const auto* put = std::get_if<core::PutCheckpoint>(&output)) state.add(put->images);
    const auto zxid = core().inspect().status().zxid_applied;
    stage_.trace.event("server {} recovers zxid {:#x} log {:#x} digest {:x} torn {}", number(id()), zxid.value,
                       disk_facts_.log_durable.value, core().inspect().status().digest, opened->torn_bytes);
    oracle_.recovered({.server = id(),
                       .core = core(),
                       .options = options_.core,
                       .checkpoint = opened->checkpoint,
                       .state = state,
                       .zxid = zxid,
                       .now = now(),
                       .disk = disk_facts_},
                      std::move(log), options_.core.zab.standalone());
    observe_step();
    execute_outputs();
    recovering_ = false;
    return {};
}

void Server::look_at_archive(const core::Recovered& found, bool is_hot) {
    if (options_.archive_time_max == Duration(0)) return;
    options_.core.zab.evidence.archives = 1;
    options_.core.zab.evidence.wait = is_hot ? Millis(0) : zab::kArchiveWait;
    const auto read = read_archive ? read_archive(found.hard_state, found.zxid) : core::ArchiveRead{};
    after(stage_.starts.mostly_short(Duration(0), options_.archive_time_max), [this, read] { command(read); });
}

void Server::disk_was_lost(bool empty) {
    generation_ = 0;
    replacing_.reset();
    set_back_ = !empty;
    if (empty) disk_facts_ = {};
    oracle_.tell([&](Checker& checker) { checker.on_disk_lost(id(), empty); });
}

/// A state that was to take the place of the one before counts: then it is whole.
void Server::learn_generation(Zxid stands_at) {
    if (store_.generation() > generation_) {
        oracle_.tell([&](Checker& checker) { checker.on_replaced(id(), stands_at); });
        if (replacing_ && stands_at < *replacing_)
            violated("I-DUR", fmt::format("server {} starts at {:#x}, where it had installed {:#x}", number(id()),
                                          stands_at.value, replacing_->value));
    }
    generation_ = store_.generation();
    replacing_.reset();
}

void Server::learn_disk_facts() {
    disk_facts_.hard_state = store_.hard_state();
    disk_facts_.log_durable = store_.log().progress().zxid_durable;
    log_begin_max_ = std::max(log_begin_max_, store_.log().progress().zxid_begin);
    disk_facts_.cut_pending = store_.log().progress().truncations < cuts_asked_;
}

void Server::kill() {
    stage_.trace.event("server {} is killed", number(id()));
    interrupt_jobs();
    go_down(false);
}

void Server::cut_power() {
    stage_.trace.event("power of server {} is cut", number(id()));
    if (up()) {
        interrupt_jobs();
        go_down(true);
    }
    sim::cut_power(disk(), stage_.random, stage_.faults);
}

void Server::end_process(bool power) {
    ++life_;
    store_.close();
    driver_.reset();
    batch_.reset();
    peers_.clear();
    barriers_.clear();
    lookups_.clear();
    subtree_lookups_.clear();
    inputs_.clear();
    mesh_.server_down(id(), power);
    oracle_.process_ended();
}

void Server::drop_clients(bool power) {
    connections_.clear();
    network_.server_down(*this, power);
    oracle_.close_all();
}

void Server::go_down(bool power) {
    end_process(power);
    drop_clients(power);
}

void Server::die(const Error& error) {
    if (error.code == ErrorKind::kNoSpace) violated("I-STOP", "a full disk ends the process: " + error.where);
    reason_ = error;
    const bool power = disk().cut();
    stage_.trace.event("server {} stops: {}", number(id()), Message{error.where});
    interrupt_jobs();
    go_down(power);
    if (power) sim::cut_power(disk(), stage_.random, stage_.faults);
    on_death(power);
}

void Server::draw_settings() {
    constexpr Millis kHolds[] = {Millis(100), Millis(2000)};
    constexpr std::size_t kWindows[] = {500, 20'000, 32 << 20};
    options_.core.hold_max = stage_.random.pick(kHolds);
    options_.core.zab.window_bytes_max = stage_.random.pick(kWindows);
}

void Server::stop(std::function<void()> on_stopped, bool rewrites) {
    stage_.trace.event("server {} is to stop", number(id()));
    draining_ = true;
    rewrites_ = rewrites;
    on_stopped_ = std::move(on_stopped);
    after(kDrainMax, [this] {
        kill();
        on_stopped_();
    });
}

bool Server::drained() const {
    return std::ranges::none_of(busy_, std::identity{}) && inputs_.empty() &&
           core().inspect().unfinished() == core::Unfinished::kNothing;
}

void Server::stop_if_drained() {
    if (!drained()) return;
    if (auto written = finish_storage(); !written) return die(written.error());
    const bool rewrites = rewrites_ && hard_states_.empty();
    if (const auto history = rewrites ? server::history_in_memory(core(), !member()) : std::nullopt) {
        stage_.faults.add(Fault::kRewrite);
        busy_ = {};
        if (const auto done = store_.rewrite(*history); !done && done.error().code != ErrorKind::kNoSpace)
            return die(done.error());
    }
    stage_.trace.event("server {} has stopped", number(id()));
    go_down(false);
    on_stopped_();
}

Result<void> Server::finish_storage() {
    flush_log();
    fill_batch();
    auto& log = store_.log();
    while (log.has_batch()) {
        if (auto written = log.write_batch(); !written) return written;
    }
    if (log.empty()) {
        if (auto written = log.write_end(); !written) return written;
    }
    sequencer_.stop_log();
    hear_of_log();
    for (; core().has_work(); finish_batch()) step(core::RunDeferredWork{});
    step(core::FlushImages{});
    finish_batch();
    return store_.checkpoint().write(now().monotonic);
}

// --- the core --------------------------------------------------------------------------------------------------------

void Server::read_held_bytes() {
    for (const auto& [id, connection] : connections_)
        if (!connection.held.empty() && !connection.paused)
            after(Duration(0), [this, id] { input([this, id] { read_client(id); }); });
}

void Server::read_client(ConnectionId id) {
    const auto found = connections_.find(id);
    if (found == connections_.end() || found->second.paused || handing_over_) return;
    auto& connection = found->second;
    const auto bytes = std::exchange(connection.held, {});
    connection.splitter.feed(bytes);
    while (const auto frame = connection.splitter.next()) {
        if (connection.closing || draining_) continue;
        open_batch();
        oracle_.frame_in(id, *frame);
        ++batch_->frames;
        const auto given = frame_with_planted_bug(*frame, stage_.planted);
        step(core::ClientFrame{id, given});
        if (stage_.planted.is(Bug::kWriteTwice) && stage_.random.per_mille(20)) step(core::ClientFrame{id, given});
    }
    ZABD_ASSERT(!connection.splitter.failed());
}

void Server::execute(core::SendToClient& output) {
    const auto found = connections_.find(output.connection);
    if (found == connections_.end()) return;
    found->second.sent_bytes += output.size;
    network_.send(*this, output.connection, driver_->bytes_of(output));
}

void Server::execute(const core::CheckSaslToken& output) {
    after(stage_.random.mostly_short(Duration(10), milliseconds(50)), [this, id = output.connection] {
        command(core::SaslTokenChecked{.connection = id, .login = core::SaslTokenChecked::Login::kDone, .id = "user"});
    });
}

void Server::execute(core::AwaitSent& output) {
    const auto id = output.connection;
    oracle_.tell([&](Checker& checker) { checker.on_awaits_sent(id, true); });
    const auto wait = options_.slow_readers ? stage_.random.mostly_short(Duration(10), milliseconds(20)) : Duration(0);
    after(wait, [this, id] {
        input([this, id] {
            const auto found = connections_.find(id);
            if (found == connections_.end() || found->second.closing) return;
            open_batch();
            oracle_.tell([&](Checker& checker) { checker.on_awaits_sent(id, false); });
            step(core::SentToClient{id, std::exchange(found->second.sent_bytes, 0)});
        });
    });
}

void Server::execute(core::CloseClient& output) {
    if (!connections_.contains(output.connection)) return;
    connections_.at(output.connection).closing = true;
    network_.close(*this, output.connection);
    after(milliseconds(1), [this, id = output.connection] { peer_closed(id); });
}

void Server::execute(core::PauseClient& output) {
    stage_.trace.event("connection {} is {}", number(output.connection), output.paused ? "paused" : "resumed");
    if (!connections_.contains(output.connection)) return;
    auto& connection = connections_.at(output.connection);
    connection.paused = output.paused && !stage_.planted.is(Bug::kPauseIgnored);
    if (connection.paused || connection.held.empty()) return;
    inputs_.push_front([this, id = output.connection] { read_client(id); });
}

void Server::execute(core::AppendToLog& output) {
    stage_.trace.event("server {} logs {:#x} {}", number(id()), output.zxid.value, output.txn.view().size());
    oracle_.tell([&](Checker& checker) {
        checker.on_appended(id(), output.zxid, store_.hard_state().timelines, disk_facts_.hard_state_asked.timelines);
    });
    throttle_.note_record(output);
    sequence(output);
}

void Server::write(core::AppendToLog& output) {
    if (tells_durable_early())
        after(Duration(0), [this, zxid = output.zxid] {
            if (zxid > sequencer_.progress().log().zxid_durable) input([this, zxid] { step(core::LogDurable{zxid}); });
        });
    if (on_append) on_append(output.zxid, output.txn);
    unflushed_.push_back({output.zxid, std::move(output.txn)});
}

void Server::execute(core::PutCheckpoint& output) { sequence(output); }

void Server::write(core::PutCheckpoint& output) {
    if (!recovering_ && output.images.zxid > disk_facts_.log_durable)
        violated("I-DUR", fmt::format("server {} checkpoints {:#x}, its log is durable up to {:#x}", number(id()),
                                      output.images.zxid.value, disk_facts_.log_durable.value));
    if (stage_.planted.is(Bug::kReleasedEarly)) store_.log().release_through(output.images.zxid);
    if (busy(Job::kCommit)) {
        images_meanwhile_.push_back(std::move(output.images));
    } else {
        store_.checkpoint().add(std::move(output.images), now().monotonic);
        if (store_.checkpoint().progress().behind) sequencer_.set_checkpoint_behind();
    }
}

/// As server/maintenance/repairs.cpp does.
void Server::execute(core::DistrustData& output) {
    stage_.trace.event("server {} distrusts its data: {}", number(id()), Message{output.why});
    if (!set_back_) violated("I-DUR", fmt::format("server {} puts sound data aside: {}", number(id()), output.why));
    after(Duration(0), [this, why = output.why] {
        store_.distrust();
        die({ErrorKind::kCorrupt, why});
    });
}

void Server::execute(core::Event& output) {
    if (output.kind == core::Event::Kind::kCompacted) return;  // one follows the other
    stage_.trace.event("server {} event {} session {:#x} zxid {:#x} {}", number(id()), static_cast<int>(output.kind),
                       number(output.session), output.zxid.value, Message{output.detail});
    if (on_event) on_event(output);
}

// --- links -----------------------------------------------------------------------------------------------------------

ConnectionId Server::accept() {
    const ConnectionId id{++connection_last_};
    connections_.try_emplace(id);
    oracle_.opened(id);
    input([this, id] {
        static const std::vector<wire::Id> kCaller{{"ip", "127.0.0.1"}};
        const auto identities = std::span(kCaller).first(options_.local_clients ? 1 : 0);
        step(core::ClientOpened{.connection = id, .address = "127.0.0.1", .port = 4711, .identities = identities});
        if (options_.certificates) step(core::ClientCertificate{id, "CN=user"});
    });
    return id;
}

void Server::receive(ConnectionId id, std::string bytes) {
    if (!connections_.contains(id)) return;
    input([this, id, bytes = std::move(bytes)] {
        const auto found = connections_.find(id);
        if (found == connections_.end()) return;
        found->second.held += bytes;
        shortage_.delays_reads ? step(core::ClientUnread{id}) : read_client(id);
    });
}

void Server::peer_closed(ConnectionId id) {
    if (!connections_.contains(id)) return;
    input([this, id] {
        open_batch();  // in which it may still be spoken of
        if (connections_.erase(id) == 0) return;
        oracle_.closed(id);
        step(core::ClientClosed{id});
    });
}

}  // namespace zabd::sim
