#include "admin/waiting/wait.hpp"

#include "admin/read_gate.hpp"
#include "admin/reply.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace zabd::admin {

bool Wait::admit() {
    if (permit_) return true;
    permit_ = request_.capacity->try_acquire(use_);
    if (permit_) role_entry_ = services_.role_waiters.add(request_);
    return permit_ != nullptr;
}

boost::asio::awaitable<Wait::Outcome> Wait::next(Deadline deadline) {
    constexpr std::chrono::milliseconds kDoubtMax{200};
    auto& exchange = *request_.exchange;
    const auto now = http::Exchange::Clock::now();
    if (now >= deadline || exchange.hung_up()) co_return Outcome::kOver;
    if (exchange.must_answer()) co_return Outcome::kInterrupted;
    if (!admit()) co_return Outcome::kRefused;
    if (!services_.gate.has_quorum()) {
        co_await services_.gate.confirm();
        deadline = std::min(deadline, now + kDoubtMax);
    }
    co_await exchange.wait_until(deadline);
    co_return Outcome::kLookAgain;
}

http::Response Wait::refusal() const { return too_many_waiting_reply(*request_.capacity); }

bool Wait::is_over(Deadline deadline) const {
    return http::Exchange::Clock::now() >= deadline || request_.exchange->must_answer() || request_.exchange->hung_up();
}

http::Response too_many_waiting_reply(const http::Capacity& capacity, std::string_view code) {
    using enum http::Capacity::Use;
    return error_reply(503, code,
                       fmt::format("{} requests are already waiting at this server: try another member, or raise its "
                                   "limits of open files and memory",
                                   capacity.in_use(kWaitingRead) + capacity.in_use(kWaitingLock)));
}

}  // namespace zabd::admin
