#include "server/runtime.hpp"

#include "config/listeners.hpp"
#include "config/stored_members.hpp"
#include "server/hot_restart/receiver.hpp"
#include "server/hot_restart/shell.hpp"
#include "server/monitor/formatting.hpp"
#include "server/shells.hpp"
#include "server/shutdown.hpp"
#include "server/system/reload_signals.hpp"
#include "server/system/role_query.hpp"
#include "server/system/server_log.hpp"
#include "storage/data_dir.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <csignal>
#include <optional>
#include <utility>

namespace zabd::server {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

constexpr Millis kTickMax{100};  // the core gets the time at least this often
/// How long a stop waits until the requests in flight are durable and answered.
constexpr Millis kDrainMax{10'000};
constexpr Millis kMemberDrainMax{1'000};  // the same in an ensemble, where the other members continue

}  // namespace

/// Decides who owns the clients and the data: the predecessor while there is a receiver_, then this runtime, and at the
/// end a successor (outgoing_), the next runtime, or nobody. Shells does the serving.
class Runtime::Impl final : public Runtime, private Shells::Owner {
public:
    Impl(const config::Config& config, std::shared_ptr<Repairs> repairs)
        : config_(config), repairs_(std::move(repairs)) {}

    Result<void> listen(hot_restart::IncomingHandover taken) override;
    [[nodiscard]] std::uint16_t port() override {
        return receiver_ && receiver_->port() != 0 ? receiver_->port() : shells_.client_server().port();
    }
    [[nodiscard]] Queries& queries() override { return shells_.queries(); }
    [[nodiscard]] DataAccess& data() override { return shells_.data(); }
    [[nodiscard]] std::shared_ptr<net::SpareDescriptors> spare_descriptors() override {
        return shells_.spare_descriptors();
    }
    [[nodiscard]] std::shared_ptr<CredentialBoard> credentials() override { return shells_.credentials(); }
    void begin_with(const znode::FileTokens& tokens) override {
        shells_.driver().restore(core::FileTokensRead{&tokens});
        shells_.credentials()->publish(shells_.driver()->inspect());  // HTTP is served before the first batch
    }
    void set_observer(RuntimeObserver& observer) override { shells_.set_observer(observer); }
    void set_process_context(ProcessContext process) override {
        process_ = std::move(process);
        shells_.describe_process(process_.admin_port, process_.check_restart, process_.reread);
    }
    Result<void> run() override;
    Result<void> save_only_copy() override;
    [[nodiscard]] bool is_stopped() const override { return !shutdown_.reopens() && !outgoing_; }
    [[nodiscard]] std::optional<hot_restart::OutgoingHandover> release_handover() override {
        return std::exchange(outgoing_, {});
    }
    void stop() override {
        asio::post(io_, [this] { drain(); });
    }

private:
    friend Runtime;  // open() recovers the shells

    // Shells::Owner
    void on_outputs_executed() override;
    bool reopen(DataAccess::Work work) override;
    [[nodiscard]] bool may_move_ports() const override {
        return !shutdown_.drain_begun() && !receiver_ && !hot_restart_->is_sending();
    }
    void show_status(const std::string& status) override { service_manager_.status(status); }

    void on_ready();
    void start_ticking();
    void listen_for_successors();
    void advance_hot_restart();
    void drain();
    void close_once_drained();
    void end_without_closing_clients();
    void finish();
    void prepare_repair();

    config::Config config_;  // its members and client port follow a reconfig
    std::shared_ptr<Repairs> repairs_;
    asio::io_context io_{1};
    Shells shells_{io_, config_, *repairs_, *this};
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
};

// --- start -----------------------------------------------------------------------------------------------------------

Result<std::unique_ptr<Runtime>> Runtime::open(const config::Config& config, std::shared_ptr<Repairs> repairs,
                                               std::optional<HotStart> hot) {
    if (!repairs) repairs = std::make_shared<Repairs>();
    const auto attempt = [&](std::optional<HotStart> start) -> Result<std::unique_ptr<Runtime>> {
        auto impl = std::make_unique<Impl>(config, repairs);
        ZABD_TRY(impl->shells_.recover(std::move(start)));
        return std::unique_ptr<Runtime>(std::move(impl));
    };
    if (hot && hot->preloaded) {
        auto runtime = attempt(HotStart{hot->committed, std::move(hot->preloaded)});
        if (runtime) return runtime;
        log_warning("dropped the preload, so clients wait for a full start: {}", runtime.error().where);
    }
    for (bool first = true;; first = false) {
        ZABD_TRY(repairs->execute(config, {}));
        auto runtime = attempt(hot ? std::optional(HotStart{hot->committed, {}}) : std::nullopt);
        if (runtime || !first || !repairs->pending()) return runtime;
    }
}

Result<void> Runtime::Impl::listen(hot_restart::IncomingHandover taken) {
    shells_.open_clients();
    if (auto* keys = shells_.security().ticket_keys()) keys->merge(taken.handover.ticket_keys);
    hot_restart_.emplace(config_, *shells_.driver(), shells_, shells_.client_server(), shells_.storage(),
                         shells_.memory());
    const bool inherits = !taken.handover.listening.empty();
    if (inherits) {
        receiver_ =
            ZABD_TRY(hot_restart::adopt_clients(std::move(taken), config_, shells_.driver(), shells_.client_server()));
    }
    return shells_.listen(inherits);
}

Result<void> Runtime::Impl::run() {
    const auto role = [this]() -> Result<std::string> {
        const auto status = shells_.driver()->inspect().status();
        if (status.serving && !receiver_) return std::string(state_name(status.state));
        const auto refusal = shells_.driver()->inspect().health().refusal;
        return failure(ErrorKind::kIo, refusal ? refusal->text : "");
    };
    const auto ports = [this] {
        PortNumbers numbers{process_.admin_port};  // another program may have the configured one
        for (const auto& listener : config::listeners_of(config_))
            if (listener.kind != config::Listener::Kind::kAdmin && listener.why_closed.empty())
                numbers.insert(listener.port);
        return numbers;
    };
    role_listener_ = answer_role_queries(io_, config_, process_.problems, role, ports);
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
    shells_.update_time();  // starts the core
    start_ticking();
    io_.run();
    finish();
    return outcome_;
}

void Runtime::Impl::on_ready() {
    listen_for_successors();
    const auto on_hangup = [this] {
        if (auto* observer = shells_.observer()) observer->on_hangup();
    };
    reloads_.start(on_hangup, [this] {
        const auto why = hot_restart::why_unsupported(service_manager_);
        return why.empty() ? process_.on_restart() : failure(ErrorKind::kUnsupported, why);
    });
    if (auto* observer = shells_.observer()) observer->resume_http();
    process_.on_ready();
}

void Runtime::Impl::start_ticking() {
    const auto shortest = std::min(config_.core.zab.tick / 2, config_.core.reaper.interval);
    tick_timer_.expires_after(std::clamp(shortest, Millis{1}, kTickMax));
    tick_timer_.async_wait([this](const error_code& error) {
        if (error) return;
        shells_.update_time();
        service_manager_.ping_watchdog();
        shells_.on_tick();
        start_ticking();
    });
}

void Runtime::Impl::on_outputs_executed() {
    if (shutdown_.drain_begun()) asio::post(io_, [this] { close_once_drained(); });
    if (receiver_ || hot_restart_->has_preload() || hot_restart_->is_sending())
        asio::post(io_, [this] { advance_hot_restart(); });
}

// --- hot restart -----------------------------------------------------------------------------------------------------

void Runtime::Impl::listen_for_successors() {
    const auto on_preload = [this](hot_restart::Successor successor) {
        const auto process = successor.process();
        if (hot_restart_->begin_preload(std::move(successor), shells_.hot_restart_objection()))
            reloads_.extend_deadline(process);
    };
    const auto on_handover = [this](hot_restart::Successor successor) {
        hot_restart_->begin_handover(std::move(successor), shells_.hot_restart_objection(), process_.check_reopening,
                                     shells_.observer());
    };
    successors_.emplace(io_, config_.data_dir, service_manager_, on_preload, on_handover);
}

void Runtime::Impl::advance_hot_restart() {
    if (!shutdown_.running()) return;
    if (!receiver_) {
        if (hot_restart_->advance(shells_.hot_restart_objection())) end_without_closing_clients();
        return;
    }
    const auto confirmed = receiver_->advance(hot_restart_->serves(), [this] { on_ready(); });
    if (!confirmed) {
        outcome_ = std::unexpected(confirmed.error());
        outcome_.error().where += shells_.peer_obstacles();
        return end_without_closing_clients();
    }
    if (*confirmed) receiver_.reset();
}

// --- end -------------------------------------------------------------------------------------------------------------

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
    shells_.client_server().stop_accepting();
    close_once_drained();
}

void Runtime::Impl::close_once_drained() {
    if (!shutdown_.draining()) return;
    const bool drained = shutdown_.end_drain(shells_.has_requests_in_flight(), steady_clock::now());
    if (!drained) return;
    shells_.leave_ensemble();
    shells_.disconnect_clients([this] { io_.stop(); });
}

void Runtime::Impl::end_without_closing_clients() {
    shutdown_.close_at_once();
    shells_.leave_ensemble();
    io_.stop();
}

void Runtime::Impl::finish() {
    const ServiceManager::TimeoutExtension extension(service_manager_);
    // The event loop has ended, so nobody would answer on these sockets.
    successors_.reset();
    role_listener_.reset();

    // A successor gets the clients after the last transaction is applied, and before their sockets would be closed.
    shells_.finish_log();
    outgoing_ = hot_restart_->finish();
    if (const auto* keys = shells_.security().ticket_keys(); keys && outgoing_)
        outgoing_->handover.ticket_keys = keys->encoded();
    shells_.finish_checkpoint();

    // A successor with a preload has its own tree, so clients need not wait until this one is freed.
    if (outgoing_ && hot_restart_->has_preload()) {
        outgoing_->free_memory = [core = shells_.driver().retire(),
                                  images = std::optional(shells_.storage().checkpoint().take_unwritten())]() mutable {
            images.reset();
            core->abandon();
        };
    }

    shells_.queries().close();
    prepare_repair();
    shells_.close();

    if (shutdown_.has_work() && !repairs_->pending()) shells_.driver().abandon();  // the work may load another tree
    shutdown_.do_work();
}

/// Collects what save_only_copy() needs: after the last write, and while the data directory is still locked.
void Runtime::Impl::prepare_repair() {
    if (!shutdown_.has_work()) {
        if (const auto intact = shells_.storage().watch().check(); !intact)
            repairs_->note(zab::Fault::kRemoved, intact.error().where);
        if (shells_.found_corruption()) repairs_->note(zab::Fault::kSuspect, "the data was corrupt");
    }
    if (repairs_->pending() && repairs_->pending() != zab::Fault::kDistrusted) reservation_.emplace(config_.data_dir);
    metadata_ = shells_.storage().metadata();
}

Result<void> Runtime::Impl::save_only_copy() {
    const auto done = repairs_->execute(config_, Repairs::Memory{*shells_.driver(), metadata_});
    if (done) reservation_.reset();
    // The next runtime or process loads its tree without waiting for the end of this one, which may hang.
    if (done && (shutdown_.reopens() || (outgoing_ && !outgoing_->free_memory))) shells_.driver().abandon();
    // A distrusted state is not worth retrying for: the next start repeats the repair, and reports any error.
    return repairs_->pending() == zab::Fault::kDistrusted ? Result<void>() : done;
}

}  // namespace zabd::server
