// Follows a tree with a snapshot and its feed. The copy is always a state that the tree had.
#include "recipes/attempts.hpp"
#include "recipes/feed.hpp"
#include "recipes/subtree/snapshot.hpp"
#include "recipes/tree_source.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::State;

namespace {

class TreeByFeed final : public TreeSource {
public:
    explicit TreeByFeed(TreeCopy& copy)
        : copy_(copy), scope_{.depth = copy.options().children_only ? wire::Depth::kChildren : wire::Depth::kAll} {}

    asio::awaitable<void> follow() override;
    bool has_reached(Zxid zxid) override { return reached_ >= zxid; }
    void refresh() override {
        if (feed_) feed_->refresh();
    }
    void close() override {
        if (feed_) feed_->close();
    }

private:
    static constexpr client::Millis kLoadPauseMax{1'000};
    static constexpr client::Millis kQuietTime{10'000};  // after which a snapshot no longer counts as recent

    /// Begins a feed, unless the root may not be read.
    asio::awaitable<void> load();
    /// Keeps constant changes of ACLs from making the cache spin.
    [[nodiscard]] Deadline next_load();
    [[nodiscard]] bool calls_for_snapshot(const boost::system::error_code& error) const;
    /// False: the copy needs a new snapshot.
    [[nodiscard]] bool apply(std::vector<Change> changes);
    [[nodiscard]] bool handle_progress(const Changes& changes);
    void set_current(Zxid zxid);

    TreeCopy& copy_;
    wire::Scope scope_;
    std::optional<Feed> feed_;  // its position is that of the copy
    Zxid reached_;
    Deadline stale_at_ = kNever;   // unless the feed catches up before
    std::uint64_t loaded_on_ = 0;  // Standing::connection
    std::uint64_t loaded_as_ = 0;  // Counters::identities
    bool hides_nodes_ = false;     // which another identity may show
    std::optional<Deadline> load_began_;
    Deadline load_ended_;  // before load_began_ if it has failed
    Backoff backoff_{kLoadPauseMax};
};

asio::awaitable<void> TreeByFeed::follow() {
    for (;;) {
        try {
            while (!feed_) co_await load();
            for (bool fits = true; fits;) {
                auto changes = co_await feed_->next();
                copy_.check();
                fits = apply(std::move(changes.list)) && handle_progress(changes);
            }
        } catch (const boost::system::system_error& failure) {
            copy_.check();
            if (!calls_for_snapshot(failure.code())) throw;
        }
        feed_.reset();
        copy_.set_fresh(false);
    }
}

bool TreeByFeed::calls_for_snapshot(const boost::system::error_code& error) const {
    return error == Errc::kPositionTooOld || error == Errc::kOtherHistory || error == Errc::kSnapshotLost ||
           error == Errc::kConnectionLoss || (error == Errc::kNoAuth && !copy_.options().strict);
}

Deadline TreeByFeed::next_load() {
    const auto ended = std::max(*load_began_, load_ended_);
    if (has_passed(ended + kQuietTime)) backoff_.reset();
    return ended + 2 * (ended - *load_began_) + backoff_.next();
}

asio::awaitable<void> TreeByFeed::load() {
    if (load_began_) co_await copy_.pause_until(next_load());
    load_began_ = Deadline::clock::now();
    const auto& client = copy_.client();
    const bool strict = copy_.options().strict;
    auto zxid = client.last_zxid();
    loaded_as_ = client.counters().identities;
    hides_nodes_ = false;
    TreeMirror mirror;
    try {
        subtree::Snapshot snapshot(client, copy_.root(), scope_);
        for (;;) {
            auto node = co_await snapshot.next();
            copy_.check();
            if (!node) break;
            if (!node->readable && strict) fail(Errc::kNoAuth, node->path);
            hides_nodes_ = hides_nodes_ || !node->readable;
            if (node->readable) mirror.add(std::move(node->path), {std::move(node->data).value_or(""), node->stat});
            copy_.check_limits(mirror);
        }
        zxid = snapshot.position().zxid;
        feed_.emplace(client, copy_.root(), snapshot.position(), scope_);
    } catch (const boost::system::system_error& failure) {
        copy_.check();
        if (failure.code() != Errc::kNoAuth || strict) throw;
    }
    copy_.replace(std::move(mirror));
    load_ended_ = Deadline::clock::now();
    loaded_on_ = client.standing().connection;
    set_current(zxid);
}

bool TreeByFeed::apply(std::vector<Change> changes) {
    const bool hides = std::ranges::count(changes, ChangeType::kCreatedUnreadable, &Change::type) != 0;
    hides_nodes_ = hides_nodes_ || hides;
    if (hides_nodes_ && copy_.client().counters().identities != loaded_as_) return false;
    if (changes.empty()) return true;
    if (!copy_.mirror().fits(copy_.root(), changes)) return false;
    // A new snapshot fails, unless that node is gone by then.
    if (copy_.options().strict && hides) return false;
    copy_.update([&](TreeMirror& mirror) { return mirror.apply(std::move(changes)); });
    return true;
}

bool TreeByFeed::handle_progress(const Changes& changes) {
    const auto& client = copy_.client();
    const auto standing = client.standing();
    reached_ = changes.position.zxid;
    if (changes.state == Changes::State::kCurrent) {
        set_current(reached_);
    } else if (standing.state == State::kConnectedReadOnly) {
        // Such a server feeds nobody, and its tree stays the same as long as the connection lasts.
        if (standing.connection != loaded_on_ && reached_ != client.last_zxid()) return false;
        set_current(client.last_zxid());
    } else if (has_passed(stale_at_)) {
        copy_.set_fresh(false);
    } else {
        stale_at_ = std::min(stale_at_, deadline_in(kLagMax));
        copy_.notify();
    }
    return true;
}

void TreeByFeed::set_current(Zxid zxid) {
    reached_ = zxid;
    stale_at_ = kNever;
    copy_.set_fresh(true);
}

}  // namespace

std::shared_ptr<TreeSource> tree_by_feed(TreeCopy& copy) { return std::make_shared<TreeByFeed>(copy); }

}  // namespace zabd::recipes
