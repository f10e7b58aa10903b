// What a move in several transactions leaves for the run that finishes it: the node TARGET.zabd-move.
//
// Why       It tells the target of an interrupted move from any other node, into which nothing may be merged. It is no
//           child of the target, where it would take a sequence number, and where the source's ACL might forbid it.
// Format    "zabd move CZXID UNCHANGED STOPPED SOURCE", and " (deleting)" after the copying. CZXID is the source's. A
//           copy has every write to its original up to the zxid UNCHANGED. The first run ended at the zxid STOPPED; 0
//           stands for the record's mzxid.
//           An atomic move needs a record only while its sequence counters advance. Each has a further line:
//           "SOURCE_COUNTER COUNTER IS_CONTAINER PATH", with the path below the target.
// Invariant The record and the target have one czxid. Each transaction of the move that copies or deletes also writes the
//           record, so a node of the target that is newer than STOPPED is no copy of the first run.
// Errors    Failure.
#pragma once

#include "ops/subtree/counters.hpp"
#include "ops/subtree/tree.hpp"

#include <utility>
#include <vector>

namespace zabd::ops::subtree {

class MoveRecord {
public:
    enum class Phase : std::uint8_t { kCopying, kDeleting };

    MoveRecord(std::string from, std::string to);

    /// Call it first.
    boost::asio::awaitable<void> read(client::Client& client);
    /// Whether an interrupted move has left only its record.
    [[nodiscard]] bool source_is_gone() const { return source_is_gone_; }
    [[nodiscard]] bool is_of(const wire::Stat& source, const LookedUp& target) const;

    /// The counters of the target that an atomic move has yet to advance.
    [[nodiscard]] const NeededCounters::ByPath& counters() const { return counters_; }
    [[nodiscard]] bool has_counters() const { return !counters_.empty(); }
    void note_counters(NeededCounters::ByPath counters) { counters_ = std::move(counters); }

    /// For a new move.
    void begin(Zxid source_czxid, Zxid unchanged);
    /// In the transaction that creates the target. It replaces the record of a move whose target was deleted.
    void add_creation(Transaction& part) const;
    void add_progress(Transaction& part, Phase phase) const;
    boost::asio::awaitable<void> remove(client::Client& client) const;

    /// `copies` have the paths of the target, and the stats of their originals. Removes those that exist. If one differs
    /// from its original, the side that was written wins. If both were, this throws kBadVersion.
    boost::asio::awaitable<void> reconcile(client::Client& client, std::vector<FoundNode>& copies) const;

private:
    [[nodiscard]] std::string text(Phase phase) const;
    boost::asio::awaitable<void> reconcile_node(client::Client& client, const FoundNode& wanted, const LookedUp& found,
                                                bool same_data) const;

    std::string from_, to_, path_;
    Zxid source_czxid_;
    Zxid unchanged_;
    Zxid stopped_;
    NeededCounters::ByPath counters_;
    std::optional<wire::Stat> found_;  // of a record, whatever its source is
    bool has_this_source_ = false;
    bool source_is_gone_ = false;
};

}  // namespace zabd::ops::subtree
