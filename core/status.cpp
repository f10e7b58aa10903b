#include "core/status.hpp"

#include "core/core_impl.hpp"

namespace zabd::core {
namespace {

ServerState state_of(const Pipeline& pipeline, const ClientSessions& clients) {
    if (pipeline.alone()) return ServerState::kStandalone;
    if (clients.read_only().active()) return ServerState::kReadOnly;
    return state_in(pipeline.zab().role());
}

}  // namespace

ServerState state_in(zab::Role role) {
    switch (role) {
        case zab::Role::kLooking: return ServerState::kLooking;
        case zab::Role::kLeading: return ServerState::kLeading;
        case zab::Role::kFollowing: return ServerState::kFollowing;
        case zab::Role::kObserving: return ServerState::kObserving;
    }
    return ServerState::kLooking;
}

Status Core::status() const {
    const auto& [pipeline, member, clients] = std::tie(impl_->pipeline_, impl_->member_, impl_->clients_);
    const auto& zab = pipeline.zab();
    const auto tree = pipeline.machine().figures();
    auto status = impl_->status_;
    status.state = state_of(pipeline, clients);
    status.partitioned = member.serving() && zab.partitioned();
    status.serving = member.serving() && !status.partitioned;
    status.lag = zab.lag().current();
    if (status.serving && !pipeline.alone()) status.leader = zab.leader();
    status.epoch = zab.hard_state().current_epoch;
    status.followers_synced = zab.synced_voters();
    status.observers_synced = zab.synced_observers();
    status.zxid_proposed = zab.zxid_proposed();
    status.zxid_applied = pipeline.zxid_applied();
    status.zxid_logged = pipeline.durable_state().zxid;
    status.digest_logged = pipeline.durable_state().digest;
    status.connections = clients.connections().all().size();
    status.connected_sessions = clients.connections().owner_count();
    status.has_room_for_writes = member.has_room_for(wire::OpCode::kSetData, 0);
    status.outstanding = clients.outstanding();
    status.write_window_bytes = member.window().size();
    status.sessions = pipeline.sessions().size();
    status.local_sessions = clients.read_only().reader_count();
    status.nodes = tree.nodes;
    status.ephemerals = tree.ephemerals;
    status.watches = clients.watches().count();
    status.approximate_bytes = tree.approximate_bytes;
    status.state_bytes = pipeline.state_bytes();
    const auto& store = pipeline.state().tree.store();
    status.free_slot_bytes = (store.slot_count() - store.size()) * znode::kNodeBytes;
    status.state_bytes_max = pipeline.proposer().state_room().bytes_max();
    status.watch_bytes = clients.watches().memory_bytes();
    status.sequence_used_percent = pipeline.state().tree.inventory().fullest_sequence().percent;
    status.digest = tree.digest;
    status.digests_compared = pipeline.machine().digests().compared();
    status.digest_mismatches = pipeline.machine().digests().mismatches();
    status.members_agreeing = zab.peer_reports().count(true);
    status.members_differing = zab.peer_reports().count(false);
    status.counters.proposals = pipeline.proposer().count();
    status.counters.proposals_received = pipeline.proposals_received();
    auto& queues = status.counters.queues = impl_->pipeline_.meter().figures();
    queues.changes_removed = queues.changes_queued - pipeline.proposer().overlay().size();
    if (member.leads()) status.syncs_pending = member.syncs_pending();
    status.latency_ms_max_recent = clients.latency_max();
    status.uptime = impl_->now_.monotonic - impl_->started_at_;
    return status;
}

bool Core::has_work() const { return impl_->has_work(); }
bool Core::is_whole() const { return impl_->pipeline_.is_whole(); }
Unfinished Core::unfinished() const { return has_work() ? Unfinished::kRequests : impl_->clients_.unfinished(); }

std::size_t Core::outstanding() const { return impl_->clients_.outstanding(); }
std::size_t Core::write_bytes() const { return impl_->clients_.write_bytes(); }
Zxid Core::zxid_applied() const { return impl_->pipeline_.zxid_applied(); }
Zxid Core::log_needed() const { return impl_->pipeline_.zab().log_needed(); }
bool Core::wants_log_segment() const { return impl_->pipeline_.proposer().wants_log_segment(); }
const zab::Members& Core::members() const { return impl_->pipeline_.zab().members(); }
Inherited Core::bequest() const { return {impl_->pipeline_.zab().recorded()}; }
bool Core::is_connected(ConnectionId connection) const {
    return impl_->clients_.connections().all().contains(connection);
}
std::string Core::why_cannot_rotate_key() const {
    if (impl_->clients_.passwords().accepts_former_key())
        return "the key was just renewed, and clients may still need the former one";
    return impl_->pipeline_.zab().why_cannot_rotate_key();
}

bool Core::can_step_down() const { return impl_->member_.serving() && impl_->pipeline_.zab().can_step_down(); }

void Core::check_invariants() const {
    impl_->pipeline_.check_invariants();
    impl_->clients_.check_invariants();
}

}  // namespace zabd::core
