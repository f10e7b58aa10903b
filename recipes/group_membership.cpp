#include "recipes/group_membership.hpp"

#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"
#include "recipes/recheck.hpp"
#include "recipes/within.hpp"

#include <algorithm>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

namespace {

constexpr TreeCacheOptions kCacheOfMembers{
    .nodes_max = SIZE_MAX, .bytes_max = SIZE_MAX, .events_max = 1, .children_only = true, .strict = true};

}  // namespace

PersistentEphemeral join_group(const client::Handle& client, std::string_view group, std::string_view id,
                               std::string data, client::AclList acl) {
    return {client, child_of(group, id), std::move(data), Leftover::kWait, std::move(acl)};
}

asio::awaitable<Group::Members> Group::members() { return across_sessions(&Group::read_members); }

asio::awaitable<Group::Members> Group::next() { return across_sessions(&Group::await_change); }

asio::awaitable<Group::Members> Group::across_sessions(asio::awaitable<Members> (Group::*attempt)()) {
    for (;;) {
        try {
            co_return co_await (this->*attempt)();
        } catch (const boost::system::system_error& failure) {
            if (failure.code() != Errc::kSessionExpired && failure.code() != Errc::kNotSent) throw;
        }
        co_await client_.connected();
    }
}

asio::awaitable<Group::Members> Group::await_change() {
    co_await client_.sync(path_);
    for (;;) {
        if (!cache_ || cache_->failure() || has_passed(recheck_at_)) {
            cache_.emplace(client_, path_, kCacheOfMembers);
            recheck_at_ = next_recheck(client_);
        }
        co_await cache_->settled();
        cache_->clear_events();
        if (auto members = members_if_changed(*cache_)) co_return *std::move(members);
        co_await within(time_left(recheck_at_), cache_->next());
    }
}

std::optional<Group::Members> Group::members_if_changed(const TreeCache& cache) {
    Members members;
    Versions versions;
    latest_join_ = {};
    for (const auto& id : cache.children(path_)) {
        const auto& [data, stat] = *cache.find(child_of(path_, id));
        members[id] = data;
        latest_join_ = std::max(latest_join_, stat.czxid);
        versions[id] = follow_ == Follow::kData ? std::pair(stat.mzxid, stat.mtime) : std::pair(stat.czxid, stat.ctime);
    }
    if (last_returned_ == versions) return std::nullopt;
    last_returned_ = std::move(versions);
    return members;
}

asio::awaitable<Group::Members> Group::read_members() {
    const auto [error, children] = co_await client_.children(path_, {.linearizable = true}, as_value);
    if (error != Errc::kNoNode) throw_if(error, path_);
    Members members;
    auto nodes = co_await get_together(client_, children_of(path_, children.names));
    for (std::size_t i = 0; i < nodes.size(); ++i)
        if (auto& node = nodes[i]) members[children.names[i]] = std::move(node->data);
    co_return members;
}

}  // namespace zabd::recipes
