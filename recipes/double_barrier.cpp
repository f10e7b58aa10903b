#include "recipes/double_barrier.hpp"

#include "base/assert.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <optional>
#include <ranges>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using client::ReadOptions;

namespace {

constexpr std::string_view kReady = "ready";
constexpr std::string_view kMember = "member";

}  // namespace

DoubleBarrier::DoubleBarrier(const client::Handle& client, std::string path, std::size_t members, client::AclList acl)
    : client_(client),
      path_(std::move(path)),
      ready_path_(child_of(path_, kReady)),
      members_(members),
      acl_(std::move(acl)) {
    ZABD_ASSERT(members_ > 0);
}

asio::awaitable<void> DoubleBarrier::enter() { co_await enter_until(kNever); }

asio::awaitable<bool> DoubleBarrier::enter_for(client::Millis timeout) {
    const auto deadline = deadline_in(timeout);
    return unless_unreachable(client_, deadline, enter_until(deadline));
}

asio::awaitable<void> DoubleBarrier::leave() { co_await leave_until(kNever); }

asio::awaitable<bool> DoubleBarrier::leave_for(client::Millis timeout) {
    const auto deadline = deadline_in(timeout);
    return unless_unreachable(client_, deadline, leave_until(deadline));
}

asio::awaitable<bool> DoubleBarrier::enter_until(Deadline deadline) {
    ZABD_ASSERT(!inside_);
    co_await client_.ensure_path(path_, with_acl(acl_));
    co_await remove_stale_ready();
    auto created =
        co_await client_.create_protected(child_of(path_, kMember), {}, with_acl(acl_, CreateMode::kEphemeral));
    OwnNode own(client_, std::move(created));  // deletes the node again unless the barrier opens
    auto watch = client_.make_watch();
    for (;;) {
        const bool entered = co_await is_open(own, watch, deadline);
        if (entered) break;
        const bool stale = co_await wait_until_stale(watch, deadline);
        if (stale) continue;
        const bool opened = co_await withdraw(own);
        if (!opened) co_return false;
    }
    own_ = std::move(own);
    inside_ = true;
    co_return true;
}

asio::awaitable<bool> DoubleBarrier::is_open(const OwnNode& own, client::Watch& watch, Deadline deadline) {
    for (;;) {
        const ReadOptions watched{.watch = &watch};
        const auto [error, ready] = co_await client_.exists(ready_path_, watched, as_value);
        const bool renewed = co_await retry_in_new_session(client_, error, deadline);
        if (renewed) continue;
        throw_if(error, ready_path_);
        const auto members = co_await list_members(deadline);
        if (!members.contains(own.name())) fail(Errc::kSessionExpired, own.path());
        if (ready) {
            ready_czxid_ = ready->czxid;
            co_return true;
        }
        if (members.size() < members_) co_return false;
        co_await open(members);
    }
}

asio::awaitable<DoubleBarrier::Names> DoubleBarrier::list_members(Deadline deadline) {
    for (;;) {
        const auto [error, children] = co_await client_.children(path_, as_value);
        if (co_await retry_in_new_session(client_, error, deadline)) continue;
        throw_if(error, path_);
        Names members(children.names.begin(), children.names.end());
        members.erase(std::string(kReady));
        co_return members;
    }
}

/// Deletes a `ready` without members, left by a round whose members all died inside. It would let this member enter
/// alone. The current round's `ready` cannot be hit: if that round needs this member, it opens only after this member's
/// node is created.
asio::awaitable<void> DoubleBarrier::remove_stale_ready() {
    const auto ready = co_await client_.exists(ready_path_);
    if (!ready) co_return;
    const auto members = co_await list_members(kNever);
    if (!members.empty()) co_return;
    const auto [error] = co_await client_.remove(ready_path_, {}, as_value);
    if (error != Errc::kNoNode) throw_if(error, ready_path_);
}

/// Creates `ready`, but only if enough of the members in the list still exist: a member that has left must not count.
asio::awaitable<void> DoubleBarrier::open(const Names& members) {
    client::Multi multi;
    for (const auto& name : members | std::views::take(members_)) multi.check(child_of(path_, name));
    multi.create(ready_path_, {}, with_acl(acl_));
    const auto [error, results] = co_await client_.multi(multi, {}, as_value);
    if (error == Errc::kNoNode || error == Errc::kNodeExists) co_return;
    // If the reply was lost, the caller's next read shows whether it was applied. A second attempt does no harm.
    if (!client::may_have_been_applied(error)) throw_if(error, ready_path_);
}

/// Deletes this member's node unless the barrier has opened; returns true if it has. The transaction creates and
/// deletes `ready`, so it fails if `ready` exists.
asio::awaitable<bool> DoubleBarrier::withdraw(OwnNode& own) {
    client::Multi multi;
    multi.create(ready_path_).remove(ready_path_).remove(own.path());
    for (;;) {
        const auto [error, results] = co_await client_.multi(multi, {}, as_value);
        if (error == Errc::kNodeExists) co_return true;
        if (error == Errc::kConnectionLoss) continue;  // if the first attempt was applied, the next one gets kNoNode
        co_await own.remove();
        co_return false;
    }
}

asio::awaitable<bool> DoubleBarrier::leave_until(Deadline deadline) {
    ZABD_ASSERT(inside_);
    inside_ = false;
    auto own = std::move(own_);  // its destructor deletes the node if an error ends this function
    auto watch = client_.make_watch();
    std::optional<Names> others;
    for (;;) {
        const auto members = co_await list_members(deadline);
        const bool present = members.contains(own.name());
        if (!others) {
            others = members;
            others->erase(std::string(own.name()));
        }
        std::erase_if(*others, [&](const std::string& name) { return !members.contains(name); });
        if (others->empty()) {
            co_await finish_round(own);
            co_return true;
        }
        const bool lowest = present && own.name() < *others->begin();
        if (!lowest) co_await own.remove();
        const auto awaited = child_of(path_, lowest ? *others->rbegin() : *others->begin());
        const ReadOptions watched{.watch = &watch};
        const auto [error, node] = co_await client_.get(awaited, watched, as_value);
        if (error == Errc::kNoNode) continue;
        if (co_await retry_in_new_session(client_, error, deadline)) continue;
        throw_if(error, awaited);
        const bool stale = co_await wait_until_stale(watch, deadline);
        if (!stale) co_return false;
    }
}

/// Deletes `ready` together with the last member's node. If `ready` stayed longer, a member of the next round could
/// enter alone.
asio::awaitable<void> DoubleBarrier::finish_round(OwnNode& own) {
    client::Multi multi;
    multi.remove(ready_path_).remove(own.path());
    const auto [failed, results] = co_await client_.multi(multi, {}, as_value);
    co_await own.remove();
    if (!failed) co_return;
    // The transaction fails if this member's node was deleted before. If the member that should have been the last one
    // died, `ready` still exists.
    const auto ready = co_await client_.exists(ready_path_);
    if (!ready || ready->czxid != ready_czxid_) co_return;
    const auto [error] = co_await client_.remove(ready_path_, {}, as_value);
    if (error != Errc::kNoNode) throw_if(error, ready_path_);
}

}  // namespace zabd::recipes
