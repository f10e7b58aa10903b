// The events of `watch`: from a feed, or from a persistent watch if the server has no feeds.
//
// Rules     Without `recursive`, these are the events of a persistent watch: of the node, and of its list of children.
//           If a member has no feeds, or its log lacks the position, the other servers are tried first.
//           No gap is silent. It is an error if the follower is `exact`, and otherwise an event.
// Errors    Failure: kNotAllowed if the root may not be read, at the beginning or later.
#pragma once

#include "programs/zabctl/context.hpp"
#include "recipes/feed.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {

struct Followed {
    std::string path;
    bool recursive = false;
    bool values = false;
    bool exact = false;         // it needs a feed, and fails at a gap
    bool prefers_feed = false;  // at the beginning too, it tries the other servers for one
    std::optional<wire::Position> since{};
};

struct WatchEvent {
    client::Event event;  // kLagged with a path: changes at and below it may be missing
    std::int64_t time_ms = 0;
    bool readable = true;
    std::optional<std::string> data{};
    /// Of a feed. To resume there misses no later event. Within a transaction, it is the position before that.
    std::optional<wire::Position> position{};
};

class Follower {
public:
    /// The context outlives this.
    Follower(Context& context, Followed followed) : context_(context), followed_(std::move(followed)) {}

    /// From its return on, no change is missed.
    boost::asio::awaitable<void> begin();
    /// The events of whole transactions; none if only the position has moved. It may be called again after it was
    /// cancelled.
    boost::asio::awaitable<std::vector<WatchEvent>> next();
    /// After the events so far. nullopt: it uses a watch.
    [[nodiscard]] std::optional<wire::Position> position() const { return position_; }

    /// Drops the changes that a read at this position has shown. Only for a feed.
    void skip_to(wire::Position position);
    /// Drops the events that a watch has queued. False: there were none.
    bool drop_queued();
    /// Whether what the event tells may differ from an earlier read.
    [[nodiscard]] bool is_change(const WatchEvent& event) const;

    /// Warns of the nodes below the root that the caller may not read.
    boost::asio::awaitable<void> report_unreadable();

    [[nodiscard]] const Followed& followed() const { return followed_; }
    [[nodiscard]] client::Client& client() const { return *client_; }
    [[nodiscard]] bool of_keeper() const { return of_keeper_; }

private:
    boost::asio::awaitable<void> begin_now();
    /// False: the server has no feeds.
    boost::asio::awaitable<bool> begin_feed();
    /// False: all have been tried.
    [[nodiscard]] bool try_next_server();
    boost::asio::awaitable<void> begin_after_gap();
    boost::asio::awaitable<std::vector<WatchEvent>> next_of_feed();
    boost::asio::awaitable<std::vector<WatchEvent>> next_of_watch();
    [[nodiscard]] std::optional<WatchEvent> event_of(recipes::Change change) const;
    boost::asio::awaitable<void> require_readable_root();
    /// For an error after which the feed cannot go on.
    [[nodiscard]] Failure failure_at_gap(const boost::system::error_code& error) const;

    Context& context_;
    Followed followed_;
    client::Client* client_ = nullptr;
    bool of_keeper_ = false;
    std::optional<recipes::Feed> feed_;
    std::optional<wire::Position> position_;
    client::Watch watch_;  // beside a feed, it only tells the states of the connection
    bool has_gap_ = false;
    bool root_was_seen_ = false;
    std::size_t servers_tried_ = 0;                             // since the last one that has served
    std::optional<std::pair<Zxid, std::int32_t>> checked_acl_;  // the root's czxid and aversion
};

}  // namespace zabd::zabctl
