#include "server/runtime.hpp"

#include "base/text.hpp"
#include "dns/lookup.hpp"
#include "net/connection.hpp"
#include "server/client_ports.hpp"
#include "server/client_shell.hpp"
#include "server/config/derived_options.hpp"
#include "server/config/host_names.hpp"
#include "server/config/stored_members.hpp"
#include "server/core_driver.hpp"
#include "server/core_feed.hpp"
#include "server/data_access.hpp"
#include "server/members_shell.hpp"
#include "server/memory_shell.hpp"
#include "server/monitor/event_log.hpp"
#include "server/monitor/health_shell.hpp"
#include "server/monitor/monitor.hpp"
#include "server/monitor/recurring_log.hpp"
#include "server/monitor/server_log.hpp"
#include "server/monitor/word_answers.hpp"
#include "server/peer_shell.hpp"
#include "server/process.hpp"
#include "server/query_queue.hpp"
#include "server/reload_signals.hpp"
#include "server/role_query.hpp"
#include "server/security_shell.hpp"
#include "server/shutdown.hpp"
#include "server/storage_shell.hpp"
#include "server/takeover/shell.hpp"
#include "server/upkeep/archive_ends.hpp"
#include "server/upkeep/repairs.hpp"
#include "server/upkeep/upkeep_shell.hpp"
#include "storage/reservation.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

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
    Result<void> listen(takeover::Inheritance taken);
    Result<void> run();
    [[nodiscard]] std::optional<takeover::Succession> succession() { return std::exchange(succession_, {}); }
    void set_surroundings(Surroundings surroundings) {
        surroundings_ = std::move(surroundings);
        words_.set_admin_port(surroundings_.admin_port);
        health_.set_restart_check(surroundings_.check_restart);
    }
    void stop() {
        asio::post(io_, [this] { drain(); });
    }
    [[nodiscard]] std::uint16_t port() const { return take_over_->client_port(); }
    void set_observer(RuntimeObserver& observer) { observer_ = &observer; }

    [[nodiscard]] Queries& queries() { return queries_; }
    [[nodiscard]] DataAccess& data() { return data_; }
    [[nodiscard]] bool is_stopped() const { return !shutdown_.reopens() && !succession_; }
    Result<void> save_only_copy();

private:
    class Context final : public QueryContext {
    public:
        explicit Context(Impl& impl) : impl_(impl) {}
        [[nodiscard]] const core::Core& core() const override { return *impl_.core_; }
        [[nodiscard]] ServerFigures figures() const override { return impl_.figures(); }
        [[nodiscard]] wire::HealthRecord health(Millis age_max) const override {
            auto record = core().health(!impl_.config_.requires_authentication());
            impl_.health_.complete(record, figures(), age_max);
            impl_.warn_of_ports(record);
            return record;
        }
        void give(const core::Input& input) override {
            impl_.give(input);
            impl_.settle();
        }
        void reset_statistics(bool connections_only) override {
            impl_.reset_statistics(connections_only);
            impl_.settle();
        }
        void send(wire::MemberMessage message) override {
            impl_.peers_->messages().send(std::move(message), core().status().leader);
        }
        void connect(const LocalClient& client, net::Descriptor socket) override {
            impl_.clients_.connect(client, std::move(socket));
        }
        void look_up(const LocalClient& client, core::TreeQuery query, bool continues, LookupHandler handler) override {
            impl_.clients_.look_up(client, std::move(query), continues, std::move(handler));
        }

    private:
        Impl& impl_;
    };

    // CoreFeed. The outputs are carried out when the batch ends.
    void give(const core::Input& input) override { core_.give(input); }
    void settle() override;
    [[nodiscard]] Zxid log_needed() const override { return core_->log_needed(); }

    void carry_out_batch();
    void go_on_soon();
    void send_now();
    void update_time();
    void report_pressure();
    template <class Output>
    void carry_out(Output& output);
    void carry_out(core::LimitHit& output) { event_log_.write(output); }
    void carry_out(core::SendToPeer& output) { peers_->send(output.link, core_.bytes_of(output)); }
    void carry_out(core::SendElection& output) { peers_->send_election(output, core_.bytes_of(output)); }
    void carry_out(core::DistrustData& output) {
        asio::post(io_, [this, verdict = output] {
            const bool fits_twice = core_->status().state_bytes <= memory_.budget().state / 2;
            if (reopen({})) repairs_->note(verdict, fits_twice);
        });
    }
    void carry_out(core::AppendToLog& output);
    void carry_out(core::Event& output);
    void carry_out(core::MembersChanged& output);
    void carry_out(core::CheckLine& output) { members_.carry_out(output); }
    void move_client_ports();
    void join_ensemble();

    void run_query(Queries::Query& query);
    [[nodiscard]] takeover::TakeoverShell::Parts take_over_parts();
    void on_ready();
    void end_without_closing_clients();
    void start_ticking();
    void warn_of_own_name();
    void warn_of_ports(wire::HealthRecord& record);
    void reset_statistics(bool connections_only);
    [[nodiscard]] ServerFigures figures() const;
    [[nodiscard]] bool found_damage() const { return upkeep_->found_damage() || !storage_.checkpoint_damage().empty(); }
    void drain();
    bool reopen(DataAccess::Work work);
    void close_once_drained();
    void finish();

    Config config_;  // its members and client port follow a reconfig
    std::shared_ptr<Repairs> repairs_;
    asio::io_context io_{1};
    CoreDriver core_;
    int pressure_percent_ = 0;  // as the core was last told
    bool goes_on_ = false;      // a GoOn is posted
    Context context_{*this};
    QueryQueue queries_{io_, [this] { return core_->is_whole(); }, [this](Queries::Query& query) { run_query(query); }};
    WordAnswers words_{config_, context_, [this](bool connections_only) { reset_statistics(connections_only); }};
    RuntimeObserver* observer_ = nullptr;
    RecurringLog recurring_;
    std::set<std::string> name_warnings_;  // that were logged
    MemoryShell memory_{config_, core_, recurring_};
    EventLog event_log_{recurring_, config_.ensemble.has_value()};
    SecurityShell security_{io_, config_, *this, recurring_};
    ClientShell clients_{{io_, config_, core_, *this, security_, event_log_, words_, [this] { carry_out_batch(); }}};
    StorageShell storage_{io_, config_, *this};
    std::optional<PeerShell> peers_;  // in an ensemble only
    MembersShell members_{io_, config_, *this};
    ClientPorts client_ports_{config_, recurring_};
    DataAccess data_{config_, queries_, storage_, [this](DataAccess::Work work) { return reopen(std::move(work)); }};
    std::optional<UpkeepShell> upkeep_;
    HealthShell health_{config_};
    Shutdown shutdown_;
    std::optional<storage::Reservation> reservation_;  // until save_only_copy() has succeeded
    storage::Metadata metadata_;                       // when the data were closed
    asio::signal_set signals_{io_, SIGINT, SIGTERM};
    Surroundings surroundings_;
    ServiceManager& service_manager_ = surroundings_.service_manager;
    ReloadSignals reloads_{io_, service_manager_, config_.take_over_timeout};
    std::unique_ptr<LocalDoor> role_door_;
    std::optional<takeover::TakeoverShell> take_over_;
    std::optional<takeover::Succession> succession_;
    Result<void> outcome_;
    asio::steady_timer tick_timer_{io_};
    Recovery recovery_;
    ProposalSizes proposals_;  // since the last change of role, or srst
    steady_clock::time_point role_since_ = steady_clock::now();
};

// --- start -----------------------------------------------------------------------------------------------------------

Result<void> Runtime::Impl::listen(takeover::Inheritance taken) {
    const auto descriptors = descriptor_budget(config_, descriptor_limit());
    if (descriptors.overcommitted)
        spdlog::warn(
            "the limit of {} open files is too low for this configuration: connections can take the descriptors of the "
            "log. Raise ulimit -n",
            descriptor_limit());
    dns::limit_queries(std::max<std::size_t>(descriptors.lookups, 1));
    auto options = net_options(config_);
    options.io_threads = io_threads(config_, processor_limit());
    options.descriptors_max = descriptors.clients;
    options.tls = security_.client_tls();
    if (auto* keys = security_.ticket_keys()) keys->merge(taken.handover.ticket_keys);
    clients_.open(options);
    take_over_.emplace(take_over_parts());
    const auto step = [this](const core::Input& input) { core_.restore(input); };
    const bool inherits = !taken.handover.listening.empty();
    if (inherits)
        if (auto inherited = take_over_->inherit(std::move(taken), step); !inherited) return inherited;
    if (auto opened = client_ports_.open(clients_.server(), inherits); !opened) return opened;
    return peers_ ? peers_->listen() : Result<void>();
}

takeover::TakeoverShell::Parts Runtime::Impl::take_over_parts() {
    const auto objection = [this]() -> std::string {
        if (found_damage() && votes_alone(config_))
            return "its files are damaged. Stop it, so that it writes them anew";
        return client_ports_.must_move() ? "it does not listen where its line says" : "";
    };
    const auto on_end = [this](Result<void> outcome) {
        if (!outcome && peers_) outcome.error().where += peers_->obstacles();
        outcome_ = std::move(outcome);
        end_without_closing_clients();
    };
    return {io_,
            config_,
            *core_,
            *this,
            clients_.server(),
            storage_,
            memory_,
            reloads_,
            service_manager_,
            objection,
            [this] { return surroundings_.check_reopening(); },
            [this] { on_ready(); },
            on_end};
}

void Runtime::Impl::on_ready() {
    const auto on_hangup = [this] {
        if (observer_) observer_->on_hangup();
    };
    reloads_.start(on_hangup, [this] {
        const auto why = take_over_->why_irreplaceable();
        return why.empty() ? surroundings_.on_restart() : failure(ErrorKind::kUnsupported, why);
    });
    surroundings_.on_ready();
}

Result<void> Runtime::Impl::recover(std::optional<HotStart> hot) {
    if (auto opened = security_.open(); !opened) return opened;
    std::uint64_t records = 0;
    const auto began = steady_clock::now();
    auto loaded = began;
    HardState hard_state;
    std::optional<ArchiveEnds> archive;
    if (!hot) archive.emplace(config_);
    const bool preloaded = hot && hot->preloaded;
    const auto on_record = [&](core::LogRecovered record) {
        core_.restore(record);
        ++records;
        // Pass the images to the checkpoint at once, which merges them: those of a long log would not fit into memory.
        std::erase_if(core_.outputs().items, [&](core::Output& output) {
            auto* put = std::get_if<core::PutCheckpoint>(&output);
            if (put) storage_.carry_out(*put);
            return put != nullptr;
        });
    };
    const auto on_state = [&](core::Recovered recovered) {
        loaded = steady_clock::now();
        auto options = core_options(config_, wall_now());
        share_memory(memory_.budget(), options);
        options.repairs = config_.backup.repairs;
        options.repaired_at = repairs_->last_at();
        std::random_device device;
        options.timeline_seed = std::uniform_int_distribution<std::uint64_t>(1)(device);
        hard_state = recovered.hard_state;
        if (archive) options.archived = archive->of(hard_state, recovered.zxid);
        core_.open(options, std::move(recovered));
    };
    const auto& triggers = memory_.budget().checkpoint;
    if (auto opened = storage_.open({on_state, on_record}, triggers, std::move(hot).value_or(HotStart{})); !opened) {
        if (!preloaded && opened.error().code == ErrorKind::kDamaged)
            repairs_->note(zab::Fault::kCorrupt, opened.error().where);
        return opened;
    }
    recovery_ = {.checkpoint = std::chrono::duration_cast<milliseconds>(loaded - began),
                 .log = std::chrono::duration_cast<milliseconds>(steady_clock::now() - loaded),
                 .records = records};
    if (archive)
        if (auto newest = archive->check_sole_voter(hard_state, core_->status().zxid_proposed); !newest) return newest;
    if (config_.ensemble) join_ensemble();
    upkeep_.emplace(io_, config_, data_, *repairs_);
    storage_.set_spare_memory(memory_.spare_bytes());  // the changes of a preload may need it
    storage_.start();
    const auto status = core_->status();
    spdlog::info("recovered zxid={} nodes={} sessions={} log_records={} torn_bytes={}", hex(status.zxid_proposed),
                 status.nodes, status.sessions, records, storage_.torn_bytes());
    memory_.log_limit();
    return {};
}

void Runtime::Impl::join_ensemble() {
    auto links = security_.for_peers();
    links.incoming_max = descriptor_budget(config_, descriptor_limit()).strangers;
    links.observer_port = config_.observer_master_port;
    if (config_.reconfig_enabled) {
        config_.set_members(core_->members().committed());
        links.admits_guests = true;
    }
    security_.follow_own_line();
    peers_.emplace(io_, *config_.ensemble, links, security_.ticket_keys(), *this, storage_, recurring_,
                   [this](wire::MemberMessage message) {
                       if (observer_) observer_->on_message(std::move(message));
                   });
}

/// A member's name may begin to lead to its machine after the member has started, as that of a container does.
void Runtime::Impl::warn_of_own_name() {
    for (const auto& warning : loopback_name_warnings(config_))
        if (name_warnings_.insert(warning).second) spdlog::warn("{}", warning);
    for (const auto& obstacle : {clients_.server().obstacle(), peers_ ? peers_->obstacle() : std::string()}) {
        if (obstacle.empty()) continue;
        recurring_.warn(Recurring::kOwnName, "",
                        [&] { return obstacle + ". This member joins when that has changed"; });
    }
}

void Runtime::Impl::warn_of_ports(wire::HealthRecord& record) {
    const auto warn = [&](const std::string& port) {
        record.warnings.push_back(
            {wire::WarningKind::kPort,
             port + " is not listening. See this server's log: free the port, or correct the line"});
    };
    if (client_ports_.lacks_port() || !clients_.server().obstacle().empty()) warn("a client port");
    if (peers_ && !peers_->obstacle().empty()) warn("its quorum or election port");
}

void Runtime::Impl::start_ticking() {
    const auto shortest = std::min(config_.tick / 2, config_.container_check_interval);
    tick_timer_.expires_after(std::clamp(shortest, milliseconds{1}, kTickMax));
    tick_timer_.async_wait([this](const error_code& error) {
        if (error) return;
        update_time();
        service_manager_.alive();
        if (storage_.watch().alarmed() && reopen({}))
            spdlog::error("{}. This server pauses to save its state: do not kill it. Find what changes its files",
                          storage_.watch().finding());
        storage_.set_spare_memory(memory_.spare_bytes());
        if (core_->residence() == core::Residence::kAbandoned && reopen({}))
            spdlog::warn("the snapshot broke off, so this member loads its own tree from disk again");
        storage_.on_tick();
        warn_of_own_name();
        move_client_ports();
        recurring_.log_counts();
        start_ticking();
    });
}

// --- the core --------------------------------------------------------------------------------------------------------

void Runtime::Impl::report_pressure() {
    const auto percent = std::max({storage_.pressure_percent(), memory_.account().pressure_percent(),
                                   observer_ ? observer_->audit_pressure_percent() : 0});
    if (std::exchange(pressure_percent_, percent) != percent) give(core::Backpressure{percent});
}

void Runtime::Impl::settle() {
    memory_.measure_if_due(clients_.server());
    if (peers_) peers_->limit_backlog(memory_.account().left().queue_bytes);
    report_pressure();
    carry_out_batch();
    if (core_->wants_log_segment()) storage_.request_log_segment();
    const bool idle = core_->outstanding() <= 1;  // apart from a single request
    // A member of an ensemble never waits for its disk, because its peers expect messages meanwhile (hazard S-29).
    if (const auto records = storage_.unflushed()) storage_.flush(core_->outstanding() <= records && !peers_);
    if (idle) send_now();
    if (core_.stages().measuring())
        if (const auto times = core_.stages().after_outputs(); times && observer_) observer_->on_stages(*times);
}

void Runtime::Impl::carry_out_batch() {
    core_.end_inputs();
    for (auto& output : core_.outputs().items) {
        std::visit([this](auto& one) { carry_out(one); }, output);
    }
    if (const auto& audited = core_.outputs().audited; !audited.empty() && observer_) observer_->on_audited(audited);
    core_.end_batch();
    if (shutdown_.drain_begun()) asio::post(io_, [this] { close_once_drained(); });
    take_over_->on_batch_end();
    if (core_->has_work() || memory_.has_work()) go_on_soon();
}

/// Sockets, timers and the disk's reports are served before a handler that is posted now.
void Runtime::Impl::go_on_soon() {
    if (std::exchange(goes_on_, true)) return;
    asio::post(io_, [this] {
        goes_on_ = false;
        give(core::GoOn{});
        memory_.go_on();
        settle();
    });
}

/// For times with at most one request in flight: waiting for more output to send together would gain nothing. Clients
/// come first, because sending to a peer may wake a process that takes this thread's processor.
void Runtime::Impl::send_now() {
    clients_.server().flush();
    if (peers_) peers_->flush();
}

void Runtime::Impl::update_time() {
    settle();
    give(core::FilesChecked{found_damage() && !storage_.watch().alarmed()});
    settle();
}

void Runtime::Impl::carry_out(core::AppendToLog& output) {
    proposals_.add(static_cast<std::int64_t>(output.txn.size()));
    if (core_.stages().measuring()) core_.stages().on_append(output);
    if (peers_) peers_->note_record(output);
    storage_.carry_out(output);
}

void Runtime::Impl::carry_out(core::Event& output) {
    if (output.kind == core::Event::Kind::kUnserved && peers_) output.detail += peers_->obstacles();
    event_log_.write(output, core_->zxid_applied());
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

void Runtime::Impl::carry_out(core::MembersChanged&) {
    if (!members_.follow(core_->members(), *peers_)) return;
    security_.follow_own_line();
    client_ports_.follow_config();
    // The plain port closes at the next tick, so that a client of it can get the reply to its reconfig.
    if (config_.has_plain_port) move_client_ports();
    if (observer_) observer_->on_members(core_->members().committed());
}

void Runtime::Impl::move_client_ports() {
    if (client_ports_.must_move() && !shutdown_.drain_begun() && !take_over_->arrives() && !take_over_->departs())
        client_ports_.move(clients_.server());
}

/// Outputs for the clients, the storage and the peers.
template <class Output>
void Runtime::Impl::carry_out(Output& output) {
    if constexpr (requires { clients_.carry_out(output); }) {
        clients_.carry_out(output);
    } else if constexpr (requires { storage_.carry_out(output); }) {
        storage_.carry_out(output);
    } else {
        peers_->carry_out(output);
    }
}

void Runtime::Impl::run_query(Queries::Query& query) {
    carry_out_batch();  // so that the query sees the effect of everything before it
    query(context_);
}

// --- figures ---------------------------------------------------------------------------------------------------------

void Runtime::Impl::reset_statistics(bool connections_only) {
    give(core::ResetStatistics{connections_only});
    if (connections_only) return;
    clients_.reset_statistics();
    core_.turns().reset();
    proposals_ = {};
}

ServerFigures Runtime::Impl::figures() const {
    ServerFigures figures;
    figures.recovery = recovery_;
    figures.steps = core_.stages().steps();
    figures.voters = core_->members().committed().membership.voters().size();
    figures.learners = core_->inspect().learners();
    figures.proposals = proposals_;
    figures.limit_hits = event_log_.limit_hits();
    figures.memory_bytes_max = memory_.budget().limit.bytes;
    figures.memory_bytes = memory_.account().usage().held_bytes;
    figures.memory_waste_bytes = memory_.account().usage().waste_bytes;
    figures.longest_turn_cpu_us = core_.turns().longest_us();
    figures.server_log_lines_dropped = log_lines_dropped();
    figures.time_in_role = std::chrono::duration_cast<milliseconds>(steady_clock::now() - role_since_);
    clients_.add_figures(figures);
    upkeep_->add_figures(figures);
    storage_.add_figures(figures);
    security_.add_figures(figures);
    if (observer_) observer_->add_figures(figures);
    return figures;
}

// --- end -------------------------------------------------------------------------------------------------------------

Result<void> Runtime::Impl::run() {
    role_door_ = answer_role_queries(io_, config_.data_dir, surroundings_.flaws, [this] {
        const auto status = core_->status();
        return status.serving && !take_over_->arrives() ? std::string(state_name(status.state)) : std::string();
    });
    take_over_->start();
    service_manager_.status(!config_.ensemble      ? "standalone"
                            : votes_alone(config_) ? "leading"
                                                   : "looking for a leader");
    signals_.async_wait([this](const error_code& error, int signal) {
        if (error) return;
        spdlog::info("stopping signal={}", signal);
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
    if (!shutdown_.running() || take_over_->arrives()) return false;
    shutdown_.plan_reopening(std::move(work));
    drain();
    return true;
}

void Runtime::Impl::drain() {
    if (!shutdown_.begin_drain(steady_clock::now() + (config_.ensemble ? kMemberDrainMax : kDrainMax))) return;
    take_over_->cancel();
    if (take_over_->arrives()) return end_without_closing_clients();
    if (!shutdown_.reopens()) service_manager_.stopping();
    reloads_.kill_child();
    clients_.server().stop_accepting();
    close_once_drained();
}

void Runtime::Impl::close_once_drained() {
    if (!shutdown_.draining()) return;
    const bool in_flight = clients_.server().has_io_in_flight() ||
                           (core_->status().serving && core_->unfinished() == core::Unfinished::kRequests);
    if (!shutdown_.end_drain(in_flight && !storage_.watch().alarmed(), steady_clock::now())) return;
    if (peers_) peers_->stop();  // the other members notice it at once, and elect a leader
    clients_.server().shut_down([this] { upkeep_->finish_archive(core_->zxid_applied(), [this] { io_.stop(); }); });
}

void Runtime::Impl::finish() {
    const ServiceManager::Patience patience(service_manager_);
    take_over_->close_door();
    role_door_.reset();
    data_.stop();
    settle();  // the last turn may not have ended, and a learner has applied what it has yet to append
    storage_.stop_log();
    for (; core_->has_work(); settle()) give(core::GoOn{});
    give(core::FlushImages{});
    settle();
    succession_ = take_over_->finish();
    if (const auto* keys = security_.ticket_keys(); keys && succession_)
        succession_->handover.ticket_keys = keys->encoded();
    clients_.close();
    storage_.stop_checkpoint();
    if (succession_ && take_over_->has_preload()) {
        succession_->free_memory = [core = core_.retire(),
                                    images = std::optional(storage_.checkpoint().take_unwritten())]() mutable {
            images.reset();
            core->abandon();
        };
    }
    queries_.close();
    if (!shutdown_.has_work()) {
        if (const auto intact = storage_.watch().check(); !intact)
            repairs_->note(zab::Fault::kRemoved, intact.error().where);
        if (found_damage()) repairs_->note(zab::Fault::kSuspect, "the data were damaged");
    }
    if (repairs_->pending() && repairs_->pending() != zab::Fault::kDistrusted) reservation_.emplace(config_.data_dir);
    metadata_ = storage_.metadata();
    upkeep_->stop();
    health_.stop();
    spdlog::info("stopped zxid={}", hex(core_->status().zxid_applied));
    storage_.close();
    if (shutdown_.has_work() && !repairs_->pending()) core_.abandon();  // the work may load another tree
    shutdown_.do_work();
}

Result<void> Runtime::Impl::save_only_copy() {
    const auto done = repairs_->carry_out(config_, Repairs::Memory{*core_, metadata_});
    if (done) reservation_.reset();
    // The next runtime or process loads its tree without waiting for the end of this one, which may hang.
    if (done && (shutdown_.reopens() || (succession_ && !succession_->free_memory))) core_.abandon();
    // Memory that is distrusted is worth no wait: the next start tries again, and reports why not.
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
        spdlog::warn("dropped the preload, so clients wait for a full start: {}", runtime.error().where);
    }
    for (bool first = true;; first = false) {
        if (auto repaired = repairs->carry_out(config, {}); !repaired) return std::unexpected(repaired.error());
        auto runtime = attempt();
        if (runtime || !first || !repairs->pending()) return runtime;
    }
}

Result<void> Runtime::listen(takeover::Inheritance taken) { return impl_->listen(std::move(taken)); }
std::optional<takeover::Succession> Runtime::succession() { return impl_->succession(); }
void Runtime::set_surroundings(Surroundings surroundings) { impl_->set_surroundings(std::move(surroundings)); }

Queries& Runtime::queries() { return impl_->queries(); }
DataAccess& Runtime::data() { return impl_->data(); }
bool Runtime::is_stopped() const { return impl_->is_stopped(); }
void Runtime::set_observer(RuntimeObserver& observer) { impl_->set_observer(observer); }
std::uint16_t Runtime::port() const { return impl_->port(); }
Result<void> Runtime::save_only_copy() { return impl_->save_only_copy(); }
Result<void> Runtime::run() { return impl_->run(); }
void Runtime::stop() { impl_->stop(); }

}  // namespace zabd::server
