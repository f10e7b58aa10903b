#include "tests/sim/follower.hpp"

#include "base/assert.hpp"
#include "tests/sim/workload.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {
namespace {

using Action = wire::SubtreeRequest::Action;
using wire::BatchStatus;

constexpr Duration kLookupWaitMax = seconds(3);
constexpr Duration kLookupTimeout = seconds(5);

}  // namespace

Follower::Follower(Stage& stage, const History& history, const FeedsChecker& checker, const Options& options)
    : stage_(stage),
      history_(history),
      checker_(checker),
      options_(options),
      id_(static_cast<std::int64_t>(options.id) << 32),
      position_(options.former) {
    choose_subject();
    if (options.former) state_ = State::kAsks;
}

void Follower::choose_subject() {
    using enum wire::Depth;
    constexpr wire::Depth kDepths[] = {kNode, kChildren, kChildren, kAll, kAll, kAll};
    auto& random = stage_.random;
    const auto level = random.below(8);
    std::string root(level < 3 ? "/" : random.pick(kTops));
    if (level == 7) root += "/x";
    const auto depth = random.pick(kDepths);
    const bool values = random.per_mille(800);
    subject_ = {options_.id, options_.caller, root, {.depth = depth, .values = values, .sorted = random.coin()}};
}

// --- asking ----------------------------------------------------------------------------------------------------------

/// A few long pauses let it fall behind the log.
Duration Follower::pause() {
    if (settled_) return milliseconds(20);
    const auto longest = stage_.random.per_mille(30) ? 30 * options_.pause_max : options_.pause_max;
    return stage_.random.mostly_short(milliseconds(1), longest);
}

wire::SubtreeRequest Follower::request(Action action) const {
    return {action, id_, subject_.scope, action == Action::kFollow ? position_.value() : wire::Position{}};
}

std::optional<wire::SubtreeRequest> Follower::next() {
    auto& random = stage_.random;
    const bool turns = !settled_ && !options_.former && random.per_mille(refused_ ? 300 : 10);
    const bool reads_again = !view_.stale.empty() && (settled_ || random.per_mille(200));
    if (state_ != State::kEmpty && (turns || reads_again)) {
        state_ = State::kEmpty;
        if (turns) choose_subject();
        return request(Action::kClose);
    }
    switch (state_) {
        case State::kEmpty:
            if (turns) choose_subject();
            ++id_;
            state_ = State::kReads;
            position_.reset();
            view_ = {};
            pages_due_ = 1;
            return request(Action::kFirstPage);
        case State::kReads:
            if (pages_due_ == 2) return std::nullopt;
            ++pages_due_;
            return request(Action::kNextPage);
        case State::kAsks: state_ = State::kFollows; return request(Action::kFollow);
        case State::kFollows: break;
    }
    return std::nullopt;
}

void Follower::on_loss() {
    if (state_ == State::kReads) state_ = State::kEmpty;
    if (state_ == State::kFollows) state_ = State::kAsks;
}

std::optional<wire::Position> Follower::position() const {
    return state_ == State::kAsks || state_ == State::kFollows ? position_ : std::nullopt;
}

bool Follower::has_last_state() const {
    const auto last = history_.zxid_committed();
    if (position()) return position_->zxid == last && view_.stale.empty();
    if (!refused_) return false;
    const auto model = history_.model_at(last);
    const auto* root = model.find(subject_.root);
    return root != nullptr && !subject_.may_read(root->permissions);
}

// --- hearing ---------------------------------------------------------------------------------------------------------

void Follower::on_page(const FeedBatch& page) {
    const auto [id, status, position] = page.head;
    if (id != id_ || state_ != State::kReads) return;
    stage_.trace.event("follower {} gets a page of {} at {:#x} status {} {}", options_.id, subject_.root,
                       position.zxid.value, number(status), page.entries.size());
    --pages_due_;
    refused_ = status == BatchStatus::kNoAuth;
    if (status != BatchStatus::kMore && status != BatchStatus::kComplete) {
        if (!page.entries.empty()) subject_.misled("a page that ends its snapshot early has nodes");
        checker_.check_status(subject_, page, kZxidUnknown);
        stage_.fed.add(refused_ ? Fed::kNoAuth : Fed::kInterruption);
        state_ = State::kEmpty;
        return;
    }
    if (position_.value_or(position) != position) subject_.misled("the pages of its snapshot have different positions");
    position_ = position;
    if (page.sent_first > position.zxid) stage_.fed.add(Fed::kStalePage);
    const bool whole = wire::for_each_entry<wire::SubtreeNode>(page.entries, [&](const wire::SubtreeNode& node) {
        const auto path = wire::absolute_path(subject_.root, node.path);
        if (is_within(path, "/zookeeper")) return;
        checker_.check_node(subject_, page, node);
        if (path != subject_.root && !view_.nodes.contains(parent_of(path)))
            subject_.misled(path + " precedes its parent");
        const ViewNode known{node.readable, node.stat, std::optional<std::string>(node.data)};
        if (!view_.nodes.emplace(path, known).second) subject_.misled("its snapshot repeats " + path);
    });
    ZABD_ASSERT(whole);
    if (status == BatchStatus::kMore) return;
    if (!history_.committed(position.zxid)) subject_.misled("its snapshot has a position that was never committed");
    model_ = history_.model_at(position.zxid);
    FeedsChecker::check_view(subject_, view_, model_, position.zxid);
    stage_.fed.add(Fed::kSnapshot);
    server_ = page.server;
    state_ = State::kAsks;
}

void Follower::on_batch(const FeedBatch& batch) {
    const auto [id, status, position] = batch.head;
    if (id != id_ || state_ != State::kFollows) return;
    stage_.trace.event("follower {} gets changes of {} up to {:#x} status {} {}", options_.id, subject_.root,
                       position.zxid.value, number(status), batch.entries.size());
    if (options_.former) {
        if (status == BatchStatus::kInterrupted && batch.entries.empty()) return on_loss();
        if (status != BatchStatus::kOtherHistory || !batch.entries.empty())
            subject_.misled("a position from before the restore is not refused");
        stage_.fed.add(Fed::kOtherHistory);
        options_.former.reset();
        state_ = State::kEmpty;
        return;
    }
    advance(batch);
    checker_.check_status(subject_, batch, position.zxid);
    if (status == BatchStatus::kComplete && position.zxid < batch.sent_first)
        subject_.misled("a batch is complete, but its server has applied more");
    if (!batch.entries.empty() && std::exchange(server_, batch.server) != batch.server)
        stage_.fed.add(Fed::kOtherMember);
    if (status == BatchStatus::kPaused) stage_.fed.add(options_.uses_lookups ? Fed::kEndedWait : Fed::kPause);
    if (status == BatchStatus::kInterrupted) stage_.fed.add(Fed::kInterruption);
    if (status == BatchStatus::kTooOld) stage_.fed.add(Fed::kTooOld);
    if (status == BatchStatus::kNoAuth) stage_.fed.add(Fed::kNoAuth);
    if (status == BatchStatus::kTooOld || status == BatchStatus::kNoAuth || status == BatchStatus::kOtherHistory) {
        state_ = State::kEmpty;
    } else if (options_.uses_lookups || (status != BatchStatus::kMore && status != BatchStatus::kComplete)) {
        state_ = State::kAsks;
    }
}

void Follower::advance(const FeedBatch& batch) {
    const auto end = batch.head.position;
    if (end.zxid < position_->zxid || (position_->history != HistoryId::kNone && end.history != position_->history))
        subject_.misled(fmt::format("its position goes from {} to {}", position_text(*position_), position_text(end)));
    std::vector<wire::FeedChange> entries;
    const bool whole = wire::for_each_entry<wire::FeedChange>(batch.entries, [&](const wire::FeedChange& entry) {
        if (!is_within(wire::absolute_path(subject_.root, entry.path), "/zookeeper")) entries.push_back(entry);
    });
    ZABD_ASSERT(whole);
    auto next = entries.begin();
    for (auto zxid = history_.behind(position_->zxid); zxid && *zxid <= end.zxid; zxid = history_.behind(*zxid)) {
        const auto first = next;
        next = std::find_if(first, entries.end(), [&](const auto& entry) { return entry.zxid != *zxid; });
        const std::span own(first, next);
        (void)History::execute(history_.record(*zxid), model_);
        if (!checker_.check_changes(subject_, batch, *zxid, own) && own.empty()) continue;
        for (const auto& entry : own) apply(entry);
        view_.only_snapshot = false;
        FeedsChecker::check_view(subject_, view_, model_, *zxid);
    }
    if (next != entries.end() || !history_.committed(end.zxid))
        subject_.misled(fmt::format("its batch up to {:#x} is not in the order of the commits", end.zxid.value));
    position_ = end;
}

void Follower::apply(const wire::FeedChange& change) {
    using enum wire::ChangeType;
    const auto path = wire::absolute_path(subject_.root, change.path);
    stage_.fed.add(change.type == kReadAgain ? Fed::kReadAgain
                   : options_.uses_lookups   ? Fed::kChangeForLookup
                                             : Fed::kChange);
    if (change.type == kReadAgain) view_.stale.insert(path);
    if (view_.is_stale(path)) return;
    if (change.type != kChanged && path != subject_.root) {
        auto& parent = view_.nodes[parent_of(path)].stat;
        parent.pzxid = change.zxid;
        parent.cversion = static_cast<std::int32_t>(parent.cversion + 1L);
        parent.num_children += change.type == kDeleted ? -1 : 1;
    }
    if (change.type != kChanged) view_.nodes.erase(path);
    if (change.type == kDeleted) return;
    auto& [readable, stat, data] = view_.nodes[path];
    data = std::optional<std::string>(change.data);
    if (change.type == kCreatedUnreadable) return;
    if (change.type == kCreated) {
        readable = true;
        stat.czxid = stat.pzxid = change.zxid;
        stat.ctime = change.time_ms;
        stat.ephemeral_owner = change.ephemeral_owner;
    }
    stat.mzxid = change.zxid;
    stat.mtime = change.time_ms;
    stat.version = change.version;
    stat.data_length = static_cast<std::int32_t>(change.data.value_or("").size());
}

// --- lookups ---------------------------------------------------------------------------------------------------------

void LookupCarrier::start() {
    ++lookups_;
    stage_.queue.after(follower_.pause(), [this] { ask(); });
}

/// No barrier precedes it, so a server that lags is asked too.
void LookupCarrier::ask() {
    if (follower_.retired()) return;
    auto& random = stage_.random;
    // A move loses the snapshot, and that of a crowded tree has thousands of pages.
    const bool may_move = follower_.position() || !follower_.settled();
    if (!server_ || !server_->accepts() || (may_move && random.per_mille(follower_.position() ? 300 : 10)))
        server_ = random.pick(std::span(servers_));
    if (!server_->accepts()) return start();
    const auto request = follower_.next().value();
    const auto& subject = follower_.subject();
    const auto wait = random.coin() ? random.between(Duration(1), kLookupWaitMax) : Duration(0);
    const auto on_end = [this, lookup = lookups_, action = request.action](const std::optional<FeedBatch>& batch) {
        if (lookup != lookups_) return;
        if (!batch) {
            follower_.on_loss();
            server_ = nullptr;  // it may be no member any more
        } else if (action != Action::kClose) {
            action == Action::kFollow ? follower_.on_batch(*batch) : follower_.on_page(*batch);
        }
        start();
    };
    const std::size_t bytes_max = random.per_mille(200) ? 200 : SIZE_MAX;
    server_->look_up({subject.root, request, wait != Duration(0), bytes_max}, subject.caller, wait, on_end);
    stage_.queue.after(kLookupTimeout, [on_end] { on_end(std::nullopt); });
}

}  // namespace zabd::sim
