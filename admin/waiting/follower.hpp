// One request's place in the feed of a subtree (wire/feed.hpp), which it reads by lookups.
//
// Use       next() waits for the next batch. A request that waits for several things calls ask(), which wakes its
//           exchange when the answer is there, and then take().
// Bounds    Nothing is queued: a request that does not ask falls behind in the log. A lookup that waits is answered with
//           a few KiB at most, because thousands may wake at once. For the rest of a batch, take() first reserves memory.
// Errors    take() and next() throw RequestFailed and NoMemory.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/services.hpp"
#include "admin/waiting/wait.hpp"
#include "base/assert.hpp"
#include "core/inspect/tree_query.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <memory>
#include <string>

namespace zabd::admin {

struct FeedBatch {
    wire::BatchStatus status = wire::BatchStatus::kComplete;
    std::string entries{};

    /// The feed cannot go on from its position.
    [[nodiscard]] bool failed() const {
        using enum wire::BatchStatus;
        return status == kTooOld || status == kOtherHistory || status == kNoAuth;
    }
    void for_each(auto&& visit) const {
        const bool whole = wire::for_each_entry<wire::FeedChange>(entries, visit);
        ZABD_ASSERT(whole);
    }
};

/// For a feed that takes the place of a watch (core::SubtreeQuery::as_watch).
[[nodiscard]] core::SubtreeQuery watch_of(std::string root, wire::Depth depth, bool with_lists);

class Follower {
public:
    /// Of the log, in one batch. A single transaction may exceed it.
    static constexpr std::size_t kBatchBytes = 128 << 10;

    /// `query` names the root and the scope. `services` must outlive the object.
    Follower(Services& services, const Call& call, core::SubtreeQuery query);
    ~Follower();
    Follower(const Follower&) = delete;
    Follower& operator=(const Follower&) = delete;

    /// All changes up to here have been taken.
    [[nodiscard]] wire::Position position() const { return query_.request.after; }
    /// This member has applied `position`. `is_latest`: it had applied nothing later a moment ago. Ends a lookup.
    void move_to(wire::Position position, bool is_latest);

    /// Begins a lookup, unless one is under way. If the follower has caught up, it waits for a change.
    void ask();
    [[nodiscard]] bool is_answered() const;
    /// Waits for the answer to ask(). The request's memory then has room for the batch as JSON.
    [[nodiscard]] boost::asio::awaitable<FeedBatch> take();

    /// A batch that has entries or has failed, or an empty one when the wait is over. It outlasts an election.
    [[nodiscard]] boost::asio::awaitable<FeedBatch> next(Wait& wait, Wait::Deadline deadline);

private:
    struct Lookup;
    void begin(bool waits, std::size_t bytes_max);
    void end_wait();
    void abandon();

    Services& services_;
    std::shared_ptr<const server::LocalClient> caller_;
    http::Exchange& exchange_;
    std::shared_ptr<http::Reservation> memory_;
    core::SubtreeQuery query_;
    std::shared_ptr<Lookup> lookup_;  // null: none is under way
    bool begun_ = false;
    bool caught_up_ = false;
};

}  // namespace zabd::admin
