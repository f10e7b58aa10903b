#include "server/shells.hpp"

#include "base/system/background_call.hpp"
#include "base/text.hpp"
#include "config/derived_options.hpp"
#include "config/listeners.hpp"
#include "config/stored_members.hpp"
#include "net/dns/lookup.hpp"
#include "server/policy/flush_plan.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/contents.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <random>

namespace zabd::server {
namespace {

/// One that was created after our start would let this server vote when it next loses its data.
void remove_initialize_files(const storage::Layout& layout) {
    start_background_call([sides = layout.sides()] {
        for (const auto& side : sides) (void)storage::real_file_system().remove(side.initialize_file());
    });
}

}  // namespace

namespace asio = boost::asio;
using std::chrono::steady_clock;

namespace {

constexpr std::size_t kReplayedAtOnce = 32;  // records whose cache misses overlap
constexpr std::size_t kLargeRecordBytes = 16 << 10;

}  // namespace

// --- start -----------------------------------------------------------------------------------------------------------

Result<void> Shells::recover(std::optional<HotStart> hot) {
    ZABD_TRY(security_.open(credentials_));
    std::uint64_t records = 0;
    const auto began = steady_clock::now();
    auto loaded = began;
    const bool is_hot = hot.has_value();
    bool awaits_archive = false;
    const bool preloaded = hot && hot->preloaded;
    std::vector<core::LogRecovered> group;
    const auto on_record = [&](core::LogRecovered record) {
        ++records;
        group.push_back(std::move(record));
        if (group.size() == kReplayedAtOnce || group.back().txn.size() > kLargeRecordBytes) replay(group);
    };
    const auto on_state = [&](core::Recovered recovered) {
        loaded = steady_clock::now();
        auto options = config::core_options(config_, wall_now());
        config::share_memory(memory_.budget(), options);
        options.zab.repaired_at = repairs_.last_at();
        std::random_device device;
        options.zab.timeline_seed = std::uniform_int_distribution<std::uint64_t>(1)(device);
        gather_evidence(recovered, options.zab);
        // A server that votes alone waits before its core starts, so that it serves once it reports to be ready.
        awaits_archive = !is_hot && votes_alone(config_, recovered.hard_state.members);
        if (awaits_archive || is_hot) options.zab.evidence.wait = Millis(0);
        core_.open(options, std::move(recovered));
    };
    const auto& triggers = memory_.budget().checkpoint;
    if (auto opened = storage_.open({on_state, on_record}, triggers, std::move(hot).value_or(HotStart{})); !opened) {
        if (!preloaded && opened.error().code == ErrorKind::kCorrupt)
            repairs_.note(zab::Fault::kCorrupt, opened.error().where);
        return opened;
    }
    replay(group);
    recovery_ = {.checkpoint = std::chrono::duration_cast<Millis>(loaded - began),
                 .log = std::chrono::duration_cast<Millis>(steady_clock::now() - loaded),
                 .records = records};
    if (awaits_archive) lookout_->await(ArchiveLookout::Until::kRead, zab::kArchiveWait);
    for (auto& read : lookout_->take()) core_.restore(std::move(read));
    if (config_.peer_lines()) open_peers();
    maintenance_.emplace(io_, config_, data_, repairs_);
    storage_.set_spare_memory(memory_.spare_bytes());  // the changes of a preload may need it
    storage_.start();
    const auto status = core_->inspect().status();
    // A member applies its log only once a leader has committed it, so the counts may be those of an earlier zxid.
    log_info("recovered zxid={} nodes={} sessions={} counted_at={} log_records={} torn_bytes={}",
             hex(status.zxid_proposed), status.nodes, status.sessions, hex(status.zxid_applied), records,
             storage_.torn_bytes());
    memory_.log_limit();
    return {};
}

void Shells::gather_evidence(const core::Recovered& recovered, zab::Options& options) {
    const auto server = starting_server(config_, recovered.hard_state, recovered.zxid);
    lookout_.emplace(config_, server);
    options.evidence = {.archived = server.ends_with({}), .archives = lookout_->archives()};
    if (recovered.hard_state.has_history) return;
    auto& files = storage::real_file_system();
    options.evidence.set_aside = storage::data_set_aside(files, config_.layout()).value_or(config_.data_dir);
    if (files.exists(config_.layout().file(storage::SideFile::kFounder)) == true) options.autocreate = true;
}

/// Empties `records`.
void Shells::replay(std::vector<core::LogRecovered>& records) {
    core_->prefetch(records);
    for (auto& record : records) core_.restore(std::move(record));
    records.clear();
    // Pass the images to the checkpoint at once, which merges them: those of a long log would not fit into memory.
    std::erase_if(core_.outputs().items, [&](core::Output& output) {
        auto* put = std::get_if<core::PutCheckpoint>(&output);
        if (put) storage_.execute(*put);
        return put != nullptr;
    });
}

void Shells::open_peers() {
    auto links = security_.for_peers();
    links.incoming_max = config::descriptor_budget(config_, descriptor_limit()).unidentified_peers;
    links.observer_port = config_.observer_master_port;
    links.standalone = !config_.ensemble;
    links.reconfigurable = config_.ensemble && config_.core.zab.reconfig_enabled;
    if (links.reconfigurable) config::follow_members(config_, core_->inspect().members().committed());
    links.election_former = config::former_election_port(config_);
    if (config_.ensemble) security_.update_member_hosts();
    peers_.emplace(io_, *config_.peer_lines(), links, security_.ticket_keys(), *this, storage_, warnings_,
                   [this](wire::MemberMessage message) {
                       if (observer_ && config_.ensemble) observer_->on_message(std::move(message));
                   });
}

void Shells::open_clients() {
    auto options = config::net_options(config_);
    options.io_threads = io_threads(config_, cpu_limit());
    const auto descriptors = config::descriptor_budget(config_, descriptor_limit(), options.io_threads);
    if (descriptors.overcommitted)
        log_warning(
            "the limit of {} open files is too low for this configuration: connections can take the descriptors of the "
            "log. Raise ulimit -n",
            descriptor_limit());
    dns::limit_queries(std::max<std::size_t>(descriptors.lookups, 1));
    options.descriptors_max = descriptors.clients;
    options.spare_descriptors = spare_descriptors_;
    options.tls = security_.client_tls();
    clients_.open(io_, options);
}

Result<void> Shells::listen(bool inherits_plain) {
    ZABD_TRY(client_ports_.open(clients_.server(), inherits_plain));
    if (peers_) ZABD_TRY(peers_->listen());
    if (config_.ensemble) peers_->follow_lists(*config_.ensemble, core_->inspect().members());
    return {};
}

// --- time ------------------------------------------------------------------------------------------------------------

/// Each batch begins with the time (CoreDriver), so this ends the open batch and runs a new one.
void Shells::update_time() {
    finish_batch();
    for (auto& read : lookout_->take()) submit(std::move(read));
    submit(core::FilesChecked{found_corruption() && !storage_.watch().alarmed()});
    if (peers_) submit(core::PlaintextPort{config::exposes_plain_port(config_)});
    finish_batch();
}

void Shells::on_tick() {
    if (storage_.watch().alarmed() && owner_.reopen({}))
        log_error("{}. This server pauses to save its state: do not kill it. Find what changes its files",
                  storage_.watch().finding());
    if (rewrite_is_due() && owner_.reopen({}))
        log_warning("this server pauses to rewrite its corrupt files from memory: do not kill it");
    storage_.set_spare_memory(memory_.spare_bytes());
    if (core_->inspect().residence() == core::Residence::kAbandoned && owner_.reopen({}))
        log_warning("the snapshot transfer was interrupted, so this member loads its own tree from disk again");
    storage_.on_tick();
    finish_batch();  // or the next inputs would get the time of this tick
    warn_of_address_problems();
    move_client_ports();
    report_quorum();
    warnings_.log_counts();
}

/// The memory of a sole voter with corrupt files has the only intact copy, which a crash would lose.
bool Shells::rewrite_is_due() {
    if (!found_corruption() || !votes_alone(config_)) return false;
    const auto status = core_->inspect().status();
    return status.serving && maintenance_->may_rewrite(status.state_bytes);
}

void Shells::report_quorum() {
    const bool now = core_->inspect().status().serving;
    if (observer_ && std::exchange(has_quorum_, now) != now) observer_->on_quorum(now);
}

/// A member's host name may resolve to its machine only some time after the start, as is usual in containers.
void Shells::warn_of_address_problems() {
    for (const auto& warning : config::loopback_name_warnings(config_))
        if (name_warnings_.insert(warning).second) log_warning("{}", warning);
    for (const auto& obstacle : {clients_.server().listen_error(), peers_ ? peers_->obstacle() : std::string()}) {
        if (obstacle.empty()) continue;
        warnings_.warn(LogTopic::kOwnName, "", [&] { return obstacle + ". This member joins once that is resolved"; });
    }
}

void Shells::move_client_ports() {
    if (client_ports_.must_move() && owner_.may_move_ports()) client_ports_.move(clients_.server());
}

// --- batches ---------------------------------------------------------------------------------------------------------

void Shells::finish_batch() {
    memory_.measure_if_due(clients_.server());
    if (peers_) peers_->throttle().set_limit(memory_.account().left().queue_bytes);
    const auto percent = std::max({storage_.pressure_percent(), memory_.account().pressure_percent(),
                                   observer_ ? observer_->audit_pressure_percent() : 0});
    if (std::exchange(pressure_percent_, percent) != percent) submit(core::Backpressure{percent});
    clients_.server().cork();
    if (peers_) peers_->cork();
    execute_outputs();
    if (core_->inspect().wants_log_segment()) storage_.request_log_segment();
    flush();
    if (core_.stages().measuring())
        if (const auto times = core_.stages().after_outputs(); times && observer_) observer_->on_stages(*times);
}

void Shells::flush() {
    const auto inspect = core_->inspect();
    const bool learns = peers_ && peers_->throttle().leader_link() != LinkId::kNone;
    const auto plan = plan_flush({.outstanding = inspect.outstanding(),
                                  .unflushed = storage_.unflushed(),
                                  .delayed = !learns && storage_.delay_flush(),
                                  .committed = zxid_applied_ != inspect.zxid_applied()});
    zxid_applied_ = inspect.zxid_applied();
    if (plan.log) storage_.flush();
    if (plan.clients_first) clients_.server().flush();
    if (plan.peers && peers_) peers_->flush();
    if (!plan.clients_first) clients_.server().flush();
}

void Shells::execute_outputs() {
    auto& outputs = core_.ready();
    credentials_->publish(core_->inspect());
    for (auto& output : outputs.items) std::visit([this](auto& one) { execute(one); }, output);
    if (!outputs.audited.empty() && observer_) observer_->on_audited(outputs.audited);
    core_.advance();
    owner_.on_outputs_executed();
    if (core_->has_work() || memory_.has_work()) schedule_deferred_work();
}

/// Sockets, timers and the disk's reports are served before a handler that is posted now.
void Shells::schedule_deferred_work() {
    if (std::exchange(deferred_work_posted_, true)) return;
    asio::post(io_, [this] {
        deferred_work_posted_ = false;
        submit(core::RunDeferredWork{});
        memory_.compact_slice();
        finish_batch();
    });
}

/// Outputs for the clients, the storage and the peers.
template <class Output>
void Shells::execute(Output& output) {
    if constexpr (core::OneOf<Output, core::ClientOutputs>) {
        clients_.execute(output);
    } else if constexpr (core::OneOf<Output, core::StorageOutputs>) {
        storage_.execute(output);
    } else {
        static_assert(core::OneOf<Output, core::PeerOutputs>);
        peers_->execute(output);
    }
}

void Shells::execute(core::AppendToLog& output) {
    proposals_.add(static_cast<std::int64_t>(output.txn.size()));
    if (core_.stages().measuring()) core_.stages().on_append(output);
    if (peers_) peers_->throttle().note_record(output);
    storage_.execute(output);
}

void Shells::execute(core::DistrustData& output) {
    asio::post(io_, [this, verdict = output] {
        const bool fits_twice = core_->inspect().status().state_bytes <= memory_.budget().state / 2;
        if (owner_.reopen({})) repairs_.note(verdict, fits_twice);
    });
}

void Shells::execute(core::Event& output) {
    if (output.kind == core::Event::Kind::kUnserved) output.detail += peer_obstacles();
    event_log_.write(output, core_->inspect().zxid_applied());
    if (observer_) observer_->on_event(output, wall_now());
    if (output.kind == core::Event::Kind::kUnserved) owner_.show_status("clients are not served: " + output.detail);
    if (output.kind == core::Event::Kind::kCompacted) memory_.on_compacted();
    if (output.kind != core::Event::Kind::kRole) return;
    if (config_.ensemble) peers_->follow_lists(*config_.ensemble, core_->inspect().members());
    report_quorum();
    if (core_->inspect().status().serving) remove_initialize_files(config_.layout());
    owner_.show_status(output.detail);
    core_.stages().cancel();
    proposals_ = {};
    role_since_ = steady_clock::now();
}

void Shells::execute(core::MembersChanged&) {
    if (!reconfig_.follow(core_->inspect().members(), *peers_)) return;
    security_.update_member_hosts();
    client_ports_.follow_config();
    // The plain port closes at the next tick, so that a client of it can get the reply to its reconfig.
    if (config_.has_plain_port) move_client_ports();
    if (observer_) observer_->on_members(core_->inspect().members().committed());
}

// --- queries ---------------------------------------------------------------------------------------------------------

HealthShell::ClosedPorts Shells::closed_ports() {
    return {.for_clients = client_ports_.lacks_port() || !clients_.server().listen_error().empty(),
            .for_members = peers_ && !peers_->obstacle().empty()};
}

void Shells::reset_statistics(bool connections_only) {
    submit(core::ResetStatistics{connections_only});
    if (connections_only) return;
    clients_.reset_statistics();
    core_.turns().reset();
    proposals_ = {};
}

ServerStats Shells::stats() const {
    ServerStats stats;
    stats.recovery = recovery_;
    stats.steps = core_.stages().steps();
    stats.voters = core_->inspect().members().in_force().membership.voters().size();
    stats.learners = core_->inspect().learners();
    stats.proposals = proposals_;
    stats.limit_hits = event_log_.limit_hits();
    stats.memory_bytes_max = memory_.budget().limit.bytes;
    stats.memory_bytes = memory_.account().usage().held_bytes;
    stats.memory_waste_bytes = memory_.account().usage().waste_bytes;
    stats.longest_turn_cpu_us = core_.turns().longest_us();
    stats.descriptors_max = descriptor_limit();
    stats.server_log_lines_dropped = log_lines_dropped();
    stats.time_in_role = std::chrono::duration_cast<Millis>(steady_clock::now() - role_since_);
    clients_.add_stats(stats);
    maintenance_->add_stats(stats);
    storage_.add_stats(stats);
    security_.add_stats(stats);
    if (peers_) peers_->add_stats(stats);
    if (observer_) observer_->add_stats(stats);
    return stats;
}

std::string Shells::hot_restart_objection() const {
    if (found_corruption() && votes_alone(config_)) return "its files are corrupt. Stop it, so that it rewrites them";
    return client_ports_.must_move() ? "it does not listen on the client ports of its server line" : "";
}

// --- end -------------------------------------------------------------------------------------------------------------

bool Shells::has_requests_in_flight() {
    const bool in_flight =
        clients_.server().has_io_in_flight() ||
        (core_->inspect().status().serving && core_->inspect().unfinished() == core::Unfinished::kRequests);
    return in_flight && !storage_.watch().alarmed();
}

void Shells::disconnect_clients(std::function<void()> done) {
    clients_.server().shut_down(
        [this, done = std::move(done)] { maintenance_->finish_archive(core_->inspect().zxid_applied(), done); });
}

void Shells::finish_log() {
    data_.stop();
    finish_batch();  // the last turn may not have ended, and a learner has applied what it has yet to append
    storage_.stop_log();
    while (core_->has_work()) {
        submit(core::RunDeferredWork{});
        finish_batch();
    }
    submit(core::FlushImages{});
    finish_batch();
}

void Shells::finish_checkpoint() {
    clients_.close();
    storage_.stop_checkpoint();
}

void Shells::close() {
    lookout_.reset();
    maintenance_->stop();
    health_.stop();
    log_info("stopped zxid={}", hex(core_->inspect().status().zxid_applied));
    storage_.close();
}

}  // namespace zabd::server
