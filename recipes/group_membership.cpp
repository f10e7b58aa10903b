#include "recipes/group_membership.hpp"

#include "recipes/paths.hpp"
#include "recipes/recheck.hpp"
#include "recipes/within.hpp"

#include <algorithm>
#include <span>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

namespace {

constexpr std::size_t kMembersPerRead = 64;  // nodes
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
    for (const auto& id : cache.children(path_)) {
        const auto& [data, stat] = *cache.find(child_of(path_, id));
        members[id] = data;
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
    for (std::span<const std::string> rest = children.names; !rest.empty();) {
        const auto batch = rest.first(std::min(rest.size(), kMembersPerRead));
        rest = rest.subspan(batch.size());
        client::MultiRead reads;
        for (const auto& id : batch) reads.get(child_of(path_, id));
        auto [failed, results] = co_await client_.multi_read(reads, {}, as_value);
        throw_if(failed, path_);
        for (std::size_t i = 0; i < batch.size(); ++i) {
            auto& node = results[i];
            if (node.error == Errc::kNoNode) continue;  // deleted since it was listed
            throw_if(node.error, child_of(path_, batch[i]));
            members[batch[i]] = std::move(node.data);
        }
    }
    co_return members;
}

}  // namespace zabd::recipes
