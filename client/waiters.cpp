#include "client/waiters.hpp"

#include "base/assert.hpp"
#include "client/error.hpp"

#include <boost/asio/error.hpp>
#include <boost/system/error_code.hpp>

#include <algorithm>
#include <utility>

namespace zabd::client {

void Waiters::add(std::uint64_t number, std::unique_ptr<Call> call, Instant deadline) {
    ZABD_ASSERT(call);
    ZABD_ASSERT(number <= last_number_);
    waiters_.push_back({std::move(call), deadline, number});
}

void Waiters::cancel(std::uint64_t number) {
    for (auto& waiter : waiters_) waiter.cancelled |= waiter.number == number;
}

void Waiters::finish(std::optional<std::error_code> outcome, Instant now) {
    for (auto& waiter : std::exchange(waiters_, {})) {
        if (waiter.cancelled) {
            waiter.call->finish(boost::system::error_code(boost::asio::error::operation_aborted), {});
        } else if (outcome || waiter.deadline <= now) {
            waiter.call->finish(outcome ? *outcome : make_error_code(Errc::kOperationTimeout), {});
        } else {
            waiters_.push_back(std::move(waiter));
        }
    }
}

Calls Waiters::take_calls() {
    auto calls = take_calls_of(waiters_);
    waiters_.clear();
    return calls;
}

Instant Waiters::first_deadline() const {
    auto first = Instant::max();
    for (const auto& waiter : waiters_) first = std::min(first, waiter.deadline);
    return first;
}

}  // namespace zabd::client
