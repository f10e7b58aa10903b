// The feeds of this server's clients (wire/feed.hpp): when each is served, and when it ends. Not replicated.
//
// Rules     A feed is served in its client's turns, as fast as the client reads. A connection's feed sends frames. A
//           lookup's feed ends with its first batch (core/inspect/tree_query.hpp).
//           A feed that has sent everything waits for a change in its scope, and its position is the applied zxid
//           meanwhile. A connection hears of that position every kProgressInterval.
//           Feeds need a leader. They are interrupted when it is lost, and during a hot restart, so none is handed over.
// Bounds    A connection's feed counts as a watch of its root, for limits and metrics. Its bytes are charged to its
//           tenants afterwards, which delays the request that renews its window.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/feeds/acl_changes.hpp"
#include "core/feeds/change_reader.hpp"
#include "core/feeds/committed_log.hpp"
#include "core/feeds/waiting_feeds.hpp"
#include "wire/feed.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::core {

class Feeds {
public:
    static constexpr Millis kProgressInterval{2'000};

    /// All of it outlives the feeds.
    struct Parts {
        const MemberRole& role;
        ConnectionTable& connections;
        std::function<void(Client&)> give_turn;
        Replies& replies;
        Limiter& limiter;
        ClientWatches& watches;
        const znode::EventReplayBuffer& replay_buffer;
    };
    Feeds(const CoreContext& core, const Parts& parts);

    /// `root` is a valid path. False: a limit forbids it. `waits`: it sends no batch only to say that it is complete.
    [[nodiscard]] bool follow(Client& client, std::string_view root, const wire::SubtreeRequest& request, bool waits,
                              Outputs& out);
    void close(ConnectionId connection, std::int64_t id);
    void drop(ConnectionId connection);
    /// The feed of this lookup ends in its next turn, even without a change.
    void end_wait(ConnectionId lookup);

    /// In a connection's turn: serves one of its feeds. False: none can go on until the client is woken again.
    [[nodiscard]] bool send_next(Client& client, Outputs& out);
    /// In a lookup's turn. nullopt: it has nothing to say yet. While Client::due_feeds has an id, give it another turn.
    [[nodiscard]] std::optional<SubtreeAnswer> answer(Client& client, Outputs& out);

    /// Follows StateMachine::changes(), also during recovery.
    void applied(const Applied& applied);
    void state_replaced() { acl_changes_.forget(core_.zxid_applied()); }
    void on(const LogRead& read, Outputs& out);
    void time_passed();
    void interrupt_all();
    void set_hot_restarting(bool now);
    /// A hot restart has to wait for feeds that are not yet told of their end.
    [[nodiscard]] bool are_ending() const { return hot_restarting_ && !feeds_.empty(); }

private:
    using Key = std::pair<ConnectionId, std::int64_t>;
    struct Feed {
        /// kDue: Client::due_feeds has its id.
        enum class State : std::uint8_t { kNew, kDue, kWaiting, kAwaitsLog };

        Key key;
        std::string root;
        wire::Scope scope;
        FeedCursor cursor;
        HistoryId history;
        State state = State::kNew;
        bool owes_position = false;  // until it has sent a batch that is complete
        std::optional<wire::BatchStatus> end{};
        std::size_t place = 0;  // see WaitingFeeds
        std::list<Feed*>::iterator in_log_queue{};
        bool with_lists = false;  // see SubtreeQuery
        // Only of a connection's feed:
        std::size_t window_bytes = 0;  // left
        Zxid told{};
        Instant told_at{};
        std::optional<std::list<Feed*>::iterator> in_silence{};
    };

    [[nodiscard]] bool count_as_watch(const Client& client, std::string_view root, Outputs& out);
    [[nodiscard]] WaitingFeeds<Feed>& waiting_for(const Feed& feed) {
        return feed.with_lists ? waiting_with_lists_ : waiting_;
    }
    void remove(Feed& feed);
    /// Serves the feed in its client's next turn. If it was waiting, it has missed nothing up to the applied zxid.
    void wake(Feed& feed);
    void make_due(Feed& feed);
    void end(Feed& feed, wire::BatchStatus status);
    /// nullptr: there is none.
    [[nodiscard]] Feed* take_due(Client& client);

    struct Served {
        std::optional<wire::BatchHead> head{};  // nullopt: it has nothing to say
        bool blocked = false;                   // by the send buffers
        std::size_t bytes_wanted = 0;           // see SubtreeAnswer
    };
    /// Appends entries to `bytes`. Unless the batch ends the feed, the feed is in its next state afterwards.
    [[nodiscard]] Served serve(Feed& feed, Client& client, std::string& bytes, Outputs& out);
    void read_log(Outputs& out);

    CoreContext core_;
    Parts parts_;
    CommittedLog log_;
    AclChanges acl_changes_;
    ChangeReader reader_;

    std::map<Key, Feed> feeds_;
    WaitingFeeds<Feed> waiting_;
    WaitingFeeds<Feed> waiting_with_lists_;
    std::list<Feed*> awaiting_log_;                                      // the oldest first
    std::list<Feed*> silence_;                                           // connections' feeds, by told_at
    std::map<std::pair<ConnectionId, std::string>, std::size_t> roots_;  // how many feeds share a watch
    std::size_t bytes_ = 0;                                              // of connections' feeds
    bool hot_restarting_ = false;
};

}  // namespace zabd::core
