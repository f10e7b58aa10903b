// The composition root: creates the core and the shells for clients, storage and peers, and connects them.
//
// Threads   The thread that calls run() is the io thread. It owns the sockets and the core. The log and the checkpoint
//           have a thread each (storage). They exchange values: the io thread sends transactions and images, and the
//           others answer "durable up to".
// Start     open() reads the checkpoint and replays the log. After listen(), clients can connect.
// Signals   SIGHUP opens log files anew (RuntimeObserver::on_hangup). SIGUSR2 begins a process that takes over.
// End       SIGTERM, SIGINT or stop(). The server reads no more requests, makes those in flight durable and answers
//           them, and closes the connections. Then it writes the rest of the log and a last checkpoint.
// Restart   another process may take over the clients (succession.hpp): the same, but the connections stay.
// Errors    open() and listen() return them. Later errors stop the process if they endanger durability; any other
//           error closes one connection.
#pragma once

#include "base/result.hpp"
#include "server/config/config.hpp"
#include "server/queries.hpp"
#include "server/runtime_observer.hpp"
#include "server/service_manager.hpp"
#include "server/takeover/succession.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace zabd::server {

class DataAccess;
struct LastRepair;

class Runtime {
public:
    /// Locks the data directory. Also logs what was recovered. `last_repair` is shared by the runtimes that follow each
    /// other in a process. After ErrorKind::kNoSpace it may be called again.
    static Result<std::unique_ptr<Runtime>> open(const Config& config, std::shared_ptr<LastRepair> last_repair = {});
    ~Runtime();

    /// Call it once, before run(). `taken`: from the process whose place this one takes.
    Result<void> listen(Handover taken = {});
    [[nodiscard]] std::uint16_t port() const;

    /// For other threads, until the runtime is destroyed. Queries that are asked before run() wait for it.
    [[nodiscard]] Queries& queries();
    [[nodiscard]] DataAccess& data();
    /// Call it before run(). `observer` must outlive the runtime.
    void set_observer(RuntimeObserver& observer);

    /// Serves clients until the server is stopped, or another process takes its place. Call it once.
    void run();
    /// After run(): if the files are damaged and no other server has the state, writes it anew. May be repeated.
    Result<void> save_only_copy();
    /// After run(): it ended for DataAccess::reopen(), so the server shall start again.
    [[nodiscard]] bool reopens() const;
    struct Succession {
        Successor successor;
        Handover handover;
    };
    /// After run(), once: the process that asked, and what it gets when this object is destroyed. nullopt: nobody did.
    [[nodiscard]] std::optional<Succession> succession();
    /// Before run(): what SIGUSR2 does, which shall begin such a process and return its id, or 0 if that fails.
    void set_on_restart(std::function<pid_t()> on_restart);
    /// Before run(): who is told of this server's role, reloads and end.
    void set_service_manager(const ServiceManager& manager);
    /// Call it from any thread, or from a signal handler of Asio.
    void stop();

private:
    class Impl;
    explicit Runtime(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::server
