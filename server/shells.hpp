// The core with all its shells: recovers them, routes each output to its shell, and answers queries. The owner,
// Runtime, decides when the server starts, stops or is replaced.
//
// Use       Call the steps of the start and of the end once each, in the order of their declarations.
// Order     The outputs of a batch are executed in the core's order. Then the log is flushed. The sockets are
//           flushed next if the server is idle, and otherwise at the end of the event loop's turn. A query
//           sees the effects of all earlier inputs.
// Threads   the core thread only, except for queries() and data().
#pragma once

#include "server/clients/client_ports.hpp"
#include "server/clients/client_shell.hpp"
#include "server/clients/security_shell.hpp"
#include "server/data/data_access.hpp"
#include "server/data/storage_shell.hpp"
#include "server/ensemble/peer_shell.hpp"
#include "server/ensemble/reconfig_shell.hpp"
#include "server/feed/core_driver.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/credential_board.hpp"
#include "server/feed/queries.hpp"
#include "server/feed/runtime_observer.hpp"
#include "server/maintenance/archive_lookout.hpp"
#include "server/maintenance/maintenance_shell.hpp"
#include "server/maintenance/repairs.hpp"
#include "server/memory/memory_shell.hpp"
#include "server/monitor/event_log.hpp"
#include "server/monitor/health_shell.hpp"
#include "server/monitor/rate_limited_log.hpp"
#include "server/monitor/word_handler.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace zabd::server {

class Shells final : public CoreFeed {
public:
    class Owner {
    public:
        /// Must not give the core an input.
        virtual void on_outputs_executed() = 0;
        /// See DataAccess::reopen(). False: the server cannot reopen now.
        virtual bool reopen(DataAccess::Work work) = 0;
        /// False during a shutdown or a hot restart.
        [[nodiscard]] virtual bool may_move_ports() const = 0;
        /// For the service manager.
        virtual void show_status(const std::string& status) = 0;

    protected:
        ~Owner() = default;
    };

    /// The references must outlive the object. A reconfig changes the members and the client port in `config`.
    Shells(boost::asio::io_context& io, config::Config& config, Repairs& repairs, Owner& owner)
        : io_(io), config_(config), repairs_(repairs), owner_(owner) {}

    // The start.
    Result<void> recover(std::optional<HotStart> hot);
    /// Creates client_server(), without a port.
    void open_clients();
    /// `inherits_plain`: a hot restart has taken care of the plain client port.
    Result<void> listen(bool inherits_plain);

    void set_observer(RuntimeObserver& observer) { observer_ = &observer; }
    void describe_process(std::uint16_t admin_port, HealthShell::RestartCheck check_restart, config::Reread reread) {
        words_.set_admin_port(admin_port);
        health_.set_restart_check(std::move(check_restart), std::move(reread));
    }
    /// The first call starts the core.
    void update_time();
    /// Call it after update_time(), about every tick.
    void on_tick();

    // CoreFeed. The outputs are executed when the batch ends.
    void submit(const core::Input& input) override { core_.submit(input); }
    void finish_batch() override;
    void execute_outputs() override;
    [[nodiscard]] Zxid log_needed() const override { return core_->inspect().log_needed(); }

    // The end.
    /// The other members notice it at once, and elect a leader if this was it.
    void leave_ensemble() {
        if (peers_) peers_->stop();
    }
    /// Closes the connections and completes the archive. A hot restart skips this step.
    void disconnect_clients(std::function<void()> done);
    /// When the event loop has ended: makes all records durable, applies them, and passes the last images on.
    void finish_log();
    /// Closes the sockets that are left, and writes the last batch of the checkpoint.
    void finish_checkpoint();
    /// Unlocks the data directory. Close queries() before. Only the core remains usable.
    void close();

    /// Whether a graceful shutdown still has requests to wait for.
    [[nodiscard]] bool has_requests_in_flight();
    [[nodiscard]] bool found_corruption() const {
        return maintenance_->found_corruption() || !storage_.checkpoint_corruption().empty();
    }
    /// Why no other process may take over now. Empty: one may.
    [[nodiscard]] std::string hot_restart_objection() const;
    /// See PeerShell::obstacles().
    [[nodiscard]] std::string peer_obstacles() const { return peers_ ? peers_->obstacles() : ""; }

    [[nodiscard]] CoreDriver& driver() { return core_; }
    [[nodiscard]] net::ClientServer& client_server() { return clients_.server(); }
    [[nodiscard]] SecurityShell& security() { return security_; }
    [[nodiscard]] StorageShell& storage() { return storage_; }
    [[nodiscard]] MemoryShell& memory() { return memory_; }
    [[nodiscard]] QueryQueue& queries() { return queries_; }
    [[nodiscard]] const std::shared_ptr<net::SpareDescriptors>& spare_descriptors() const { return spare_descriptors_; }
    [[nodiscard]] const std::shared_ptr<CredentialBoard>& credentials() const { return credentials_; }
    [[nodiscard]] DataAccess& data() { return data_; }
    [[nodiscard]] RuntimeObserver* observer() const { return observer_; }

private:
    class Context final : public CommandContext {
    public:
        explicit Context(Shells& shells) : shells_(shells) {}
        [[nodiscard]] const core::Core& core() const override { return *shells_.core_; }
        [[nodiscard]] ServerStats stats() const override { return shells_.stats(); }
        [[nodiscard]] wire::HealthRecord health(Millis age_max) const override {
            auto record = core().inspect().health(!shells_.config_.requires_authentication());
            shells_.health_.complete(record, stats(), shells_.closed_ports(), age_max);
            shells_.health_.warn_of_credentials(record, core().inspect());
            if (shells_.peers_) shells_.peers_->add_warnings(record);
            return record;
        }
        void step_down() override { execute(core::StepDown{}); }
        void rotate_key(const core::RotateKey& key) override { execute(key); }
        void set_file_tokens(const znode::FileTokens& tokens) override { execute(core::FileTokensRead{&tokens}); }
        void note_use(std::string_view fingerprint, const core::CredentialUse& use) override {
            execute(core::CredentialUsed{fingerprint, &use});
        }
        void flush_images() override { execute(core::FlushImages{}); }
        void reset_statistics(bool connections_only) override {
            shells_.reset_statistics(connections_only);
            shells_.finish_batch();
        }
        void send(wire::MemberMessage message) override {
            shells_.peers_->messages().send(std::move(message), core().inspect().status().leader);
        }
        void connect(const LocalClient& client, Descriptor socket) override {
            shells_.clients_.connect(client, std::move(socket));
        }
        void disconnect(ConnectionId connection) override { shells_.clients_.server().close_after_send(connection); }
        ConnectionId look_up(const LocalClient& client, core::TreeQuery query, bool continues,
                             LookupHandler handler) override {
            return shells_.clients_.look_up(client, std::move(query), continues, std::move(handler));
        }
        void end_wait(ConnectionId lookup) override { shells_.clients_.end_wait(lookup); }
        void call_session(const LocalClient& client, const SessionCall& call, SessionHandler handler) override {
            shells_.clients_.call_session(client, call, std::move(handler));
        }
        void add_read_barrier(BarrierHandler handler) override {
            shells_.clients_.add_read_barrier(std::move(handler));
        }

    private:
        void execute(const core::Input& input) {
            shells_.submit(input);
            shells_.finish_batch();
        }

        Shells& shells_;
    };

    void gather_evidence(const core::Recovered& recovered, zab::Options& options);
    void replay(std::vector<core::LogRecovered>& records);
    void open_peers();
    void flush();
    void schedule_deferred_work();
    template <class Output>
    void execute(Output& output);
    void execute(core::LimitHit& output) { event_log_.write(output); }
    void execute(core::SendToPeer& output) { peers_->send(output.link, core_.bytes_of(output)); }
    void execute(core::SendElection& output) { peers_->send_election(output, core_.bytes_of(output)); }
    void execute(core::DistrustData& output);
    void execute(core::AppendToLog& output);
    void execute(core::Event& output);
    void execute(core::MembersChanged& output);
    void execute(core::CheckLine& output) { reconfig_.execute(output); }
    [[nodiscard]] bool rewrite_is_due();
    void report_quorum();
    void move_client_ports();
    void warn_of_address_problems();
    [[nodiscard]] HealthShell::ClosedPorts closed_ports();
    void reset_statistics(bool connections_only);
    [[nodiscard]] ServerStats stats() const;

    boost::asio::io_context& io_;
    config::Config& config_;
    Repairs& repairs_;
    Owner& owner_;
    CoreDriver core_;
    int pressure_percent_ = 0;           // as the core was last told
    bool deferred_work_posted_ = false;  // a RunDeferredWork is posted
    Zxid zxid_applied_;                  // at the last flush()
    bool has_quorum_ = false;            // as the observer was last told
    std::shared_ptr<net::SpareDescriptors> spare_descriptors_ = std::make_shared<net::SpareDescriptors>();
    std::shared_ptr<CredentialBoard> credentials_ = std::make_shared<CredentialBoard>();
    Context context_{*this};
    QueryQueue queries_{io_, [this] { return core_->inspect().is_consistent(); },
                        [this](Queries::Query& query) {
                            execute_outputs();
                            query(context_);
                        }};
    WordHandler words_{config_, context_, [this](bool connections_only) { reset_statistics(connections_only); }};
    RuntimeObserver* observer_ = nullptr;
    RateLimitedLog warnings_;
    std::set<std::string> name_warnings_;  // that were logged
    MemoryShell memory_{config_, core_, warnings_};
    EventLog event_log_{config_, warnings_};
    SecurityShell security_{io_, config_, *this, warnings_};
    ClientShell clients_{core_, *this, security_, event_log_, words_};
    StorageShell storage_{io_, config_, *this};
    std::optional<PeerShell> peers_;  // only with Config::peer_lines()
    ReconfigShell reconfig_{io_, config_, *this};
    ClientPorts client_ports_{config_, warnings_};
    DataAccess data_{config_, queries_, storage_,
                     [this](DataAccess::Work work) { return owner_.reopen(std::move(work)); }};
    std::optional<ArchiveLookout> lookout_;
    std::optional<MaintenanceShell> maintenance_;
    HealthShell health_{config_};
    Recovery recovery_;
    ProposalSizes proposals_;  // since the last change of role, or srst
    std::chrono::steady_clock::time_point role_since_ = std::chrono::steady_clock::now();
};

}  // namespace zabd::server
