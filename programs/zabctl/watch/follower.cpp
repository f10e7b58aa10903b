#include "programs/zabctl/watch/follower.hpp"

#include "client/completion.hpp"
#include "client/hosts.hpp"
#include "ops/subtree/state_reader.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/commands/export_format.hpp"
#include "programs/zabctl/skipped_nodes.hpp"
#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"

#include <fmt/format.h>

#include <chrono>

namespace zabd::zabctl {

namespace asio = boost::asio;
using client::Errc;
using client::EventType;

namespace {

constexpr std::size_t kQueuedEventsMax = 65'536;
constexpr client::Millis kPermissionInterval{2'000};
constexpr std::int32_t kCheckedNodesMax = 50'000;

WatchEvent happening_now(client::Event event) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return {std::move(event), std::chrono::duration_cast<client::Millis>(now).count()};
}

bool ends_feed(const boost::system::error_code& error) {
    return error == Errc::kPositionTooOld || error == Errc::kOtherHistory || error == Errc::kUnimplemented;
}

}  // namespace

asio::awaitable<void> Follower::begin() {
    require_valid_path(followed_.path);
    client_ = co_await context_.client();
    of_keeper_ = co_await is_keeper(context_);
    watch_ = client_->make_watch(kQueuedEventsMax);
    co_await at(followed_.path, begin_now());
    if (!feed_ && followed_.exact) throw failure_at_gap(make_error_code(Errc::kUnimplemented));
    if (feed_ && followed_.since) skip_to(*followed_.since);
    if (followed_.exact && !root_was_seen_) context_.output.warning(followed_.path + " does not exist now");
    has_gap_ = !feed_ && followed_.since;
    if (feed_) drop_queued();  // the states of the servers that were tried
}

asio::awaitable<void> Follower::begin_now() {
    feed_.reset();
    position_.reset();
    for (bool asks = !of_keeper_; asks; asks = followed_.prefers_feed && try_next_server())
        if (co_await begin_feed()) co_return;
    co_await client_->arm(watch_, followed_.path, followed_.recursive);
    co_await require_readable_root();
}

asio::awaitable<bool> Follower::begin_feed() {
    const wire::Scope only_root{.depth = wire::Depth::kNode, .values = false};
    recipes::subtree::Snapshot snapshot(*client_, followed_.path, only_root);
    try {
        while (co_await snapshot.next()) root_was_seen_ = true;
    } catch (const boost::system::system_error& failure) {
        if (failure.code() != Errc::kUnimplemented) throw;
        co_return false;
    }
    skip_to(snapshot.position());
    servers_tried_ = 0;
    co_return true;
}

bool Follower::try_next_server() {
    const auto servers = client::ConnectionString::parse(context_.settings.server);
    if (!servers || ++servers_tried_ >= servers->hosts.size()) return false;
    client_->drop_connection();
    return true;
}

asio::awaitable<void> Follower::begin_after_gap() {
    for (recipes::Backoff backoff;; co_await recipes::pause_for(backoff.next())) {
        const auto error = co_await recipes::outcome_of(begin_now());
        if (!error) co_return;
        if (!recipes::is_retryable(error)) throw failure_of(error, followed_.path);
    }
}

void Follower::skip_to(wire::Position position) {
    const auto depth = followed_.recursive ? wire::Depth::kAll : wire::Depth::kChildren;
    feed_.emplace(*client_, followed_.path, position, wire::Scope{.depth = depth, .values = followed_.values});
    position_ = position;
}

bool Follower::drop_queued() {
    bool any = false;
    while (watch_.poll()) any = true;
    return any;
}

bool Follower::is_change(const WatchEvent& event) const {
    return event.event.type != EventType::kState || (!feed_ && event.event.state == client::State::kConnected);
}

asio::awaitable<std::vector<WatchEvent>> Follower::next() {
    while (!has_gap_) {
        try {
            auto events = feed_ ? next_of_feed() : next_of_watch();
            co_return co_await std::move(events);
        } catch (const boost::system::system_error& failure) {
            if (!ends_feed(failure.code())) throw failure_of(failure.code(), followed_.path);
            if (failure.code() != Errc::kOtherHistory && try_next_server()) {
                skip_to(*position_);
                continue;
            }
            if (followed_.exact) throw failure_at_gap(failure.code());
            context_.output.warning(failure_at_gap(failure.code()).what());
            has_gap_ = true;
        }
    }
    co_await begin_after_gap();
    has_gap_ = false;
    std::vector<WatchEvent> events{happening_now({.type = EventType::kLagged, .path = followed_.path})};
    events.back().position = position_;
    co_return events;
}

asio::awaitable<std::vector<WatchEvent>> Follower::next_of_feed() {
    auto changes = co_await feed_->next();
    if (changes.state != recipes::Changes::State::kInterrupted) servers_tried_ = 0;
    std::vector<WatchEvent> events;
    while (auto state = watch_.poll()) events.push_back(happening_now(*std::move(state)));
    for (auto& change : changes.list)
        if (auto event = event_of(std::move(change))) events.push_back(*std::move(event));
    for (auto event = events.begin(); event != events.end(); ++event) {
        const auto zxid = event->event.zxid;
        if (event->event.type == EventType::kState) continue;
        if (event + 1 == events.end() || event[1].event.zxid != zxid) position_ = {changes.position.history, zxid};
        event->position = position_;
    }
    position_ = changes.position;
    co_return events;
}

std::optional<WatchEvent> Follower::event_of(recipes::Change change) const {
    using enum recipes::ChangeType;
    WatchEvent result{{.type = EventType::kLagged, .path = std::move(change.path), .zxid = change.zxid},
                      change.time_ms};
    auto& event = result.event;
    if (change.type == kReadAgain) return result;
    if (!followed_.recursive && event.path != followed_.path) {
        if (change.type == kChanged) return std::nullopt;
        event.type = EventType::kChildrenChanged;
        event.path = followed_.path;
        return result;
    }
    event.type = change.type == kChanged   ? EventType::kDataChanged
                 : change.type == kDeleted ? EventType::kDeleted
                                           : EventType::kCreated;
    result.readable = change.type != kCreatedUnreadable;
    if (followed_.values && (change.type == kCreated || change.type == kChanged))
        result.data = std::move(change.data).value_or("");
    return result;
}

/// A watch says nothing when its node becomes unreadable, so a quiet one looks at that node now and then.
asio::awaitable<std::vector<WatchEvent>> Follower::next_of_watch() {
    std::vector<WatchEvent> events;
    auto event = co_await client::next_until(watch_, recipes::deadline_in(kPermissionInterval));
    if (!event && client_->state() == client::State::kConnected) {
        const auto error = co_await recipes::outcome_of(require_readable_root());
        if (!recipes::is_retryable(error)) recipes::throw_if(error);
    }
    if (event) events.push_back(happening_now(*std::move(event)));
    co_return events;
}

/// Up to ZooKeeper 3.8, `exists` ignores the ACL.
asio::awaitable<void> Follower::require_readable_root() {
    const auto stat = co_await client_->exists(followed_.path);
    if (!stat || checked_acl_ == std::pair(stat->czxid, stat->aversion)) co_return;
    const auto [error, node] = co_await client_->get(followed_.path, client::kAsValue);
    if (error != Errc::kNoNode) recipes::throw_if(error);
    checked_acl_ = {stat->czxid, stat->aversion};
}

asio::awaitable<void> Follower::report_unreadable() {
    if (!followed_.recursive) co_return;
    const auto unchecked = [&](std::string_view why) {
        context_.output.message(
            fmt::format("zabctl: nodes that you may not read have no events, and {} to look for them", why));
    };
    const auto [error, count] = co_await client_->count_descendants(followed_.path, client::kAsValue);
    if (error == Errc::kNoNode || (!error && count == 0)) co_return;
    if (error) co_return unchecked("it was not possible");
    if (count > kCheckedNodesMax) co_return unchecked("the subtree is too large");
    SkippedNodes hidden;
    ops::subtree::StateReader reader(*client_, followed_.path,
                                     {.unreadable = recipes::subtree::Unreadable::kSkipBelowRoot}, of_keeper_);
    try {
        while (auto visit = co_await reader.next())
            if (!visit->readable) hidden.add(std::move(visit->path));
    } catch (const recipes::subtree::Failure& failure) {
        if (client::for_handler(failure.error) == asio::error::operation_aborted) throw;
        if (failure.error != Errc::kNoNode) unchecked("it was not possible");
    }
    if (!hidden.empty()) context_.output.warning("no events come from " + hidden.text());
}

Failure Follower::failure_at_gap(const boost::system::error_code& error) const {
    if (error == Errc::kUnimplemented)
        return {kFailed, fmt::format("the server {} has no change feed, so it has no positions: that needs zabd 0.7 or "
                                     "later",
                                     client_->server())};
    const bool too_old = error == Errc::kPositionTooOld;
    return {
        too_old ? kPositionTooOld : kOtherHistory,
        fmt::format("position {} is {}; read {} again", wire::position_text(*position_),
                    too_old ? "older than the server's log" : "mistyped, from before a restore, or of another ensemble",
                    followed_.path)};
}

}  // namespace zabd::zabctl
