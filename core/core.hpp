// The core of a server: one deterministic object that makes every decision about requests, sessions and agreement.
//
// Use       A Driver (driver.hpp) gives it inputs (inputs.hpp) and collects its outputs (outputs.hpp). Everybody else
//           sees it as const. All queries go through inspect().
// Effects   None: no clock, random source, thread, file or socket. The same inputs give the same outputs.
// Time      A batch is short, by the time that the shell measures (work.hpp). Longer work is deferred: while
//           has_work(), pass RunDeferredWork whenever no other input waits.
// Order     The caller keeps outputs first in, first out for each connection, for the log and for the checkpoint.
// Errors    A bad frame causes an error reply or CloseClient. A broken invariant stops the process.
// Bounds    Writes wait for credit (write_window.hpp). PauseClient applies backpressure to long client queues.
// Invariant After each complete step:
//           - The applied zxid has not decreased, unless a leader's snapshot has replaced the state.
//           - A half-applied transaction is still queued, so deferred work will finish it.
//           - A server is never both read-only and serving with a leader.
//           - All outputs of zab are executed, and the queues of all closed connections are released.
//           - Each kind of deferred work has had its budget in the last RunDeferredWork.
#pragma once

#include "core/full_state.hpp"
#include "core/inputs.hpp"
#include "core/inspect/inspect.hpp"
#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/recovered.hpp"
#include "core/status.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

namespace zabd::core {

class Core {
public:
    ~Core();

    /// Work was deferred, and needs RunDeferredWork.
    [[nodiscard]] bool has_work() const;
    [[nodiscard]] Inspector inspect() const { return Inspector(*impl_); }

    /// An optional hint for the CPU cache: these frames with their length prefixes, or these records, come next.
    void prefetch(std::string_view frames, std::span<const ConnectionId> senders = {}) const;
    void prefetch(std::span<const LogRecovered> records) const;
    /// O(n), for tests and the simulator.
    void check_invariants() const;

private:
    friend class Driver;

    /// When the core needs TimeSpent (work.hpp).
    enum class TimeSlice : std::uint8_t {
        kRunning,
        kOver,         // before the next input of this batch
        kInterrupted,  // at once, and before any query: the step is not complete
    };

    Core(const Options& options, Recovered recovered);
    TimeSlice step(const Input& input, Outputs& out);
    void abandon();

    std::unique_ptr<CoreImpl> impl_;
};

}  // namespace zabd::core
