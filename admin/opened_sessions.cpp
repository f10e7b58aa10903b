#include "admin/opened_sessions.hpp"

#include "admin/ask.hpp"
#include "admin/reply.hpp"
#include "config/budgets.hpp"
#include "server/system/process.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace zabd::admin {

OpenedSessions::OpenedSessions(const config::Config& config, server::Queries& queries)
    : queries_(queries),
      address_max_(config.net.connections_per_address_max),
      total_max_(
          std::max<std::size_t>(1000, config::memory_budget(config, server::memory_limit()).state / (32 << 10))) {}

bool OpenedSessions::is_full(const std::string& address) const {
    if (address_max_ == 0 || opened_.size() < address_max_) return false;
    const auto count = std::distance(opened_.lower_bound({address, SessionId{INT64_MIN}}),
                                     opened_.upper_bound({address, SessionId{INT64_MAX}}));
    return std::cmp_greater_equal(count, address_max_);
}

boost::asio::awaitable<void> OpenedSessions::require_room(std::string address) {
    constexpr std::size_t kSweptUsually = 8;
    constexpr std::size_t kSweptAtLimit = 10'000;
    const bool at_limit = opened_.size() >= total_max_;
    if (at_limit && total_max_ <= kSweptAtLimit) swept_ = {};
    swept_ = co_await forget_ended(swept_, at_limit ? kSweptAtLimit : kSweptUsually);
    const Entry first(address, SessionId{INT64_MIN});
    if (is_full(address)) co_await forget_ended(first, address_max_);
    if (opened_.size() < total_max_ && !is_full(address)) co_return;
    const auto why =
        fmt::format("this server opens at most {} sessions over HTTP, and maxClientCnxns={} for one address",
                    total_max_, address_max_);
    throw RequestFailed{error_reply(503, "TooManySessions", why)};
}

boost::asio::awaitable<OpenedSessions::Entry> OpenedSessions::forget_ended(Entry from, std::size_t count) {
    constexpr std::size_t kPerQuery = 1000;
    while (count != 0) {
        std::vector<Entry> slice;
        for (auto next = opened_.upper_bound(from); next != opened_.end() && slice.size() < std::min(count, kPerQuery);
             ++next)
            slice.push_back(*next);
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
