#include "recipes/grant.hpp"

#include "client/process.hpp"
#include "recipes/attempts.hpp"
#include "recipes/grant_monitor.hpp"
#include "recipes/lock_queue.hpp"
#include "recipes/waiting.hpp"

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

asio::awaitable<GrantState> state_after(std::shared_ptr<GrantMonitor> monitor, GrantState seen) {
    if (monitor == nullptr) co_return GrantState::kLost;
    while (monitor->state() == seen) co_await monitor->changed();
    co_return monitor->state();
}

asio::awaitable<void> release_of(std::shared_ptr<GrantMonitor> monitor) {
    if (monitor == nullptr) co_return;
    monitor->settle_loss();
    co_await monitor->node().remove(monitor->end());
}

}  // namespace

const char* name_of(GrantState state) {
    switch (state) {
        case GrantState::kHeld: return "held";
        case GrantState::kUncertain: return "uncertain";
        case GrantState::kLost: return "lost";
    }
    return "unknown";
}

asio::awaitable<GrantState> GrantWatch::next() {
    if (seen_ == GrantState::kLost) fail(client::Errc::kWatchClosed);
    seen_ = co_await state_after(monitor_, seen_);
    co_return seen_;
}

Grant::Grant() noexcept = default;

Grant::Grant(const client::Handle& client, OwnNode node)
    : monitor_(std::make_shared<GrantMonitor>(client, std::move(node))) {
    monitor_->start();
}

Grant::Grant(Grant&&) noexcept = default;

Grant& Grant::operator=(Grant&& other) noexcept {
    std::swap(monitor_, other.monitor_);
    Grant released(std::move(other));
    return *this;
}

Grant::~Grant() {
    if (monitor_) monitor_->node().discard(monitor_->end());
}

Zxid Grant::token() const { return monitor_ ? monitor_->node().czxid() : Zxid{}; }

const std::string& Grant::path() const {
    static const auto& none = client::immortal<std::string>();
    return monitor_ ? monitor_->node().path() : none;
}

GrantState Grant::state() const { return monitor_ ? monitor_->state() : GrantState::kLost; }

asio::awaitable<GrantState> Grant::changed(GrantState seen) const { return state_after(monitor_, seen); }

asio::awaitable<void> Grant::set_identifier(std::string identifier) {
    const auto monitor = monitor_;
    if (state() == GrantState::kLost) fail(LockErrc::kFenced, path());
    auto& node = monitor->node();
    const auto error = co_await outcome_of(node.set_data(std::move(identifier)));
    if (error == client::Errc::kNoNode) fail(LockErrc::kFenced, node.path());
    throw_if(error, node.path());
}

bool Grant::revocation_requested() const { return monitor_ && monitor_->revocation_requested(); }

asio::awaitable<bool> Grant::revocation() const {
    const auto monitor = monitor_;
    if (monitor == nullptr) co_return false;
    while (monitor->state() != GrantState::kLost && !monitor->revocation_requested()) co_await monitor->changed();
    co_return monitor->state() != GrantState::kLost;
}

asio::awaitable<void> Grant::release() { return release_of(monitor_); }

}  // namespace zabd::recipes
