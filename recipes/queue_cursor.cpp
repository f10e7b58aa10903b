// The finder of a plain queue. It computes where the first free entry is, so its cost does not depend on the length of
// the queue, nor on how many entries rivals have got meanwhile.
//
// - The *candidates* are the free entries of the last listing, and then all numbers that the server has given since.
//   The Stat of the queue's path tells the last of these.
// - The Stats of both paths tell how many entries are free, as a claim has two nodes. If consumers go in order, those
//   are the last candidates. That is only a guess. A probe checks it, and a galloping search corrects it.
// - A consumer without rivals never skips a candidate, so its order is exact.
// - If more entries are free than there are candidates, some were given back or skipped. A listing finds these *holes*,
//   but only at the end of a *pass* over the entries that were there at its start. So the entries of the pass share the
//   listing's cost, and an entry that is always given back does not hold up the others.
#include "recipes/paths.hpp"
#include "recipes/queue_finder.hpp"

#include <algorithm>
#include <deque>
#include <iterator>
#include <set>

namespace zabd::recipes {
namespace {

namespace asio = boost::asio;
using client::Errc;

constexpr std::int64_t kNodesPerClaim = 2;
constexpr std::int64_t kMissesMax = 8;   // candidates in a row that are probed one by one
constexpr std::int64_t kFewEntries = 8;  // a listing of so many costs no more than a probe

/// The number of the next sequential child. cversion counts creations and deletions, modulo 2^32.
std::int64_t children_created(const client::Stat& stat) {
    return (static_cast<std::uint32_t>(stat.cversion) + static_cast<std::uint32_t>(stat.num_children)) / 2;
}

/// What one request shows, all of the same moment.
struct Probe {
    client::Stat queue{};  // this and the next: zero if the node is missing
    client::Stat locks{};
    std::size_t clients_in_line = 0;
    std::optional<FreeEntry> entry{};  // the probed candidate, if it is free
    bool previous_is_free = false;

    /// Too high if Curator has claims, which have one node. Too low if the lock path has other children.
    [[nodiscard]] std::int64_t free_entries() const { return queue.num_children - locks.num_children / kNodesPerClaim; }
};

class Candidates {
public:
    Candidates() = default;
    Candidates(std::deque<std::string> listed, std::int64_t end) : listed_(std::move(listed)), next_(end), end_(end) {}

    [[nodiscard]] std::int64_t size() const { return std::ssize(listed_) + std::max<std::int64_t>(end_ - next_, 0); }
    /// At size(): the name that the next new entry gets.
    [[nodiscard]] std::string name(std::int64_t index) const {
        if (index < std::ssize(listed_)) return listed_[index];
        return plain_entry_name(next_ + index - std::ssize(listed_));
    }
    [[nodiscard]] bool has_reached(std::int64_t number) const { return listed_.empty() && next_ >= number; }

    void extend_to(std::int64_t end) { end_ = end; }
    void drop(std::int64_t count) {
        const auto of_listed = std::min(count, std::ssize(listed_));
        listed_.erase(listed_.begin(), listed_.begin() + of_listed);
        next_ += count - of_listed;
    }

private:
    std::deque<std::string> listed_;
    std::int64_t next_ = 0;  // the numbers from next_ to before end_ follow the listed names
    std::int64_t end_ = 0;
};

/// Chooses the candidates to probe in one look.
class Gallop {
public:
    [[nodiscard]] std::int64_t index() const { return index_; }

    /// The candidate before the probed one is free.
    void go_back() {
        free_ = index_ - 1;
        index_ = std::max(*free_ + 1 - step_, *free_ / 2);
        step_ *= 2;
    }
    /// The probed candidate is not free. It was dropped with all before it, and `size` are left.
    void go_on(std::int64_t size, std::int64_t guess) {
        free_ = free_ && *free_ > index_ ? std::optional(*free_ - index_ - 1) : std::nullopt;
        if (std::exchange(guessed_, true)) {
            index_ = std::min(step_, free_.value_or(size) / 2);
            step_ *= 2;
        } else {
            index_ = std::clamp<std::int64_t>(guess, 0, size - 1);
        }
    }

private:
    std::int64_t index_ = 0;
    std::int64_t step_ = 1;
    std::optional<std::int64_t> free_;  // the lowest index that was seen free
    bool guessed_ = false;
};

class QueueCursor final : public EntryFinder {
public:
    QueueCursor(const client::Handle& client, QueueLayout layout) : EntryFinder(client, std::move(layout)) {}

    asio::awaitable<QueueSight> look(Deadline deadline) override {
        while (const auto event = watch_.poll()) idle_ = idle_ && !makes_stale(*event);
        QueueSight sight;
        if (idle_) co_return sight;
        for (bool may_list = true;; may_list = false) {
            const bool needs_listing = co_await search(sight, may_list, deadline);
            if (!needs_listing) break;
            co_await list(deadline);
        }
        idle_ = !sight.entry && watch_.open();
        co_return sight;
    }

    asio::awaitable<void> wait(Deadline deadline) override {
        if (!watch_.open()) {
            watch_ = co_await watch_queue(client::kWatchCapacity, deadline);
            co_return;  // the last look was before the watch
        }
        const bool stale = co_await wait_until_stale(watch_, deadline);
        idle_ = idle_ && !stale;
    }

    void got_entry() override {
        known_.candidates.drop(1);
        known_.locks_created += kNodesPerClaim;
        stand_back();
    }

    void stand_back() override {
        watch_ = {};
        idle_ = false;
    }

private:
    /// All that is only valid until the queue's path is replaced.
    struct Known {
        Zxid czxid{};
        Candidates candidates{};
        bool placed = false;  // a look has ended, so no free entry that is older than the candidates was overlooked
        std::int64_t holes = 0;
        std::int64_t pass_end = 0;                         // an entry's number
        std::int64_t locks_created = 0;                    // unless a rival has made a claim since the last look
        std::optional<std::pair<Zxid, Zxid>> listed_at{};  // the pzxids of both paths
    };

    /// Drops the candidates before the first free one. True: list the queue, and search again.
    asio::awaitable<bool> search(QueueSight& sight, bool may_list, Deadline deadline) {
        auto& candidates = known_.candidates;
        Gallop gallop;
        for (std::int64_t misses = 0;;) {
            auto seen = co_await probe(gallop.index(), deadline);
            if (known_.czxid != seen.queue.czxid) {
                const bool was_known = known_.czxid != Zxid{};
                known_ = {.czxid = seen.queue.czxid};
                gallop = {};
                if (was_known) continue;
            }
            candidates.extend_to(children_created(seen.queue));
            sight.clients_in_line = seen.clients_in_line;
            const bool listing_helps = may_list && known_.listed_at != std::pair(seen.queue.pzxid, seen.locks.pzxid);
            if (seen.queue.czxid == Zxid{} && listing_helps) co_return true;  // which creates the path
            if (seen.previous_is_free) {
                gallop.go_back();
                continue;
            }
            if (seen.entry) {
                candidates.drop(gallop.index());
                const bool new_pass = settle(seen);
                if (new_pass && known_.holes > 0 && listing_helps) co_return true;
                sight.entry = std::move(seen.entry);
                sight.has_enough = std::cmp_greater(seen.free_entries(), seen.clients_in_line);
                co_return false;
            }
            sight.outrun = sight.outrun || candidates.size() > 0;
            candidates.drop(seen.queue.num_children == 0 ? candidates.size()
                                                         : std::min(gallop.index() + 1, candidates.size()));
            if (candidates.size() == 0) {
                settle(seen);
                const bool few = seen.queue.num_children > 0 && seen.queue.num_children <= kFewEntries;
                co_return listing_helps && (known_.holes > 0 || few);
            }
            ++misses;
            if (has_rivals(seen, misses) || gallop.index() > 0) {
                gallop.go_on(candidates.size(), candidates.size() - seen.free_entries() + known_.holes);
            } else if (listing_helps && (!known_.placed || misses > kMissesMax)) {
                co_return true;
            }
        }
    }

    /// A rival that takes entries leaves no trace but their absence.
    [[nodiscard]] bool has_rivals(const Probe& seen, std::int64_t misses) const {
        if (seen.clients_in_line > 0) return true;
        if (!known_.placed) return seen.locks.num_children > 0;
        return layout().has_claims() ? children_created(seen.locks) > known_.locks_created : misses > kMissesMax;
    }

    /// Notes the end of a search. True: a new pass begins.
    bool settle(const Probe& seen) {
        known_.placed = true;
        known_.holes = seen.free_entries() - known_.candidates.size();
        known_.locks_created = children_created(seen.locks);
        if (!known_.candidates.has_reached(known_.pass_end)) return false;
        known_.pass_end = children_created(seen.queue);
        return true;
    }

    asio::awaitable<Probe> probe(std::int64_t index, Deadline deadline) {
        const auto& paths = layout();
        auto name = known_.candidates.name(index);
        const auto previous = index > 0 ? known_.candidates.name(index - 1) : std::string();
        client::MultiRead reads;  // children() is the shortest way to ask whether a node exists
        reads.get(paths.path).get(paths.line_path).get(child_of(paths.path, name));
        if (paths.has_claims()) reads.get(paths.lock_path).children(child_of(paths.lock_path, name));
        if (index > 0) reads.children(child_of(paths.path, previous));
        if (index > 0 && paths.has_claims()) reads.children(child_of(paths.lock_path, previous));
        auto results = co_await read(std::move(reads), deadline);

        Probe seen;
        auto next = results.begin();
        const auto stat_of = [&](const std::string& path) {
            const auto& node = *next++;
            if (node.error != Errc::kNoNode) throw_if(node.error, path);
            return node.stat;
        };
        const auto is_missing = [&] { return next++->error == Errc::kNoNode; };
        seen.queue = stat_of(paths.path);
        seen.clients_in_line = next++->stat.num_children;
        auto& entry = *next++;
        if (paths.has_claims()) seen.locks = stat_of(paths.lock_path);
        const bool unclaimed = !paths.has_claims() || is_missing();
        if (unclaimed && entry.error != Errc::kNoNode) {
            throw_if(entry.error, child_of(paths.path, name));
            seen.entry = FreeEntry{std::move(name), std::move(entry.data), entry.stat};
        }
        seen.previous_is_free = index > 0 && !is_missing() && (!paths.has_claims() || is_missing());
        co_return seen;
    }

    asio::awaitable<void> list(Deadline deadline) {
        client::Children locks;
        if (layout().has_claims()) locks = co_await list_below(layout().lock_path, deadline);
        const auto children = co_await list_below(layout().path, deadline);
        const std::set<std::string_view> claimed(locks.names.begin(), locks.names.end());
        std::deque<std::string> free;
        for (auto& entry : parse_entries(QueueForm::kPlain, children.names))
            if (!claimed.contains(entry.name)) free.push_back(std::move(entry.name));
        const auto end = children_created(children.stat);
        known_ = {.czxid = children.stat.czxid,
                  .candidates = {std::move(free), end},
                  .placed = true,
                  .pass_end = end,
                  .locks_created = children_created(locks.stat),
                  .listed_at = std::pair(children.stat.pzxid, locks.stat.pzxid)};
    }

    Known known_;
    client::Watch watch_;  // open only while it is this consumer's turn to wait
    bool idle_ = false;    // the last look found no entry, and the watch has been silent since
};

}  // namespace

std::unique_ptr<EntryFinder> make_queue_cursor(const client::Handle& client, QueueLayout layout) {
    return std::make_unique<QueueCursor>(client, std::move(layout));
}

}  // namespace zabd::recipes
