#include "recipes/double_barrier.hpp"

#include "base/assert.hpp"
#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"
#include "recipes/rivals.hpp"
#include "recipes/waiting.hpp"
#include "wire/disposable.hpp"

#include <algorithm>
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

/// How long a member leaves the opening to the one that came last. Few members end this wait at the same time.
Duration time_for_opener(std::size_t members) {
    return client::Millis(200) + random_up_to(members * client::Millis(20));
}

}  // namespace

/// The barrier at one moment.
struct DoubleBarrier::Sight {
    std::optional<client::Stat> path;
    std::optional<client::NodeData> ready;
    bool has_member = false;  // the one that was asked for
};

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

asio::awaitable<DoubleBarrier::Sight> DoubleBarrier::look(std::string_view member, Deadline deadline) {
    client::MultiRead reads;
    reads.get(path_).get(ready_path_);
    if (!member.empty()) reads.children(child_of(path_, member));
    auto nodes = co_await read_at_one_moment(client_, std::move(reads), path_, deadline);
    for (const auto& node : nodes)
        if (node.error != Errc::kNoNode) throw_if(node.error, path_);
    Sight sight;
    if (!nodes[0].error) sight.path = nodes[0].stat;
    if (!nodes[1].error) sight.ready = client::NodeData{std::move(nodes[1].data), nodes[1].stat};
    sight.has_member = !member.empty() && !nodes[2].error;
    co_return sight;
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

asio::awaitable<bool> DoubleBarrier::enter_until(Deadline deadline) {
    ZABD_ASSERT(!inside_);
    co_await prepare_path(deadline);
    auto created =
        co_await client_.create_protected(child_of(path_, kMember), {}, with_acl(acl_, CreateMode::kEphemeral));
    OwnNode own(client_, std::move(created));  // deletes the node again unless the barrier opens
    auto watch = client_.make_watch();
    for (auto open_at = kNever;;) {
        auto sight = co_await look(own.name(), deadline);
        if (!sight.path || !sight.has_member) fail(Errc::kSessionExpired, own.path());
        if (sight.ready) {
            ready_czxid_ = sight.ready->stat.czxid;
            lowest_ = own.czxid() < ready_czxid_ ? std::move(sight.ready->data) : std::string();
            break;
        }
        const bool enough = std::cmp_greater_equal(sight.path->num_children, members_);
        if (enough && open_at == kNever)
            open_at = std::min(deadline, Deadline::clock::now() + time_for_opener(members_));
        if (enough && (sight.path->pzxid == own.czxid() || has_passed(open_at))) {
            co_await open(deadline);
            continue;
        }
        const bool changed = co_await wait_for_ready(watch, enough ? open_at : deadline, deadline);
        if (changed || enough) continue;
        const bool opened = co_await withdraw(own);
        if (!opened) co_return false;
    }
    own_ = std::move(own);
    inside_ = true;
    co_return true;
}

/// Creates the path, and deletes a `ready` without members, left by a round whose members all died inside. It would let
/// this member enter alone. The current round's `ready` cannot be hit: if that round needs this member, it opens only
/// after this member's node is created.
asio::awaitable<void> DoubleBarrier::prepare_path(Deadline deadline) {
    const auto sight = co_await look({}, deadline);
    if (!sight.path || wire::is_disposable(*sight.path)) co_await client_.ensure_path(path_, with_acl(acl_));
    if (!sight.path || !sight.ready || sight.path->num_children > 1) co_return;
    const auto [error] = co_await client_.remove(ready_path_, {}, as_value);
    if (error != Errc::kNoNode) throw_if(error, ready_path_);
}

/// False: there was no `ready` until `until`.
asio::awaitable<bool> DoubleBarrier::wait_for_ready(client::Watch& watch, Deadline until, Deadline deadline) {
    const ReadOptions watched{.watch = &watch};
    const auto [error, ready] = co_await client_.exists(ready_path_, watched, as_value);
    const bool renewed = co_await retry_in_new_session(client_, error, deadline);
    if (renewed || ready) co_return true;
    throw_if(error, ready_path_);
    co_return co_await wait_until_stale(watch, until);
}

/// Creates `ready`, but only if enough of the listed members still exist: a member that has left must not count.
asio::awaitable<void> DoubleBarrier::open(Deadline deadline) {
    const auto members = co_await list_members(deadline);
    if (members.size() < members_) co_return;
    client::Multi multi;
    for (const auto& name : members | std::views::take(members_)) multi.check(child_of(path_, name));
    multi.create(ready_path_, *members.begin(), with_acl(acl_));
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
    const auto lowest = child_of(path_, lowest_);
    if (lowest_.empty() || lowest_.contains('/') || lowest == own.path())
        co_return co_await leave_by_listing(own, std::nullopt, deadline);
    auto watch = client_.make_watch();
    std::optional<Zxid> began;  // set once this member's node is deleted
    for (bool signed_off = false;;) {
        const ReadOptions watched{.watch = &watch};
        const auto [error, node] = co_await client_.get(lowest, watched, as_value);
        if (error == Errc::kNoNode && signed_off) co_return true;
        if (error == Errc::kNoNode) break;
        if (co_await retry_in_new_session(client_, error, deadline)) continue;
        throw_if(error, lowest);
        if (!began) began = client_.last_zxid();
        co_await own.remove();
        const auto event = co_await next_stale(watch, deadline, next_until);
        if (!event) co_return false;
        signed_off = event->type == client::EventType::kDataChanged;
    }
    co_return co_await leave_by_listing(own, began, deadline);
}

/// Members that are newer than `began` may belong to the next round, which waits for this member.
asio::awaitable<bool> DoubleBarrier::leave_by_listing(OwnNode& own, std::optional<Zxid> began, Deadline deadline) {
    auto watch = client_.make_watch();
    std::optional<Names> others;
    for (;;) {
        const auto members = co_await list_members(deadline);
        const bool present = members.contains(own.name());
        if (!others) {
            others = members;
            others->erase(std::string(own.name()));
            if (began) others = co_await created_up_to(*began, *others);
        }
        std::erase_if(*others, [&](const std::string& name) { return !members.contains(name); });
        if (others->empty()) {
            co_await finish_round(own, members);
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

asio::awaitable<DoubleBarrier::Names> DoubleBarrier::created_up_to(Zxid zxid, Names members) {
    const std::vector<std::string> names(members.begin(), members.end());
    const auto nodes = co_await get_together(client_, children_of(path_, names));
    for (std::size_t i = 0; i < names.size(); ++i)
        if (const auto& node = nodes[i]; !node || node->stat.czxid > zxid) members.erase(names[i]);
    co_return members;
}

/// Deletes `ready` together with the last member's node. If `ready` stayed longer, a member of the next round could
/// enter alone. `members` are those of the last listing.
asio::awaitable<void> DoubleBarrier::finish_round(OwnNode& own, const Names& members) {
    for (bool signs_off = members.size() == 1; members.contains(own.name()); signs_off = false) {
        client::Multi multi;
        if (signs_off) multi.set(own.path(), {});
        multi.remove(ready_path_).remove(own.path());
        const auto [error, results] = co_await client_.multi(multi, {}, as_value);
        if (!error) {
            own.forget();
            co_return;
        }
        if (!signs_off || error != Errc::kNoAuth) break;  // an ACL need not allow writing
    }
    co_await own.remove();
    // If the member that should have been the last one has died, `ready` still exists.
    const auto ready = co_await client_.exists(ready_path_);
    if (!ready || ready->czxid != ready_czxid_) co_return;
    const auto [error] = co_await client_.remove(ready_path_, {}, as_value);
    if (error != Errc::kNoNode) throw_if(error, ready_path_);
}

}  // namespace zabd::recipes
