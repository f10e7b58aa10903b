#include "core/core_impl.hpp"

#include "base/assert.hpp"

#include <array>
#include <type_traits>
#include <variant>

namespace zabd::core {
namespace {

Peers::Bounds packet_bounds(const Options& options) {
    // A closeSession lists the ephemerals. At worst, the path "/a" takes 6 bytes with its length prefix.
    const auto session_end = 3 * options.prepare.ephemeral_bytes_per_session_max;
    // That also allows for a leader with a higher jute.maxbuffer: we must accept whatever it has committed.
    const auto of_leader = options.packet_bytes_max + session_end;
    return {.of_learner = options.packet_bytes_max, .of_leader = of_leader, .of_snapshot_element = of_leader};
}

}  // namespace

CoreImpl::CoreImpl(const Options& options, Recovered recovered)
    : options_(options),
      pipeline_(
          {options_, memory_budget_, sessions_, work_, meter_, log_times_}, std::move(recovered),
          [this](std::string_view txn, Outputs& out) {
              router_.applying(txn.size());
              clients_.order().answer_before(txn, out);
              clients_.snapshots().applying(txn);
          },
          [this](const Applied& what, Outputs& out) { applied(what, out); },
          [this](zab::Output&& output, Outputs& out) { execute(std::move(output), out); }),
      callbacks_{
          .session_of = [this](ConnectionId connection) { return clients_.connections().session_of(connection); },
          .session_moved = [this](SessionId session, Outputs& out) { clients_.replies().disconnect(session, out); },
          .write_refused = [this](SessionId session, Xid xid, wire::ErrorCode error,
                                  Outputs& out) { clients_.order().refused(session, xid, error, out); }},
      peers_(packet_bounds(options), [this](const zab::Input& input, Outputs& out) { pipeline_.step_zab(input, out); }),
      reaper_(options.reaper) {}

// --- time ------------------------------------------------------------------------------------------------------------

void CoreImpl::on(const TimeIs& time, Outputs& out) {
    ZABD_ASSERT(time.now.monotonic >= now_.monotonic);
    // If the wall clock steps back a little, hold it, so that ctime and mtime do not go back. Accept a larger step:
    // otherwise both would stand still for long, and point-in-time recovery could not find a time of that period.
    constexpr std::int64_t kWaitedOutMs = 1000;
    const auto back_ms = std::to_underlying(now_.wall) - std::to_underlying(time.now.wall);
    const auto passed = started_ ? time.now.monotonic - now_.monotonic : znode::Reaper::kUnknownTime;
    now_ = {time.now.monotonic, back_ms > 0 && back_ms <= kWaitedOutMs ? now_.wall : time.now.wall};
    pipeline_.set_time(now_.monotonic);
    meter_.set_time(now_);
    clients_.on(time.send_buffers, out);
    if (!started_) start(out);
    work_.grant(options_.work_per_step);
    work_.begin_time_slice(options_.work_per_time_slice);
    pipeline_.step_zab(zab::Tick{now_.wall}, out);
    if (role_.serving()) pipeline_.report_tenants(false, out);
    router_.update_windows();
    election_.report_if_due(out);
    const auto served = upkeep_.time_passed(out);
    reaper_.time_passed(pipeline_.machine().state().tree, now_.wall, {.all = passed, .served = served});
    clients_.time_passed(out);
    upkeep_.check_deadlines(out);
    reap(out);
    pipeline_.put_checkpoint_if_due(out);
    memory_budget_.time_passed(now_.monotonic, pipeline_.zab(), pipeline_.machine(), out);
    progress_.measure(pipeline_.zab().uptime(), pipeline_.machine().zxid_applied(),
                      role_.serving() && (pipeline_.zab().in_flight() != 0 || router_.window().writes() != 0));
}

void CoreImpl::on(const TimeSpent& spent, Outputs& out) {
    ZABD_ASSERT(spent.time.count() >= 0);
    clients_.time_sharing().charge(
        work_.end_time_slice(static_cast<std::uint64_t>(spent.time.count() * Work::kPerMicrosecond / 1000)));
    if (!work_.interrupted()) return;
    if (work_.resume(WorkKind::kTransactions)) pipeline_.resume(out);
    if (work_.resume(WorkKind::kLearners)) router_.leader().handle_deferred(out);
    if (work_.resume(WorkKind::kClients)) clients_.serve_clients(out);
    if (work_.resume(WorkKind::kExpiry)) upkeep_.expire(out);
    if (work_.resume(WorkKind::kWatches)) clients_.watches().maintain();
    if (work_.resume(WorkKind::kReaping)) reap(out);
    if (work_.resume(WorkKind::kStages) || !stages_left_.empty()) run_stages(out);
}

void CoreImpl::on(const RunDeferredWork&, Outputs& out) {
    static constexpr std::array kStages{Stage::kTransactions, Stage::kLearners, Stage::kClients, Stage::kCleanup};
    stages_left_ = kStages;
    run_stages(out);
}

/// Each stage begins a time slice and has a budget of its own, so that none can starve another.
void CoreImpl::run_stages(Outputs& out) {
    while (!stages_left_.empty() && !work_.interrupted() && !work_.awaits_time(WorkKind::kStages)) {
        const auto stage = stages_left_.front();
        stages_left_ = stages_left_.subspan(1);
        work_.shorten_time_slice();
        run(stage, out);
    }
}

void CoreImpl::run(Stage stage, Outputs& out) {
    const auto half = options_.work_per_step / 2 + 1;
    const auto quarter = half / 2 + 1;
    switch (stage) {
        case Stage::kTransactions:
            work_.grant(pipeline_.machine().is_consistent() ? half : 2 * half);
            pipeline_.run_deferred(out);
            break;
        case Stage::kLearners:
            work_.grant(quarter);
            router_.leader().handle_deferred(out);
            break;
        case Stage::kClients:
            work_.grant(half);
            clients_.handshakes().resume_waiting(out);
            clients_.serve_clients(out);
            break;
        case Stage::kCleanup:
            work_.grant(quarter);
            router_.confirm_syncs(out);
            upkeep_.expire(out);
            clients_.watches().maintain();
            break;
    }
}

bool CoreImpl::has_work() const {
    return pipeline_.can_apply() || router_.leader().has_deferred() || clients_.has_work() || upkeep_.has_work() ||
           router_.has_syncs_to_confirm();
}

void CoreImpl::start(Outputs& out) {
    started_ = true;
    started_at_ = now_.monotonic;
    role_.start();
    if (!pipeline_.standalone()) sessions_.join_ensemble();
    clients_.handshakes().begin_session_ids();
    // An ephemeral whose session is not open would stay for ever. Our own history never has one.
    pipeline_.machine().state().tree.for_each_ephemeral_owner(
        [&](SessionId owner) { ZABD_ASSERT(sessions_.table().is_open(owner)); });
    pipeline_.step_zab(zab::Start{now_.wall}, out);
    pipeline_.put_checkpoint(out);
}

bool CoreImpl::may_reap() const {
    return role_.accepts_writes() && role_.leads() && pipeline_.proposer().has_log_space(LogUse::kWrite);
}

void CoreImpl::submit_reaping(std::string_view path, Outputs& out) {
    const auto body = wire::encoded(wire::PathRequest{path});
    pipeline_.submit({.time = now_.wall}, Proposer::Write{wire::OpCode::kDeleteContainer, body}, out);
}

void CoreImpl::reap(Outputs& out) {
    while (may_reap() && work_.may_continue(WorkKind::kReaping)) {
        const auto path =
            reaper_.next(pipeline_.machine().state().tree, now_,
                         {.proposed = pipeline_.zab().zxid_proposed(), .applied = pipeline_.machine().zxid_applied()});
        if (!path) return;
        const auto zxid = pipeline_.zab().next_zxid();
        submit_reaping(*path, out);
        out.items.emplace_back(Event{Event::Kind::kReaped, SessionId::kNone, zxid, *path});
    }
}

/// A transaction that changes nothing follows the key, if the log has space. Once it is committed, a member that has
/// missed both cannot be elected. The transaction is a deleteContainer of /zookeeper, which is always refused.
void CoreImpl::on(const RotateKey& rotate, Outputs& out) {
    pipeline_.step_zab(rotate, out);
    if (may_reap()) submit_reaping("/zookeeper", out);
}

void CoreImpl::on(const FileTokensRead& read, Outputs&) {
    pipeline_.set_file_tokens(*read.tokens);
    clients_.credentials().doubt_all();
}

// --- peers -----------------------------------------------------------------------------------------------------------

void CoreImpl::on(const Inherited& inherited, Outputs& out) {
    pipeline_.step_zab(inherited, out);
    role_.inherit(inherited.recorded.last);  // even if the process of a failed hot restart has joined a later epoch
}

void CoreImpl::on(const LineChecked& checked, Outputs& out) {
    const auto& [link, number, objection] = checked;
    if (link == LinkId::kNone) return router_.leader().on(checked);
    peers_.send(link, {wire::PacketType::kLineChecked, Zxid{number}, Bytes::copy_of(objection)}, out);
}

// --- the log, snapshots and memory -----------------------------------------------------------------------------------

void CoreImpl::on(const LogRecovered& recovered, Outputs& out) {
    ZABD_ASSERT(!started_);
    pipeline_.on(recovered, out);
}

void CoreImpl::on(const LogRead& read, Outputs& out) {
    read.tag == CommittedLog::kReadTag ? clients_.feeds().on(read, out) : pipeline_.step_zab(read, out);
}

void CoreImpl::on(const PeerBytes& bytes, Outputs& out) {
    peers_.on(bytes, out);
    const auto received = peers_.snapshot_memory_bytes();
    if (!received || pipeline_.residence() != Residence::kInMemory) return;
    if (*received + pipeline_.machine().memory_bytes() <= options_.two_states_bytes_max) return;
    pipeline_.make_consistent(out);
    pipeline_.evict_tree();
    clients_.handshakes().time_passed(out);  // ends read-only mode at once, before a read finds no tree
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, pipeline_.machine().zxid_applied(),
                                 "the snapshot does not fit beside our tree, which is now only on disk"});
}

void CoreImpl::on(const SnapshotInstalled& installed, Outputs& out) {
    pipeline_.finish_replacement();
    first_in_line_.skip_to(pipeline_.machine().zxid_applied());
    clients_.state_replaced(out);
    pipeline_.step_zab(installed, out);
}

void CoreImpl::on(const MemoryLeft& left, Outputs&) {
    memory_left_ = left;
    memory_budget_.set_own_capacity(pipeline_.machine().memory_bytes() + left.free_bytes);
}

// --- what the pipeline hands back ------------------------------------------------------------------------------------

void CoreImpl::execute(zab::Output&& output, Outputs& out) {
    std::visit(
        [&](auto& typed) {
            if constexpr (requires { zab_outputs_.execute(typed, out); }) {
                zab_outputs_.execute(typed, out);
            } else if constexpr (std::is_same_v<std::decay_t<decltype(typed)>, zab::RoleChanged>) {
                change_role(typed, out);
            } else {
                fatal("the pipeline executes this output itself");
            }
        },
        output);
}

void CoreImpl::change_role(const zab::RoleChanged& changed, Outputs& out) {
    if (role_.serving()) {
        role_.stop_serving();
        router_.stop_serving();
        sessions_.stop_serving();
        clients_.handshakes().leader_lost();
        clients_.feeds().interrupt_all();
        read_barriers_.leader_lost();
        reaper_.leader_lost();
    }
    role_.change(changed, out);
    if (!changed.serving) return router_.leader().forget_learners();
    ZABD_ASSERT(router_.window().writes() == 0);  // the writes of an earlier role are in the history by now, or lost
    const auto seen = role_.begin_serving();
    if (!pipeline_.standalone()) pipeline_.set_config(now_.wall);
    upkeep_.begin_serving(seen, out);
    first_tenants_.begin_serving(out);
    clients_.lock_delay().begin_serving(out);
    clients_.handshakes().leader_found(seen, changed.confirmed_before, out);
    pipeline_.report_tenants(true, out);
}

void CoreImpl::applied(const Applied& applied, Outputs& out) {
    const auto& header = applied.header;
    clients_.remember_events(applied);
    if (applied.exact) {
        first_in_line_.applied(header, pipeline_.machine().changes().triggers, pipeline_.machine().state().tree);
    } else {
        first_in_line_.skip_to(header.zxid);
    }
    if (!started_) return;
    if (applied.complete) {
        upkeep_.applied(header, out);
        router_.applied(header);
        role_.count_applied(header);
    }
    clients_.applied(applied, out);
    if (!applied.complete) return;
    if (header.type == wire::OpCode::kCloseSession) clients_.replies().disconnect(header.session, out);
}

void CoreImpl::assert_step_complete() {
    ZABD_ASSERT(!pipeline_.has_pending_outputs());
    ZABD_ASSERT(pipeline_.machine().is_consistent() || pipeline_.has_unapplied());
    ZABD_ASSERT(!clients_.read_only().active() || !role_.serving());
    ZABD_ASSERT(!clients_.replies().has_closed());
    ZABD_ASSERT(stages_left_.empty());
    const std::pair position(pipeline_.machine().replacements(), pipeline_.machine().zxid_applied());
    ZABD_ASSERT(position >= last_position_);
    last_position_ = position;
}

void CoreImpl::run_follow_ups(Outputs& out) {
    role_.note_election();
    first_tenants_.propose_if_due(out);
    clients_.handshakes().detect_key_rotation(out);
    do {
        for (const auto login : clients_.authentication().take_unchecked()) read_barriers_.add(login);
        read_barriers_.submit(out);
        router_.leader().handle_deferred(out);
        clients_.handshakes().handle_revalidations(out);
        clients_.order().release_syncs(out);
        router_.leader().answer_learners(out);
        clients_.handshakes().resume_waiting(out);
        read_barriers_.release(out,
                               [&](ConnectionId login, bool passed) { clients_.finish_login(login, passed, out); });
    } while (clients_.serve_woken_clients(out));
    router_.leader().note_requests_handled();
    clients_.release_closed(out);
}

}  // namespace zabd::core
