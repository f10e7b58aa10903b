#include "recipes/group_membership.hpp"

#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"
#include "recipes/waiting.hpp"

#include <utility>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

namespace {

constexpr TreeCacheOptions kCacheOfMembers{
    .nodes_max = SIZE_MAX, .bytes_max = SIZE_MAX, .children_only = true, .strict = true};

}  // namespace

PersistentEphemeral join_group(const client::Handle& client, std::string_view group, std::string_view id,
                               std::string data, client::AclList acl) {
    return {client, child_of(group, id), std::move(data), Leftover::kWait, std::move(acl)};
}

template <class Result>
asio::awaitable<Result> Group::across_sessions(asio::awaitable<Result> (Group::*attempt)()) {
    for (;;) {
        try {
            co_return co_await (this->*attempt)();
        } catch (const boost::system::system_error& failure) {
            if (failure.code() != Errc::kSessionExpired && failure.code() != Errc::kNotSent) throw;
        }
        co_await client_.connected();
    }
}

asio::awaitable<Group::Members> Group::members() { return across_sessions(&Group::read_members); }

asio::awaitable<std::vector<Group::Change>> Group::next_changes() { return across_sessions(&Group::await_changes); }

asio::awaitable<Group::Members> Group::next() {
    for (;;) {
        auto changes = co_await next_changes();
        bool due = !members_ || follow_ == Follow::kData;
        if (!members_) members_.emplace();
        for (auto& [id, data, joins] : changes) {
            due = due || joins || !data;
            if (data) {
                (*members_)[id] = *std::move(data);
            } else {
                members_->erase(id);
            }
        }
        if (due) co_return *members_;
    }
}

asio::awaitable<std::vector<Group::Change>> Group::await_changes() {
    if (!cache_ || cache_->failure()) {
        co_await client_.sync(path_);
        cache_.emplace(client_, path_, kCacheOfMembers);
        touched_.reset();
    }
    for (const bool first = !reported_;;) {
        if (touched_ && touched_->empty()) {
            const auto event = co_await cache_->next();
            note(event);
        }
        co_await cache_->settled();
        if (auto changes = take_changes(); first || !changes.empty()) co_return changes;
    }
}

void Group::note(const TreeEvent& event) {
    if (event.type == TreeEvent::Type::kLagged) touched_.reset();
    if (touched_ && event.path.size() > path_.size()) touched_->insert(event.path.substr(event.path.rfind('/') + 1));
}

std::vector<Group::Change> Group::take_changes() {
    for (const auto& event : cache_->take_events()) note(event);
    if (!reported_) reported_.emplace();
    if (!touched_) {
        const auto present = cache_->children(path_);
        touched_.emplace(present.begin(), present.end());
        for (const auto& [id, stat] : *reported_) touched_->insert(id);
    }
    std::vector<Change> changes;
    for (const auto& id : std::exchange(*touched_, {})) {
        const auto* node = cache_->find(child_of(path_, id));
        if (!node) {
            if (reported_->erase(id) != 0) changes.push_back({id, std::nullopt});
            continue;
        }
        // The times count too, because a restored ensemble may repeat a zxid.
        const auto& now = node->stat;
        const auto before = std::exchange((*reported_)[id], now);
        const bool joins = before.czxid != now.czxid || before.ctime != now.ctime;
        if (joins || before.mzxid != now.mzxid || before.mtime != now.mtime) changes.push_back({id, node->data, joins});
    }
    return changes;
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
