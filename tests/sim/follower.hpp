// A user of wire/feed.hpp: it reads a subtree, follows it, and lets FeedsChecker judge every entry and every state that
// they give. After kReadAgain it reads anew, at once or later. Now and then it turns to another subject.
//
// A Client carries its requests over a connection, or a LookupCarrier as the HTTP endpoint does.
#pragma once

#include "tests/sim/checkers/feeds.hpp"
#include "tests/sim/server.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace zabd::sim {

class Follower {
public:
    struct Options {
        std::size_t id = 0;
        Caller caller = Caller::kAnybody;
        bool uses_lookups = false;
        Duration pause_max{0};                   // between its requests
        std::optional<wire::Position> former{};  // from before a restore: it first asks for that
    };
    /// The references outlive this.
    Follower(Stage& stage, const History& history, const FeedsChecker& checker, const Options& options);

    /// How long to wait before next().
    [[nodiscard]] Duration pause();
    /// The request is about root(). nullopt: it waits for a batch.
    [[nodiscard]] std::optional<wire::SubtreeRequest> next();
    void on_page(const FeedBatch& page);
    void on_batch(const FeedBatch& batch);
    /// What it has asked for will not come.
    void on_loss();

    /// From now on it keeps its subject, and is quick.
    void settle() { settled_ = true; }
    /// It asks no more. What still arrives is judged.
    void retire() { retired_ = true; }
    [[nodiscard]] bool retired() const { return retired_; }
    [[nodiscard]] bool settled() const { return settled_; }
    /// True also if it may not read its root.
    [[nodiscard]] bool has_last_state() const;
    [[nodiscard]] const Subject& subject() const { return subject_; }
    /// Up to which it has all changes. nullopt: it has no complete snapshot.
    [[nodiscard]] std::optional<wire::Position> position() const;

private:
    /// kAsks: its feed has ended, and goes on from position_.
    enum class State : std::uint8_t { kEmpty, kReads, kAsks, kFollows };

    void choose_subject();
    [[nodiscard]] wire::SubtreeRequest request(wire::SubtreeRequest::Action action) const;
    void apply(const wire::FeedChange& change);
    void advance(const FeedBatch& batch);

    Stage& stage_;
    const History& history_;
    const FeedsChecker& checker_;
    Options options_;
    Subject subject_;
    State state_ = State::kEmpty;
    std::int64_t id_;
    std::size_t pages_due_ = 0;
    std::optional<wire::Position> position_;  // in kReads, nullopt before the first page
    View view_;
    Model model_;        // at position_
    ServerId server_{};  // of the last batch
    bool refused_ = false;
    bool settled_ = false;
    bool retired_ = false;
};

class LookupCarrier {
public:
    /// The stage and the follower outlive this.
    LookupCarrier(Stage& stage, Follower& follower, std::vector<Server*> servers)
        : stage_(stage), follower_(follower), servers_(std::move(servers)) {}

    void start();

private:
    void ask();

    Stage& stage_;
    Follower& follower_;
    std::vector<Server*> servers_;
    Server* server_ = nullptr;
    std::uint64_t lookups_ = 0;  // numbers the one whose answer counts
};

}  // namespace zabd::sim
