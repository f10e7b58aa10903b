// The calls that wait until the client has a session.
//
// Effects   Only finish() completes calls: each once, in the order in which they were added.
// Threads   new_number() is thread-safe. The rest runs on the client's strand.
#pragma once

#include "base/time.hpp"
#include "client/call.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <system_error>
#include <vector>

namespace zabd::client {

class Waiters {
public:
    [[nodiscard]] std::uint64_t new_number() { return ++last_number_; }
    /// `number` is from new_number().
    void add(std::uint64_t number, std::unique_ptr<Call> call, Instant deadline);
    /// The next finish() completes the call with Asio's operation_aborted, if it still waits.
    void cancel(std::uint64_t number);
    /// Completes the cancelled calls. Completes the others with `outcome`, or without an outcome those whose deadline
    /// has come, with kOperationTimeout.
    void finish(std::optional<std::error_code> outcome, Instant now);
    /// Removes all calls without completing them.
    [[nodiscard]] Calls take_calls();

    [[nodiscard]] bool empty() const { return waiters_.empty(); }
    /// Instant::max() if no call waits.
    [[nodiscard]] Instant first_deadline() const;

private:
    struct Waiter {
        std::unique_ptr<Call> call;
        Instant deadline;
        std::uint64_t number;
        bool cancelled = false;
    };

    std::vector<Waiter> waiters_;
    std::atomic<std::uint64_t> last_number_ = 0;
};

}  // namespace zabd::client
