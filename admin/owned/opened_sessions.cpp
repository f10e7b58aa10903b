#include "admin/owned/opened_sessions.hpp"

#include "admin/ask.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "config/budgets.hpp"
#include "server/system/process.hpp"

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace zabd::admin {

OpenedSessions::OpenedSessions(const config::Config& config, server::Queries& queries)
    : queries_(queries),
      address_max_(config.net.connections_per_address_max),
      total_max_(
          std::max<std::size_t>(1000, config::memory_budget(config, server::memory_limit()).state / (32 << 10))) {}

bool OpenedSessions::is_full(const std::string& address) const {
    const auto found = counts_->by_address.find(address);
    return address_max_ != 0 && found != counts_->by_address.end() && found->second >= address_max_;
}

boost::asio::awaitable<OpenedSessions::Place> OpenedSessions::reserve(std::string address) {
    constexpr std::size_t kSweepEvery = 32;
    if (++requests_ % kSweepEvery == 0) swept_ = co_await forget_ended(swept_, 8 * kSweepEvery);
    if (counts_->total >= total_max_) co_await sweep_at_limit(std::string());
    if (is_full(address)) co_await sweep_at_limit(address);
    if (counts_->total >= total_max_ || is_full(address)) {
        const auto why =
            fmt::format("this server opens at most {} sessions over HTTP, and maxClientCnxns={} for one address",
                        total_max_, address_max_);
        throw RequestFailed{error_reply(503, "TooManySessions", why)};
    }
    const auto count = counts_->by_address.try_emplace(address).first;
    ++count->second;
    ++counts_->total;
    co_return Place(this, [counts = counts_, count](const void*) {
        --counts->total;
        if (--count->second == 0) counts->by_address.erase(count);
    });
}

/// A sweep that runs already may have passed a session that has ended since. The one after it serves this caller too.
boost::asio::awaitable<void> OpenedSessions::sweep_at_limit(std::string address) {
    constexpr std::size_t kSweptMax = 10'000;
    for (int waits = 0; sweeps_.contains(address);) {
        co_await sweeps_.at(address).async_wait(client::kAsValue);
        if (++waits == 2) co_return;
    }
    const auto executor = co_await boost::asio::this_coro::executor;
    sweeps_.try_emplace(address, executor, boost::asio::steady_timer::time_point::max());
    if (address.empty()) {
        if (total_max_ <= kSweptMax) swept_ = {};
        swept_ = co_await forget_ended(swept_, kSweptMax);
    } else {
        const Entry first(address, SessionId{INT64_MIN});
        co_await forget_ended(first, address_max_);
    }
    sweeps_.erase(address);
}

boost::asio::awaitable<OpenedSessions::Entry> OpenedSessions::forget_ended(Entry from, std::size_t count) {
    constexpr std::size_t kPerQuery = 1000;
    while (count != 0) {
        std::vector<Entry> slice;
        for (auto next = opened_.upper_bound(from); next != opened_.end() && slice.size() < std::min(count, kPerQuery);
             ++next)
            slice.push_back(next->first);
        if (slice.empty()) co_return Entry();
        from = slice.back();
        count -= slice.size();
        auto asking = run_on_core(queries_, [&slice](server::QueryContext& context) {
            std::erase_if(slice,
                          [&](const Entry& one) { return context.core().inspect().session(one.second).has_value(); });
        });
        co_await std::move(asking);
        for (const auto& ended : slice) opened_.erase(ended);
    }
    co_return from;
}

}  // namespace zabd::admin
