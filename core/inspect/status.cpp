// The queries about the server as a whole, its peers and its storage.
#include "base/assert.hpp"
#include "core/core_impl.hpp"
#include "core/inspect/inspect.hpp"

namespace zabd::core {
namespace {

ServerState state_of(const Pipeline& pipeline, const Clients& clients) {
    if (pipeline.standalone()) return ServerState::kStandalone;
    if (clients.read_only().active()) return ServerState::kReadOnly;
    return state_in(pipeline.zab().role());
}

}  // namespace

Status Inspector::status() const {
    const auto& [pipeline, role, router, clients] =
        std::tie(core_.pipeline_, core_.role_, core_.router_, core_.clients_);
    const auto& zab = pipeline.zab();
    const auto tree = pipeline.machine().stats();
    auto status = core_.status_;
    status.state = state_of(pipeline, clients);
    status.partitioned = role.serving() && zab.partitioned();
    status.serving = role.serving() && !status.partitioned;
    status.lag = zab.lag().current();
    if (status.serving && !pipeline.standalone()) status.leader = zab.leader();
    status.epoch = zab.hard_state().current_epoch;
    status.followers_synced = zab.synced_voters();
    status.observers_synced = zab.synced_observers();
    status.zxid_proposed = zab.zxid_proposed();
    status.zxid_applied = pipeline.machine().zxid_applied();
    status.zxid_logged = pipeline.durable_state().zxid;
    status.digest_logged = pipeline.durable_state().digest;
    status.connections = clients.connections().all().size() - clients.lookups();
    status.connected_sessions = clients.connections().owner_count();
    status.has_space_for_writes = router.has_log_space_for(wire::OpCode::kSetData, 0);
    status.outstanding = clients.outstanding();
    status.write_window_bytes = router.window().size();
    status.sessions = core_.sessions_.table().size();
    status.sessions_expired = core_.sessions_.expired_count();
    status.local_sessions = clients.read_only().reader_count();
    status.nodes = tree.nodes;
    status.ephemerals = tree.ephemerals;
    status.watches = clients.watch_table().count();
    status.approximate_bytes = tree.approximate_bytes;
    status.state_bytes = pipeline.machine().memory_bytes();
    const auto& store = pipeline.machine().state().tree.store();
    status.free_slot_bytes = (store.slot_count() - store.size()) * znode::kNodeBytes;
    status.state_bytes_max = core_.memory_budget_.bytes_max();
    status.watch_bytes = clients.watch_table().memory_bytes();
    status.sequence_used_percent = pipeline.machine().state().tree.inventory().fullest_sequence().percent;
    status.digest = tree.digest;
    status.digests_compared = pipeline.machine().digests().compared();
    status.digest_mismatches = pipeline.machine().digests().mismatches();
    status.members_agreeing = zab.peer_reports().count(true);
    status.members_differing = zab.peer_reports().count(false);
    status.counters.proposals = pipeline.proposer().count();
    status.counters.proposals_received = core_.meter_.proposals_received();
    auto& queues = status.counters.queues = core_.meter_.stats();
    queues.changes_removed = queues.changes_queued - pipeline.proposer().overlay().size();
    if (role.leads()) status.syncs_pending = router.leader().syncs_pending();
    status.latency_ms_max_recent = clients.replies().latency_max();
    status.uptime = core_.now_.monotonic - core_.started_at_;
    return status;
}

bool Inspector::is_consistent() const { return core_.pipeline_.machine().is_consistent(); }
Unfinished Inspector::unfinished() const {
    return core_.has_work() ? Unfinished::kRequests : core_.clients_.unfinished();
}

std::size_t Inspector::outstanding() const { return core_.clients_.outstanding(); }
std::size_t Inspector::write_bytes() const { return core_.clients_.write_bytes(); }
Zxid Inspector::zxid_applied() const { return core_.pipeline_.machine().zxid_applied(); }
bool Inspector::has_zookeeper_member() const { return core_.pipeline_.zab().hard_state().mixed(); }
bool Inspector::backlogged() const { return core_.clients_.backlogged(); }
Zxid Inspector::log_needed() const { return core_.pipeline_.zab().log_needed(); }
bool Inspector::wants_log_segment() const { return core_.pipeline_.proposer().wants_log_segment(); }
const zab::QuorumPeer& Inspector::zab() const { return core_.pipeline_.zab(); }
const zab::ConfigurationTracker& Inspector::members() const { return core_.pipeline_.zab().members(); }
Inherited Inspector::hot_restart_state() const { return {core_.pipeline_.zab().recorded()}; }
bool Inspector::is_connected(ConnectionId connection) const {
    return core_.clients_.connections().all().contains(connection);
}
std::string Inspector::why_cannot_rotate_key() const {
    if (core_.clients_.handshakes().passwords().accepts_former_key())
        return "the key was just rotated, and clients may still need the former one";
    return core_.pipeline_.zab().why_cannot_rotate_key();
}

bool Inspector::can_step_down() const { return core_.role_.serving() && core_.pipeline_.zab().can_step_down(); }

Residence Inspector::residence() const { return core_.pipeline_.residence(); }

void Inspector::for_each_images(const ImagesVisitor& visit) const {
    ZABD_ASSERT(residence() == Residence::kInMemory);
    visit_full_state(core_.pipeline_.machine().state(), core_.sessions_.table(), zxid_applied(), visit);
}

std::optional<std::vector<LogRecord>> Inspector::unapplied_records() const {
    const auto& pipeline = core_.pipeline_;
    if (pipeline.machine().awaits_replacement() || !is_consistent() || residence() != Residence::kInMemory)
        return std::nullopt;
    std::vector<LogRecord> records;
    for (auto at = zxid_applied(); at != pipeline.zab().zxid_proposed(); at = records.back().zxid) {
        const auto* record = pipeline.zab().history().next(at);
        if (record == nullptr) return std::nullopt;
        records.push_back(*record);
    }
    return records;
}

}  // namespace zabd::core
