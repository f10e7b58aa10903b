#include "server/runtime.hpp"

#include "base/text.hpp"
#include "net/client_server.hpp"
#include "net/dns/lookup.hpp"
#include "server/clients/client_ports.hpp"
#include "server/clients/client_shell.hpp"
#include "server/clients/security_shell.hpp"
#include "server/config/derived_options.hpp"
#include "server/config/listeners.hpp"
#include "server/config/stored_members.hpp"
#include "server/core_driver.hpp"
#include "server/core_feed.hpp"
#include "server/data/data_access.hpp"
#include "server/data/storage_shell.hpp"
#include "server/ensemble/peer_shell.hpp"
#include "server/ensemble/reconfig_shell.hpp"
#include "server/hot_restart/receiver.hpp"
#include "server/hot_restart/shell.hpp"
#include "server/maintenance/maintenance_shell.hpp"
#include "server/maintenance/repairs.hpp"
#include "server/maintenance/rollback_check.hpp"
#include "server/memory/memory_shell.hpp"
#include "server/monitor/event_log.hpp"
#include "server/monitor/formatting.hpp"
#include "server/monitor/health_shell.hpp"
#include "server/monitor/rate_limited_log.hpp"
#include "server/monitor/server_log.hpp"
#include "server/monitor/word_handler.hpp"
#include "server/queries.hpp"
#include "server/shutdown.hpp"
#include "server/system/process.hpp"
#include "server/system/reload_signals.hpp"
#include "server/system/role_query.hpp"
#include "storage/data_dir.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <random>
#include <set>
#include <utility>

namespace zabd::server {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

constexpr milliseconds kTickMax{100};  // the core gets the time at least this often
/// How long a stop waits until the requests in flight are durable and answered.
constexpr milliseconds kDrainMax{10'000};
constexpr milliseconds kMemberDrainMax{1'000};  // the same in an ensemble, where the other members continue

}  // namespace

class Runtime::Impl final : public CoreFeed {
public:
    Impl(const Config& config, std::shared_ptr<Repairs> repairs) : config_(config), repairs_(std::move(repairs)) {}

    Result<void> recover(std::optional<HotStart> hot);
    Result<void> listen(hot_restart::IncomingHandover taken);
    Result<void> run();
    [[nodiscard]] std::optional<hot_restart::OutgoingHandover> release_handover() {
        return std::exchange(outgoing_, {});
    }
    void set_process_context(ProcessContext process) {
        process_ = std::move(process);
        words_.set_admin_port(process_.admin_port);
        health_.set_restart_check(process_.check_restart);
    }
    void stop() {
        asio::post(io_, [this] { drain(); });
    }
    [[nodiscard]] std::uint16_t port() {
        return receiver_ && receiver_->port() != 0 ? receiver_->port() : clients_.server().port();
    }
    void set_observer(RuntimeObserver& observer) { observer_ = &observer; }

    [[nodiscard]] Queries& queries() { return queries_; }
    [[nodiscard]] DataAccess& data() { return data_; }
    [[nodiscard]] bool is_stopped() const { return !shutdown_.reopens() && !outgoing_; }
    Result<void> save_only_copy();

private:
    class Context final : public QueryContext {
    public:
        explicit Context(Impl& impl) : impl_(impl) {}
        [[nodiscard]] const core::Core& core() const override { return *impl_.core_; }
        [[nodiscard]] ServerStats stats() const override { return impl_.stats(); }
        [[nodiscard]] wire::HealthRecord health(Millis age_max) const override {
            auto record = core().inspect().health(!impl_.config_.requires_authentication());
            impl_.health_.complete(record, stats(), impl_.closed_ports(), age_max);
            return record;
        }
        void submit(const core::Input& input) override {
            impl_.submit(input);
            impl_.finish_batch();
        }
        void reset_statistics(bool connections_only) override {
            impl_.reset_statistics(connections_only);
            impl_.finish_batch();
        }
        void send(wire::MemberMessage message) override {
            impl_.peers_->messages().send(std::move(message), core().inspect().status().leader);
        }
        void connect(const LocalClient& client, Descriptor socket) override {
            impl_.clients_.connect(client, std::move(socket));
        }
        void look_up(const LocalClient& client, core::TreeQuery query, bool continues, LookupHandler handler) override {
            impl_.clients_.look_up(client, std::move(query), continues, std::move(handler));
        }

    private:
        Impl& impl_;
    };

    // CoreFeed. The outputs are executed when the batch ends.
    void submit(const core::Input& input) override { core_.submit(input); }
    void finish_batch() override;
    void execute_outputs() override;
    [[nodiscard]] Zxid log_needed() const override { return core_->inspect().log_needed(); }

    void schedule_deferred_work();
    void send_now();
    void update_time();
    void report_pressure();
    template <class Output>
    void execute(Output& output);
    void execute(core::LimitHit& output) { event_log_.write(output); }
    void execute(core::SendToPeer& output) { peers_->send(output.link, core_.bytes_of(output)); }
    void execute(core::SendElection& output) { peers_->send_election(output, core_.bytes_of(output)); }
    void execute(core::DistrustData& output) {
        asio::post(io_, [this, verdict = output] {
            const bool fits_twice = core_->inspect().status().state_bytes <= memory_.budget().state / 2;
            if (reopen({})) repairs_->note(verdict, fits_twice);
        });
    }
    void execute(core::AppendToLog& output);
    void execute(core::Event& output);
    void execute(core::MembersChanged& output);
    void execute(core::CheckLine& output) { reconfig_.execute(output); }
    void move_client_ports();
    void join_ensemble();

    void run_query(Queries::Query& query);
    [[nodiscard]] std::string hot_restart_objection() const;
    void listen_for_successors();
    void advance_hot_restart();
    void on_ready();
    void end_without_closing_clients();
    void start_ticking();
    void warn_of_own_name();
    [[nodiscard]] HealthShell::ClosedPorts closed_ports();
    void reset_statistics(bool connections_only);
    [[nodiscard]] ServerStats stats() const;
    [[nodiscard]] bool found_corruption() const {
        return maintenance_->found_corruption() || !storage_.checkpoint_corruption().empty();
    }
    void drain();
    bool reopen(DataAccess::Work work);
    void close_once_drained();
    void finish();

    Config config_;  // its members and client port follow a reconfig
    std::shared_ptr<Repairs> repairs_;
    asio::io_context io_{1};
    CoreDriver core_;
    int pressure_percent_ = 0;           // as the core was last told
    bool deferred_work_posted_ = false;  // a RunDeferredWork is posted
    Context context_{*this};
    QueryQueue queries_{io_, [this] { return core_->inspect().is_consistent(); },
                        [this](Queries::Query& query) { run_query(query); }};
    WordHandler words_{config_, context_, [this](bool connections_only) { reset_statistics(connections_only); }};
    RuntimeObserver* observer_ = nullptr;
    RateLimitedLog warnings_;
    std::set<std::string> name_warnings_;  // that were logged
    MemoryShell memory_{config_, core_, warnings_};
    EventLog event_log_{config_, warnings_};
    SecurityShell security_{io_, config_, *this, warnings_};
    ClientShell clients_{core_, *this, security_, event_log_, words_};
    StorageShell storage_{io_, config_, *this};
    std::optional<PeerShell> peers_;  // in an ensemble only
    ReconfigShell reconfig_{io_, config_, *this};
    ClientPorts client_ports_{config_, warnings_};
    DataAccess data_{config_, queries_, storage_, [this](DataAccess::Work work) { return reopen(std::move(work)); }};
    std::optional<MaintenanceShell> maintenance_;
    HealthShell health_{config_};
    Shutdown shutdown_;
    std::optional<storage::DataDirReservation> reservation_;  // until save_only_copy() has succeeded
    storage::Metadata metadata_;                              // when the data were closed
    asio::signal_set signals_{io_, SIGINT, SIGTERM};
    ProcessContext process_;
    ServiceManager& service_manager_ = process_.service_manager;
    ReloadSignals reloads_{io_, service_manager_, config_.hot_restart_timeout};
    std::unique_ptr<LocalListener> role_listener_;
    std::optional<hot_restart::HotRestartReceiver> receiver_;   // while the clients are still the predecessor's
    std::optional<hot_restart::SuccessorListener> successors_;  // from then on
    std::optional<hot_restart::HotRestartShell> hot_restart_;
    std::optional<hot_restart::OutgoingHandover> outgoing_;
    Result<void> outcome_;
    asio::steady_timer tick_timer_{io_};
    Recovery recovery_;
    ProposalSizes proposals_;  // since the last change of role, or srst
    steady_clock::time_point role_since_ = steady_clock::now();
};

// --- start -----------------------------------------------------------------------------------------------------------

Result<void> Runtime::Impl::listen(hot_restart::IncomingHandover taken) {
    auto options = net_options(config_);
    options.io_threads = io_threads(config_, cpu_limit());
    const auto descriptors = descriptor_budget(config_, descriptor_limit(), options.io_threads);
    if (descriptors.overcommitted)
        log_warning(
            "the limit of {} open files is too low for this configuration: connections can take the descriptors of the "
            "log. Raise ulimit -n",
            descriptor_limit());
    dns::limit_queries(std::max<std::size_t>(descriptors.lookups, 1));
    options.descriptors_max = descriptors.clients;
    options.tls = security_.client_tls();
    if (auto* keys = security_.ticket_keys()) keys->merge(taken.handover.ticket_keys);
    clients_.open(io_, options);
    hot_restart_.emplace(config_, *core_, *this, clients_.server(), storage_, memory_);
    const bool inherits = !taken.handover.listening.empty();
    if (inherits) {
        auto adopted = hot_restart::adopt_clients(std::move(taken), config_, core_, clients_.server());
        if (!adopted) return std::unexpected(adopted.error());
        receiver_ = std::move(*adopted);
    }
    if (auto opened = client_ports_.open(clients_.server(), inherits); !opened) return opened;
    return peers_ ? peers_->listen() : Result<void>();
}

void Runtime::Impl::on_ready() {
    listen_for_successors();
    const auto on_hangup = [this] {
        if (observer_) observer_->on_hangup();
    };
    reloads_.start(on_hangup, [this] {
        const auto why = hot_restart::why_unsupported(service_manager_);
        return why.empty() ? process_.on_restart() : failure(ErrorKind::kUnsupported, why);
    });
    process_.on_ready();
}

Result<void> Runtime::Impl::recover(std::optional<HotStart> hot) {
    if (auto opened = security_.open(); !opened) return opened;
    std::uint64_t records = 0;
    const auto began = steady_clock::now();
    auto loaded = began;
    HardState hard_state;
    std::optional<RollbackCheck> archive;
    if (!hot) archive.emplace(config_);
    const bool preloaded = hot && hot->preloaded;
    const auto on_record = [&](core::LogRecovered record) {
        core_.restore(record);
        ++records;
        // Pass the images to the checkpoint at once, which merges them: those of a long log would not fit into memory.
        std::erase_if(core_.outputs().items, [&](core::Output& output) {
            auto* put = std::get_if<core::PutCheckpoint>(&output);
            if (put) storage_.execute(*put);
            return put != nullptr;
        });
    };
    const auto on_state = [&](core::Recovered recovered) {
        loaded = steady_clock::now();
        auto options = core_options(config_, wall_now());
        share_memory(memory_.budget(), options);
        options.zab.repaired_at = repairs_->last_at();
        std::random_device device;
        options.zab.timeline_seed = std::uniform_int_distribution<std::uint64_t>(1)(device);
        hard_state = recovered.hard_state;
        if (archive) options.zab.archived = archive->archived_branches(hard_state, recovered.zxid);
        core_.open(options, std::move(recovered));
    };
    const auto& triggers = memory_.budget().checkpoint;
    if (auto opened = storage_.open({on_state, on_record}, triggers, std::move(hot).value_or(HotStart{})); !opened) {
        if (!preloaded && opened.error().code == ErrorKind::kCorrupt)
            repairs_->note(zab::Fault::kCorrupt, opened.error().where);
        return opened;
    }
    recovery_ = {.checkpoint = std::chrono::duration_cast<milliseconds>(loaded - began),
                 .log = std::chrono::duration_cast<milliseconds>(steady_clock::now() - loaded),
                 .records = records};
    if (archive)
        if (auto newest = archive->check_sole_voter(hard_state, core_->inspect().status().zxid_proposed); !newest)
            return newest;
    if (config_.ensemble) join_ensemble();
    maintenance_.emplace(io_, config_, data_, *repairs_);
    storage_.set_spare_memory(memory_.spare_bytes());  // the changes of a preload may need it
    storage_.start();
    const auto status = core_->inspect().status();
    log_info("recovered zxid={} nodes={} sessions={} log_records={} torn_bytes={}", hex(status.zxid_proposed),
             status.nodes, status.sessions, records, storage_.torn_bytes());
    memory_.log_limit();
    return {};
}

void Runtime::Impl::join_ensemble() {
    auto links = security_.for_peers();
    links.incoming_max = descriptor_budget(config_, descriptor_limit()).unidentified_peers;
    links.observer_port = config_.observer_master_port;
    if (config_.core.zab.reconfig_enabled) {
        config_.set_members(core_->inspect().members().committed());
        links.admits_guests = true;
    }
    security_.update_member_hosts();
    peers_.emplace(io_, *config_.ensemble, links, security_.ticket_keys(), *this, storage_, warnings_,
                   [this](wire::MemberMessage message) {
                       if (observer_) observer_->on_message(std::move(message));
                   });
}

/// A member's host name may resolve to its machine only some time after the start, as is usual in containers.
void Runtime::Impl::warn_of_own_name() {
    for (const auto& warning : loopback_name_warnings(config_))
        if (name_warnings_.insert(warning).second) log_warning("{}", warning);
    for (const auto& obstacle : {clients_.server().listen_error(), peers_ ? peers_->obstacle() : std::string()}) {
        if (obstacle.empty()) continue;
        warnings_.warn(LogTopic::kOwnName, "", [&] { return obstacle + ". This member joins once that is resolved"; });
    }
}

HealthShell::ClosedPorts Runtime::Impl::closed_ports() {
    return {.for_clients = client_ports_.lacks_port() || !clients_.server().listen_error().empty(),
            .for_members = peers_ && !peers_->obstacle().empty()};
}

void Runtime::Impl::start_ticking() {
    const auto shortest = std::min(config_.core.zab.tick / 2, config_.core.reaper.interval);
    tick_timer_.expires_after(std::clamp(shortest, milliseconds{1}, kTickMax));
    tick_timer_.async_wait([this](const error_code& error) {
        if (error) return;
        update_time();
        service_manager_.ping_watchdog();
        if (storage_.watch().alarmed() && reopen({}))
            log_error("{}. This server pauses to save its state: do not kill it. Find what changes its files",
                      storage_.watch().finding());
        storage_.set_spare_memory(memory_.spare_bytes());
        if (core_->inspect().residence() == core::Residence::kAbandoned && reopen({}))
            log_warning("the snapshot transfer was interrupted, so this member loads its own tree from disk again");
        storage_.on_tick();
        warn_of_own_name();
        move_client_ports();
        warnings_.log_counts();
        start_ticking();
    });
}

// --- the core --------------------------------------------------------------------------------------------------------

void Runtime::Impl::report_pressure() {
    const auto percent = std::max({storage_.pressure_percent(), memory_.account().pressure_percent(),
                                   observer_ ? observer_->audit_pressure_percent() : 0});
    if (std::exchange(pressure_percent_, percent) != percent) submit(core::Backpressure{percent});
}

void Runtime::Impl::finish_batch() {
    memory_.measure_if_due(clients_.server());
    if (peers_) peers_->throttle().set_limit(memory_.account().left().queue_bytes);
    report_pressure();
    execute_outputs();
    if (core_->inspect().wants_log_segment()) storage_.request_log_segment();
    const bool idle = core_->inspect().outstanding() <= 1;  // apart from a single request
    // A member of an ensemble never waits for its disk, because its peers expect messages meanwhile (hazard S-29).
    // An inline fsync re-enters this function with LogDurable, and the nested call sends the reply.
    if (const auto records = storage_.unflushed()) storage_.flush(core_->inspect().outstanding() <= records && !peers_);
    if (idle) send_now();
    if (core_.stages().measuring())
        if (const auto times = core_.stages().after_outputs(); times && observer_) observer_->on_stages(*times);
}

void Runtime::Impl::execute_outputs() {
    core_.end_inputs();
    for (auto& output : core_.outputs().items) {
        std::visit([this](auto& one) { execute(one); }, output);
    }
    if (const auto& audited = core_.outputs().audited; !audited.empty() && observer_) observer_->on_audited(audited);
    core_.clear_batch();
    if (shutdown_.drain_begun()) asio::post(io_, [this] { close_once_drained(); });
    if (receiver_ || hot_restart_->has_preload() || hot_restart_->is_sending())
        asio::post(io_, [this] { advance_hot_restart(); });
    if (core_->has_work() || memory_.has_work()) schedule_deferred_work();
}

/// Sockets, timers and the disk's reports are served before a handler that is posted now.
void Runtime::Impl::schedule_deferred_work() {
    if (std::exchange(deferred_work_posted_, true)) return;
    asio::post(io_, [this] {
        deferred_work_posted_ = false;
        submit(core::RunDeferredWork{});
        memory_.compact_slice();
        finish_batch();
    });
}

/// For times with at most one request in flight: waiting for more output to send together would gain nothing. Clients
/// come first, because sending to a peer may wake a process that takes this thread's CPU.
void Runtime::Impl::send_now() {
    clients_.server().flush();
    if (peers_) peers_->flush();
}

void Runtime::Impl::update_time() {
    finish_batch();
    submit(core::FilesChecked{found_corruption() && !storage_.watch().alarmed()});
    finish_batch();
}

void Runtime::Impl::execute(core::AppendToLog& output) {
    proposals_.add(static_cast<std::int64_t>(output.txn.size()));
    if (core_.stages().measuring()) core_.stages().on_append(output);
    if (peers_) peers_->throttle().note_record(output);
    storage_.execute(output);
}

void Runtime::Impl::execute(core::Event& output) {
    if (output.kind == core::Event::Kind::kUnserved && peers_) output.detail += peers_->obstacles();
    event_log_.write(output, core_->inspect().zxid_applied());
    if (observer_) observer_->on_event(output, wall_now());
    if (output.kind == core::Event::Kind::kUnserved)
        service_manager_.status("clients are not served: " + output.detail);
    if (output.kind == core::Event::Kind::kCompacted) memory_.on_compacted();
    if (output.kind != core::Event::Kind::kRole) return;
    service_manager_.status(output.detail);
    core_.stages().cancel();
    proposals_ = {};
    role_since_ = steady_clock::now();
}

void Runtime::Impl::execute(core::MembersChanged&) {
    if (!reconfig_.follow(core_->inspect().members(), *peers_)) return;
    security_.update_member_hosts();
    client_ports_.follow_config();
    // The plain port closes at the next tick, so that a client of it can get the reply to its reconfig.
    if (config_.has_plain_port) move_client_ports();
    if (observer_) observer_->on_members(core_->inspect().members().committed());
}

void Runtime::Impl::move_client_ports() {
    if (client_ports_.must_move() && !shutdown_.drain_begun() && !receiver_ && !hot_restart_->is_sending())
        client_ports_.move(clients_.server());
}

/// Outputs for the clients, the storage and the peers.
template <class Output>
void Runtime::Impl::execute(Output& output) {
    if constexpr (core::OneOf<Output, core::ClientOutputs>) {
        clients_.execute(output);
    } else if constexpr (core::OneOf<Output, core::StorageOutputs>) {
        storage_.execute(output);
    } else {
        static_assert(core::OneOf<Output, core::PeerOutputs>);
        peers_->execute(output);
    }
}

void Runtime::Impl::run_query(Queries::Query& query) {
    execute_outputs();  // so that the query sees the effect of everything before it
    query(context_);
}

// --- metrics ---------------------------------------------------------------------------------------------------------

void Runtime::Impl::reset_statistics(bool connections_only) {
    submit(core::ResetStatistics{connections_only});
    if (connections_only) return;
    clients_.reset_statistics();
    core_.turns().reset();
    proposals_ = {};
}

ServerStats Runtime::Impl::stats() const {
    ServerStats stats;
    stats.recovery = recovery_;
    stats.steps = core_.stages().steps();
    stats.voters = core_->inspect().members().committed().membership.voters().size();
    stats.learners = core_->inspect().learners();
    stats.proposals = proposals_;
    stats.limit_hits = event_log_.limit_hits();
    stats.memory_bytes_max = memory_.budget().limit.bytes;
    stats.memory_bytes = memory_.account().usage().held_bytes;
    stats.memory_waste_bytes = memory_.account().usage().waste_bytes;
    stats.longest_turn_cpu_us = core_.turns().longest_us();
    stats.server_log_lines_dropped = log_lines_dropped();
    stats.time_in_role = std::chrono::duration_cast<milliseconds>(steady_clock::now() - role_since_);
    clients_.add_stats(stats);
    maintenance_->add_stats(stats);
    storage_.add_stats(stats);
    security_.add_stats(stats);
    if (observer_) observer_->add_stats(stats);
    return stats;
}

// --- hot restart -----------------------------------------------------------------------------------------------------

std::string Runtime::Impl::hot_restart_objection() const {
    if (found_corruption() && votes_alone(config_)) return "its files are corrupt. Stop it, so that it rewrites them";
    return client_ports_.must_move() ? "it does not listen on the client ports of its server line" : "";
}

void Runtime::Impl::listen_for_successors() {
    const auto on_preload = [this](hot_restart::Successor successor) {
        const auto process = successor.process();
        if (hot_restart_->begin_preload(std::move(successor), hot_restart_objection()))
            reloads_.extend_deadline(process);
    };
    const auto on_handover = [this](hot_restart::Successor successor) {
        hot_restart_->begin_handover(std::move(successor), hot_restart_objection(), process_.check_reopening);
    };
    successors_.emplace(io_, config_.data_dir, service_manager_, on_preload, on_handover);
}

void Runtime::Impl::advance_hot_restart() {
    if (!shutdown_.running()) return;
    if (!receiver_) {
        if (hot_restart_->advance(hot_restart_objection())) end_without_closing_clients();
        return;
    }
    const auto confirmed = receiver_->advance(hot_restart_->serves(), [this] { on_ready(); });
    if (!confirmed) {
        outcome_ = std::unexpected(confirmed.error());
        if (peers_) outcome_.error().where += peers_->obstacles();
        return end_without_closing_clients();
    }
    if (*confirmed) receiver_.reset();
}

// --- end -------------------------------------------------------------------------------------------------------------

Result<void> Runtime::Impl::run() {
    role_listener_ = answer_role_queries(io_, config_.data_dir, process_.problems, [this] {
        const auto status = core_->inspect().status();
        return status.serving && !receiver_ ? std::string(state_name(status.state)) : std::string();
    });
    if (!receiver_) on_ready();
    service_manager_.status(!config_.ensemble      ? "standalone"
                            : votes_alone(config_) ? "leading"
                                                   : "looking for a leader");
    signals_.async_wait([this](const error_code& error, int signal) {
        if (error) return;
        log_info("stopping signal={}", signal);
        shutdown_.cancel_reopening();
        drain();
    });
    update_time();  // starts the core
    start_ticking();
    io_.run();
    finish();
    return outcome_;
}

bool Runtime::Impl::reopen(DataAccess::Work work) {
    if (!shutdown_.running() || receiver_) return false;
    shutdown_.plan_reopening(std::move(work));
    drain();
    return true;
}

void Runtime::Impl::drain() {
    if (!shutdown_.begin_drain(steady_clock::now() + (config_.ensemble ? kMemberDrainMax : kDrainMax))) return;
    hot_restart_->cancel();
    if (receiver_) return end_without_closing_clients();
    if (!shutdown_.reopens()) service_manager_.stopping();
    reloads_.kill_child();
    clients_.server().stop_accepting();
    close_once_drained();
}

void Runtime::Impl::close_once_drained() {
    if (!shutdown_.draining()) return;
    const bool in_flight =
        clients_.server().has_io_in_flight() ||
        (core_->inspect().status().serving && core_->inspect().unfinished() == core::Unfinished::kRequests);
    if (!shutdown_.end_drain(in_flight && !storage_.watch().alarmed(), steady_clock::now())) return;
    if (peers_) peers_->stop();  // the other members notice it at once, and elect a leader
    clients_.server().shut_down(
        [this] { maintenance_->finish_archive(core_->inspect().zxid_applied(), [this] { io_.stop(); }); });
}

void Runtime::Impl::finish() {
    const ServiceManager::TimeoutExtension extension(service_manager_);
    successors_.reset();
    role_listener_.reset();
    data_.stop();
    finish_batch();  // the last turn may not have ended, and a learner has applied what it has yet to append
    storage_.stop_log();
    for (; core_->has_work(); finish_batch()) submit(core::RunDeferredWork{});
    submit(core::FlushImages{});
    finish_batch();
    outgoing_ = hot_restart_->finish();
    if (const auto* keys = security_.ticket_keys(); keys && outgoing_)
        outgoing_->handover.ticket_keys = keys->encoded();
    clients_.close();
    storage_.stop_checkpoint();
    if (outgoing_ && hot_restart_->has_preload()) {
        outgoing_->free_memory = [core = core_.retire(),
                                  images = std::optional(storage_.checkpoint().take_unwritten())]() mutable {
            images.reset();
            core->abandon();
        };
    }
    queries_.close();
    if (!shutdown_.has_work()) {
        if (const auto intact = storage_.watch().check(); !intact)
            repairs_->note(zab::Fault::kRemoved, intact.error().where);
        if (found_corruption()) repairs_->note(zab::Fault::kSuspect, "the data was corrupt");
    }
    if (repairs_->pending() && repairs_->pending() != zab::Fault::kDistrusted) reservation_.emplace(config_.data_dir);
    metadata_ = storage_.metadata();
    maintenance_->stop();
    health_.stop();
    log_info("stopped zxid={}", hex(core_->inspect().status().zxid_applied));
    storage_.close();
    if (shutdown_.has_work() && !repairs_->pending()) core_.abandon();  // the work may load another tree
    shutdown_.do_work();
}

Result<void> Runtime::Impl::save_only_copy() {
    const auto done = repairs_->execute(config_, Repairs::Memory{*core_, metadata_});
    if (done) reservation_.reset();
    // The next runtime or process loads its tree without waiting for the end of this one, which may hang.
    if (done && (shutdown_.reopens() || (outgoing_ && !outgoing_->free_memory))) core_.abandon();
    // A distrusted state is not worth retrying for: the next start repeats the repair, and reports any error.
    return repairs_->pending() == zab::Fault::kDistrusted ? Result<void>() : done;
}

void Runtime::Impl::end_without_closing_clients() {
    shutdown_.close_at_once();
    if (peers_) peers_->stop();  // the other members notice it at once, and elect a leader if this was it
    io_.stop();
}

Runtime::Runtime(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Runtime::~Runtime() = default;

Result<std::unique_ptr<Runtime>> Runtime::open(const Config& config, std::shared_ptr<Repairs> repairs,
                                               std::optional<HotStart> hot) {
    if (!repairs) repairs = std::make_shared<Repairs>();
    const auto attempt = [&]() -> Result<std::unique_ptr<Runtime>> {
        auto impl = std::make_unique<Impl>(config, repairs);
        const auto recovered =
            hot ? impl->recover(HotStart{hot->committed, std::move(hot->preloaded)}) : impl->recover({});
        if (!recovered) return std::unexpected(recovered.error());
        return std::unique_ptr<Runtime>(new Runtime(std::move(impl)));
    };
    if (hot && hot->preloaded) {
        auto runtime = attempt();
        if (runtime) return runtime;
        log_warning("dropped the preload, so clients wait for a full start: {}", runtime.error().where);
    }
    for (bool first = true;; first = false) {
        if (auto repaired = repairs->execute(config, {}); !repaired) return std::unexpected(repaired.error());
        auto runtime = attempt();
        if (runtime || !first || !repairs->pending()) return runtime;
    }
}

Result<void> Runtime::listen(hot_restart::IncomingHandover taken) { return impl_->listen(std::move(taken)); }
std::optional<hot_restart::OutgoingHandover> Runtime::release_handover() { return impl_->release_handover(); }
void Runtime::set_process_context(ProcessContext process) { impl_->set_process_context(std::move(process)); }

Queries& Runtime::queries() { return impl_->queries(); }
DataAccess& Runtime::data() { return impl_->data(); }
bool Runtime::is_stopped() const { return impl_->is_stopped(); }
void Runtime::set_observer(RuntimeObserver& observer) { impl_->set_observer(observer); }
std::uint16_t Runtime::port() const { return impl_->port(); }
Result<void> Runtime::save_only_copy() { return impl_->save_only_copy(); }
Result<void> Runtime::run() { return impl_->run(); }
void Runtime::stop() { impl_->stop(); }

}  // namespace zabd::server
