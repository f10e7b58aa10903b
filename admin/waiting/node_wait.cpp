#include "admin/waiting/node_wait.hpp"

#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "base/assert.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace zabd::admin {

void NodeWait::watch(std::string path, WaitsFor watched) {
    ZABD_ASSERT(!subscribed_);
    path_ = std::move(path);
    watched_ = watched;
}

void NodeWait::subscribe() {
    const auto listener = [exchange = request_.exchange, watched = watched_](const auto& events) {
        const auto matters = [&](const auto& event) {
            return !event->of_child &&
                   (event->type != core::NodeEvent::Type::kChildren || watched == WaitsFor::kDataAndChildren);
        };
        if (events->missed || std::ranges::any_of(events->list, matters)) exchange->wake();
    };
    if (path_) subscription_ = services_.watches.subscribe(*path_, core::WatchScope::kNode, listener);
    role_entry_ = services_.role_waiters.add(request_);
}

boost::asio::awaitable<NodeWait::Outcome> NodeWait::next(http::Exchange::Clock::time_point deadline) {
    constexpr std::chrono::milliseconds kDoubtMax{200};
    auto& exchange = *request_.exchange;
    const auto now = http::Exchange::Clock::now();
    if (now >= deadline || exchange.hung_up()) co_return Outcome::kOver;
    if (exchange.must_answer()) co_return Outcome::kInterrupted;
    if (!permit_) permit_ = services_.capacity.try_acquire(use_);
    if (!permit_) co_return Outcome::kRefused;
    if (!std::exchange(subscribed_, true)) {
        subscribe();
        co_return Outcome::kLookAgain;
    }
    if (!services_.gate.has_quorum()) {
        co_await services_.gate.confirm();
        deadline = std::min(deadline, now + kDoubtMax);
    }
    co_await exchange.wait_until(deadline);
    co_return Outcome::kLookAgain;
}

http::Response too_many_waiting_reply(const http::Capacity& capacity, std::string_view code) {
    using enum http::Capacity::Use;
    return error_reply(503, code,
                       fmt::format("{} requests are already waiting at this server: try another member, or raise its "
                                   "limits of open files and memory",
                                   capacity.in_use(kWaitingRead) + capacity.in_use(kWaitingLock)));
}

}  // namespace zabd::admin
