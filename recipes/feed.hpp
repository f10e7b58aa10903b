// The changes at and below a path after a position, in commit order and without a gap (wire/feed.hpp).
//
//     Feed feed(client, "/app", position);
//     for (;;) for (const auto& change : (co_await feed.next()).list) use(change);
//
// Rules     It goes on by itself after a lost connection, leader or session, at whichever member. A position comes from a
//           subtree::Snapshot, or from an earlier feed.
// Bounds    If the program does not call next(), the server stops after a few MiB, and the feed falls behind.
// Errors    next() throws kPositionTooOld and kOtherHistory: begin again with a snapshot. kNoAuth: for the root.
//           kUnimplemented: the server is ZooKeeper or zabd 0.6. kSystemError: a limit on watches. It may be called again.
// Threads   the client's executor. Only one next() at a time, which has to end before the feed is destroyed.
#pragma once

#include "client/client.hpp"
#include "recipes/attempts.hpp"
#include "wire/feed.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes {

using wire::ChangeType;
using wire::Position;

struct Change {
    ChangeType type{};
    std::string path;
    Zxid zxid{};  // the changes of one transaction have the same
    std::int64_t time_ms = 0;
    std::optional<std::string> data{};  // kCreated, kChanged; nullopt: null data
    std::int32_t version = 0;           // kChanged
    std::int64_t ephemeral_owner = 0;   // kCreated
};

struct Changes {
    enum class State : std::uint8_t {
        kBehind,       // more follows at once
        kCurrent,      // the member had no later change
        kInterrupted,  // no member feeds it at the moment
    };
    std::vector<Change> list{};  // of whole transactions; empty if there is only a new position or state
    Position position{};         // after them
    State state = State::kInterrupted;
};

class Feed {
public:
    /// It sends no request before the first next().
    Feed(const client::Handle& client, std::string path, Position after, wire::Scope scope = {});
    Feed(const Feed&) = delete;
    Feed& operator=(const Feed&) = delete;
    ~Feed();

    /// Returns with each batch. One comes when the feed has caught up, after add_auth, and every few seconds if only the
    /// position moves.
    boost::asio::awaitable<Changes> next();
    /// Makes a batch come soon that is kCurrent, with a position of at least the client's last_zxid().
    void refresh();
    /// A next() that waits throws kWatchClosed, at once or after its pause or request.
    void close();

    [[nodiscard]] Position position() const { return position_; }

private:
    /// False: no server has accepted it this time.
    boost::asio::awaitable<bool> ask();
    [[nodiscard]] wire::SubtreeRequest request() const;
    [[nodiscard]] client::ReadOptions options();
    [[nodiscard]] Changes handle_batch(std::string_view batch);

    client::Handle client_;
    std::string path_;
    wire::Scope scope_;
    Position position_;
    std::int64_t id_;
    client::Watch watch_;
    bool asked_ = false;   // a server sends batches, as far as we know
    bool pauses_ = false;  // before the next request
    Backoff backoff_{client::Millis{1'000}};
};

}  // namespace zabd::recipes
