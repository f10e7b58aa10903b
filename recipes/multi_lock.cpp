#include "recipes/multi_lock.hpp"

#include "recipes/waiting.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>

#include <algorithm>
#include <span>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

/// Waits until the state of one of the grants changes. There must be at least one grant.
asio::awaitable<void> any_changed(std::span<const Grant> grants) {
    using namespace asio::experimental::awaitable_operators;
    const auto& first = grants.front();
    if (grants.size() == 1) {
        co_await first.changed(first.state());
    } else {
        co_await (first.changed(first.state()) || any_changed(grants.subspan(1)));
    }
}

}  // namespace

GrantState MultiGrant::state() const {
    auto worst = grants_.empty() ? GrantState::kLost : GrantState::kHeld;
    for (const auto& grant : grants_) worst = std::max(worst, grant.state());
    return worst;
}

asio::awaitable<GrantState> MultiGrant::changed(GrantState seen) const {
    while (state() == seen && !grants_.empty()) co_await any_changed(grants_);
    co_return state();
}

asio::awaitable<void> MultiGrant::release() {
    for (auto& grant : grants_) co_await grant.release();
}

MultiLock::MultiLock(const client::Handle& client, std::vector<std::string> paths, const LockOptions& options)
    : client_(client) {
    std::ranges::sort(paths);
    const auto repeated = std::ranges::unique(paths);
    paths.erase(repeated.begin(), repeated.end());
    for (auto& path : paths) locks_.emplace_back(client, std::move(path), options);
}

asio::awaitable<MultiGrant> MultiLock::acquire() {
    return until_granted<MultiGrant>(client_, [this] { return acquire_until(kNever); });
}

asio::awaitable<std::optional<MultiGrant>> MultiLock::acquire_within(client::Millis limit) {
    return acquire_with_limit(client_, limit, [this](Deadline end) { return acquire_until(end); });
}

asio::awaitable<std::optional<MultiGrant>> MultiLock::try_acquire() { return acquire_until(kNoWait); }

asio::awaitable<std::optional<MultiGrant>> MultiLock::acquire_until(Deadline deadline) {
    std::vector<Grant> grants;
    for (auto& lock : locks_) {
        auto grant = co_await lock.win_until(Purpose::kLock, deadline);
        if (!grant) co_return std::nullopt;
        grants.push_back(*std::move(grant));
    }
    co_return MultiGrant(std::move(grants));
}

}  // namespace zabd::recipes
