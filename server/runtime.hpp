// The life of a server: its start, its graceful shutdown and its hot restart. shells.hpp has the parts that serve.
//
// - open() reads the checkpoint and replays the log. After listen(), clients can connect.
// - SIGHUP reopens log files (RuntimeObserver::on_hangup). SIGUSR2 starts a hot restart.
// - SIGTERM, SIGINT or stop() begin a graceful shutdown. The server reads no more requests, makes those in flight
//   durable and answers them, and closes the connections. Then it writes the rest of the log and a last checkpoint.
// - A hot restart (hot_restart/protocol.hpp) takes the same steps, but passes the open connections to the new process.
//
// Threads   The caller of run() is the core thread. It owns the sockets and the core. The log and the checkpoint
//           have their own threads (storage). The core thread sends them transactions and images, and they answer
//           "durable up to".
// Errors    open() and listen() return them. Later errors stop the process if they endanger durability; any other
//           error closes one connection.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/config_file.hpp"
#include "server/data/state_loader.hpp"
#include "server/feed/queries.hpp"
#include "server/feed/runtime_observer.hpp"
#include "server/hot_restart/predecessor.hpp"
#include "server/hot_restart/sender.hpp"
#include "server/system/service_manager.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::server {

class CredentialBoard;
class DataAccess;
class Repairs;

class Runtime {
public:
    /// Locks the data directory, and repairs it if need be. Also logs what was recovered. `repairs` is shared by the
    /// runtimes that follow each other in a process. After ErrorKind::kNoSpace it may be called again. With `hot`,
    /// clients are waiting, so the rollback check against the archive is skipped. A preload that does not fit the data
    /// is dropped.
    static Result<std::unique_ptr<Runtime>> open(const config::Config& config, std::shared_ptr<Repairs> repairs = {},
                                                 std::optional<HotStart> hot = {});
    virtual ~Runtime() = default;

    /// Call it once, before run(). `taken`: the sockets and clients from the old process of a hot restart, or from an
    /// earlier runtime.
    virtual Result<void> listen(hot_restart::IncomingHandover taken = {}) = 0;
    /// The plain client port, or else the secure one.
    [[nodiscard]] virtual std::uint16_t port() = 0;

    /// For other threads, until the runtime is destroyed. Queries that are asked before run() wait for it.
    [[nodiscard]] virtual Queries& queries() = 0;
    [[nodiscard]] virtual DataAccess& data() = 0;
    [[nodiscard]] virtual std::shared_ptr<net::SpareDescriptors> spare_descriptors() = 0;
    [[nodiscard]] virtual std::shared_ptr<CredentialBoard> credentials() = 0;
    /// Call it before listen(), which may inherit connections with these tokens. Later changes are commands of queries().
    virtual void begin_with(const znode::FileTokens& tokens) = 0;
    /// Call it before run(). `observer` must outlive the runtime.
    virtual void set_observer(RuntimeObserver& observer) = 0;

    /// What the runtime needs of the process around it. The checks and reread run on other threads.
    struct ProcessContext {
        ServiceManager service_manager{};
        std::uint16_t admin_port = 0;                 // of the HTTP endpoint; 0: there is none
        std::vector<config::PortProblem> problems{};  // with which this process has started
        /// Called when this runtime owns the ports. After a hot restart, it also serves by then.
        std::function<void()> on_ready = [] {};
        /// Whether another runtime could be opened with the same configuration, as far as its files show.
        std::function<Result<void>()> check_reopening = [] { return Result<void>(); };
        /// The same for a new process, which reads the configuration anew. See HealthShell::RestartCheck.
        std::function<Result<void>(const config::Config&)> check_restart{};
        config::Reread reread{};  // required with check_restart
        /// Called on SIGUSR2. Spawns the new process of a hot restart, and returns its id.
        std::function<Result<pid_t>()> on_restart = [] {
            return failure(ErrorKind::kUnsupported, "this server cannot start a new process");
        };
    };
    /// Before run().
    virtual void set_process_context(ProcessContext process) = 0;

    /// Serves clients until the server is stopped, or replaced by a hot restart. Call it once. Afterwards the ports are
    /// closed and the data directory is free; only the destructor waits for threads that hang. Fails if this is the new
    /// process of a hot restart that did not succeed.
    virtual Result<void> run() = 0;
    /// After run(): performs a pending repair, because memory may hold the only intact copy of the state. Errors: see
    /// maintenance/repairs.hpp.
    virtual Result<void> save_only_copy() = 0;
    /// After run(). True: the server has ended for good. False: it reopens (DataAccess::reopen), or has a successor.
    [[nodiscard]] virtual bool is_stopped() const = 0;
    /// Call it once, after run(). Returns the new process and the clients for it. nullopt: this is no hot restart.
    [[nodiscard]] virtual std::optional<hot_restart::OutgoingHandover> release_handover() = 0;
    /// Call it from any thread, or from a signal handler of Asio.
    virtual void stop() = 0;

private:
    class Impl;
};

}  // namespace zabd::server
