// Follows a tree with a persistent recursive watch, whose events only tell which nodes to read again.
//
// Rules     It reads in rounds. Each has the nodes that have changed since the last one began, and a part of the sweep,
//           which reads whole subtrees. So neither busy nodes nor a large tree starve the other.
//           The whole tree is swept for each call of follow(). If events are lost, one more sweep follows the present one.
#include "recipes/in_flight.hpp"
#include "recipes/paths.hpp"
#include "recipes/recheck.hpp"
#include "recipes/tree_source.hpp"

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::Event;
using client::EventType;
using client::State;

namespace {

class TreeByWatch final : public TreeSource, public std::enable_shared_from_this<TreeByWatch> {
public:
    explicit TreeByWatch(TreeCopy& copy)
        : copy_(copy), watch_(copy.client().make_watch(kBacklogMax)), wake_(copy.client().get_executor()) {}

    asio::awaitable<void> follow() override;
    bool has_reached(Zxid zxid) override {
        handle_events();
        return is_idle() || round_zxids_.back() >= zxid;
    }
    void refresh() override {}  // events come before the replies that show their changes
    void close() override { watch_.close(); }

private:
    static constexpr std::size_t kBacklogMax = 1 << 18;  // events, and nodes that have changed
    static constexpr std::size_t kNodesPerRead = 32;     // of at most 1 MB, so the reply stays below reply_bytes_max
    static constexpr std::size_t kNodesPerTripMax = 16 * kNodesPerRead;
    static constexpr std::size_t kBytesPerTrip = 4 << 20;
    static constexpr client::Millis kRecheckPerNode{10};

    enum class Reach : std::uint8_t { kNode, kAllBelow };
    using Paths = std::map<std::string, Reach>;
    using Answers = std::vector<client::MultiReadResult>;

    void listen();
    void handle_events();
    void handle_event(const Event& event);
    [[nodiscard]] bool has_swept() const { return sweep_.empty() && !lagged_ && !reconnected_; }
    [[nodiscard]] bool is_idle() const { return !reading_ && changed_.empty() && has_swept(); }
    [[nodiscard]] Deadline next_sweep() const;

    asio::awaitable<void> read_round();
    [[nodiscard]] Paths begin_round();
    /// Takes some paths out of `round`.
    asio::awaitable<void> read_some(Paths& round);
    [[nodiscard]] TreeChanges handle_answers(TreeMirror& mirror, const Paths& asked, Answers& answers);

    TreeCopy& copy_;
    client::Watch watch_;
    asio::steady_timer wake_;  // cancelled by each event
    bool listening_ = false;
    boost::system::error_code ended_;  // why the watch has ended
    std::set<std::string> changed_;    // since this round began
    Paths sweep_;
    bool lagged_ = false;       // events were lost since the sweep began
    bool reconnected_ = false;  // since follow() began
    bool reading_ = false;
    std::size_t nodes_per_trip_ = kNodesPerRead;  // doubles while the replies are small
    /// The client's last_zxid() at the start of the last finished rounds, the newest first. One round covers all earlier
    /// events; has_reached() takes the oldest, and so waits a little for a quiet moment.
    std::array<Zxid, 3> round_zxids_{};
};

asio::awaitable<void> TreeByWatch::follow() {
    const auto [error] = co_await copy_.client().arm(watch_, copy_.root(), true, {}, as_value);
    copy_.check(error);
    if (!std::exchange(listening_, true)) listen();
    handle_events();
    lagged_ = reconnected_ = false;
    round_zxids_ = {};
    nodes_per_trip_ = kNodesPerRead;
    sweep_ = {{copy_.root(), Reach::kAllBelow}};
    for (auto sweep_at = kNever; !reconnected_ && !has_passed(sweep_at);) {
        if (is_idle()) {
            wake_.expires_at(sweep_at);
            if (!ended_) co_await wake_.async_wait(as_value);
            copy_.check(ended_);
            continue;
        }
        if (sweep_.empty() && std::exchange(lagged_, false)) sweep_ = {{copy_.root(), Reach::kAllBelow}};
        co_await read_round();
        if (has_swept()) copy_.set_fresh(true);
        if (has_swept() && sweep_at == kNever) sweep_at = next_sweep();
    }
}

/// A new ACL causes no event, and hides later ones. The time grows with a tree, so that its sweeps are no burden.
Deadline TreeByWatch::next_sweep() const {
    const auto nodes = copy_.options().children_only ? 0 : static_cast<client::Millis::rep>(copy_.mirror().size());
    return std::max(next_recheck(copy_.client()), deadline_in(nodes * kRecheckPerNode));
}

// --- events ---

void TreeByWatch::listen() {
    watch_.next([weak = weak_from_this()](const boost::system::error_code& error, const Event& event) {
        const auto self = weak.lock();
        if (!self) return;
        self->ended_ = error;
        self->wake_.cancel();
        if (error) return;
        self->handle_event(event);
        self->handle_events();
        self->listen();
    });
}

void TreeByWatch::handle_events() {
    while (const auto event = watch_.poll()) handle_event(*event);
}

void TreeByWatch::handle_event(const Event& event) {
    wake_.cancel();
    if (event.type == EventType::kState) {
        reconnected_ = reconnected_ || event.state == State::kConnected || event.state == State::kConnectedReadOnly;
        return copy_.set_fresh(false);
    }
    if (event.type == EventType::kLagged || changed_.size() >= kBacklogMax) {
        lagged_ = true;
        return copy_.set_fresh(false);
    }
    if (event.path == copy_.root()) {
        changed_.insert(event.path);
    } else if (const auto parent = parent_of(event.path); parent == copy_.root() || !copy_.options().children_only) {
        changed_.insert(event.path);
        if (event.type != EventType::kDataChanged) changed_.emplace(parent);  // for its Stat
    }
}

// --- reads ---

asio::awaitable<void> TreeByWatch::read_round() {
    const auto zxid = copy_.client().last_zxid();
    const auto stale_at = deadline_in(kLagMax);
    reading_ = true;
    for (auto round = begin_round(); !round.empty();) {
        if (has_passed(stale_at)) copy_.set_fresh(false);
        co_await read_some(round);
    }
    reading_ = false;
    std::shift_right(round_zxids_.begin(), round_zxids_.end(), 1);
    round_zxids_.front() = zxid;
    copy_.notify();
}

TreeByWatch::Paths TreeByWatch::begin_round() {
    handle_events();
    Paths round;
    while (!sweep_.empty() && round.size() < nodes_per_trip_) round.insert(sweep_.extract(sweep_.begin()));
    for (const auto& changed : std::exchange(changed_, {})) {
        round.try_emplace(changed, Reach::kNode);
        // An ancestor that is missing in the copy may have been opened.
        for (std::string_view path = changed; path.size() > copy_.root().size();) {
            path = parent_of(path);
            if (copy_.mirror().find(path)) break;
            round.try_emplace(std::string(path), Reach::kNode);
        }
    }
    return round;
}

asio::awaitable<void> TreeByWatch::read_some(Paths& round) {
    Paths asked;
    std::vector<client::MultiRead> reads;
    while (!round.empty() && asked.size() < nodes_per_trip_) {
        if (asked.size() % kNodesPerRead == 0) reads.emplace_back();
        const auto& [path, reach] = *asked.insert(round.extract(round.begin())).position;
        reads.back().get(path);
        if (reach == Reach::kAllBelow) reads.back().children(path);
    }
    const auto request = [&](std::size_t i) { return copy_.client().multi_read(reads[i], {}, asio::deferred); };
    auto replies = co_await in_flight<Answers>(reads.size(), request);
    Answers answers;
    for (std::size_t i = 0; i < reads.size(); ++i) {
        copy_.check(replies.errors[i]);
        if (replies.results[i].size() != reads[i].size()) fail(Errc::kMarshallingError, copy_.root());
        std::ranges::move(replies.results[i], std::back_inserter(answers));
    }
    std::size_t bytes = 0;
    auto answer = answers.begin();
    for (const auto& [path, reach] : asked) {
        bytes += answer->data.size();
        for (const auto end = answer + (reach == Reach::kAllBelow ? 2 : 1); answer != end; ++answer) {
            const bool hides = answer->error == Errc::kNoAuth && !copy_.options().strict;
            if (!hides && answer->error != Errc::kNoNode) throw_if(answer->error, path);
        }
    }
    if (bytes > kBytesPerTrip) nodes_per_trip_ = std::max(nodes_per_trip_ / 2, kNodesPerRead);
    if (bytes < kBytesPerTrip / 2) nodes_per_trip_ = std::clamp(2 * asked.size(), nodes_per_trip_, kNodesPerTripMax);
    handle_events();
    copy_.update([&](TreeMirror& mirror) { return handle_answers(mirror, asked, answers); });
}

TreeChanges TreeByWatch::handle_answers(TreeMirror& mirror, const Paths& asked, Answers& answers) {
    TreeChanges changes;
    const auto add = [&](TreeChanges more) { std::ranges::move(more, std::back_inserter(changes)); };
    const auto below = copy_.options().children_only ? Reach::kNode : Reach::kAllBelow;
    auto answer = answers.begin();
    for (const auto& [path, reach] : asked) {
        auto& node = *answer++;
        const auto* children = reach == Reach::kAllBelow ? &*answer++ : nullptr;
        const bool is_root = path == copy_.root();
        if (const auto error = node.error || !children ? node.error : children->error) {
            // If it was deleted during this round, its replacement may be known only to the next one.
            if (error != Errc::kNoNode || !changed_.contains(path)) add(mirror.remove_node(path));
            continue;
        }
        if (!is_root && !mirror.find(parent_of(path))) continue;
        // If its ACL has changed, the nodes below it may have been hidden until now.
        const auto* known = mirror.find(path);
        if (!children && node.stat.aversion != (known ? known->stat.aversion : 0))
            if (is_root || below == Reach::kAllBelow) sweep_.insert_or_assign(path, Reach::kAllBelow);
        add(mirror.update_node(path, {.data = std::move(node.data), .stat = node.stat}));
        if (!children) continue;
        const std::set<std::string> names(children->names.begin(), children->names.end());
        add(mirror.update_children(path, names));
        for (const auto& name : names) sweep_.insert_or_assign(child_of(path, name), below);
    }
    return changes;
}

}  // namespace

std::shared_ptr<TreeSource> tree_by_watch(TreeCopy& copy) { return std::make_shared<TreeByWatch>(copy); }

}  // namespace zabd::recipes
