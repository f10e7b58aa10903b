// I-FEED: a follower (follower.hpp) that applies a snapshot and its feed has, at every position, exactly what its caller
// could see of the model there, and the last state in the end.
//
// - It gets no name or value that it could not read at the entry's zxid, or may not read when the entry is sent. For a
//   feed, a node that is gone counts with its last ACL.
// - It gets every change that it could see, in order, or kReadAgain for it in the same transaction.
// - kReadAgain, kNoAuth, kTooOld and kOtherHistory each have a reason. A position from before a restore is refused.
#pragma once

#include "tests/sim/checkers/checker.hpp"
#include "wire/feed.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

/// Whether the request is one of wire/feed.hpp.
[[nodiscard]] inline bool is_about_subtree(wire::OpCode op, std::string_view body) {
    return op == wire::OpCode::kExists && body.ends_with(wire::kSubtreeMark);
}
[[nodiscard]] bool is_within(std::string_view path, std::string_view root);

enum class Caller : std::uint8_t { kAnybody, kFriend, kSuper };

/// What a follower follows, and as whom.
struct Subject {
    std::size_t follower = 0;
    Caller caller = Caller::kAnybody;
    std::string root;
    wire::Scope scope{};

    [[nodiscard]] bool may_read(std::int32_t permissions) const;
    /// The model does not know what servers write below /zookeeper, so nothing there is judged.
    [[nodiscard]] bool covers(std::string_view path) const;
    [[nodiscard]] bool covers_children_of(std::string_view path) const;
    [[noreturn]] void misled(std::string_view what) const;
};

/// A page of a snapshot, or a batch of a feed.
struct FeedBatch {
    wire::BatchHead head;
    std::string entries;
    ServerId server{};
    Zxid sent_first{};  // the server has sent it in a state from this one
    Zxid sent_last{};   // to this one
    Zxid log_begin{};   // no log of that server has begun later
    /// The server had not applied the position when it was asked. Or that is a restored state, whose id changes if the
    /// members were restored one by one.
    bool lagged = false;
};

struct ViewNode {
    bool readable = false;
    wire::Stat stat{};
    std::optional<std::string> data{};
};
struct View {
    std::map<std::string, ViewNode, std::less<>> nodes;  // by absolute path
    std::set<std::string, std::less<>> stale;            // nothing is known at or below these paths
    bool only_snapshot = true;

    [[nodiscard]] bool is_stale(std::string_view path) const;
};

class FeedsChecker final : public Checker {
public:
    /// The history has its origin, and no transaction yet. The references outlive this.
    FeedsChecker(const History& history, FeedCounts& counts);

    void on_committed(const Committed& committed, const Model& model) override;

    void check_node(const Subject& subject, const FeedBatch& page, const wire::SubtreeNode& node) const;
    /// `entries`: all that have this zxid. False: the transaction does not concern the subject.
    bool check_changes(const Subject& subject, const FeedBatch& batch, Zxid zxid,
                       std::span<const wire::FeedChange> entries) const;
    /// For a batch of a feed that has reached `position` with it.
    void check_status(const Subject& subject, const FeedBatch& batch, Zxid position) const;
    static void check_view(const Subject& subject, const View& view, const Model& model, Zxid zxid);

private:
    using LifeId = std::size_t;
    /// Of a node, from its creation to its deletion.
    struct Life {
        std::map<Zxid, std::int32_t> permissions;
        Zxid deleted = kZxidUnknown;
    };
    struct Change {
        std::optional<wire::EventType> type;  // nullopt: its ACL is set
        std::string path;
        std::vector<LifeId> lives;  // of "/", and of each node down to this one
    };
    struct Sight {
        bool name = true;
        bool value = true;
    };

    void begin_life(const std::string& path, Zxid zxid, std::int32_t permissions);
    [[nodiscard]] std::vector<LifeId> lives_to(std::string_view path, Zxid zxid) const;
    /// Whether the subject could read them in some state from `first` to `last`.
    [[nodiscard]] Sight sight_of(const Subject& subject, std::span<const LifeId> lives, Zxid first, Zxid last) const;
    [[nodiscard]] bool allows(const Subject& subject, const FeedBatch& batch, const Change& change,
                              const wire::FeedChange& entry) const;
    void check_read_again(const Subject& subject, const FeedBatch& batch, std::span<const Change> changes,
                          const wire::FeedChange& entry) const;

    const History& history_;
    FeedCounts& counts_;
    std::vector<Life> lives_;
    std::map<std::string, std::vector<LifeId>, std::less<>> lives_at_;  // by path, oldest first
    std::map<Zxid, std::vector<Change>> changes_;
    std::set<Zxid> acl_sets_;
};

}  // namespace zabd::sim
