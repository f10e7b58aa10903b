#include "tests/sim/checkers/feeds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>

namespace zabd::sim {
namespace {

using wire::ChangeType;

std::size_t levels_of(std::string_view path) {
    return path == "/" ? 0 : static_cast<std::size_t>(std::ranges::count(path, '/'));
}

std::string text_of_entry(const wire::FeedChange& entry) {
    return fmt::format("the entry of type {} for '{}' at {:#x}", number(entry.type), entry.path, entry.zxid.value);
}

/// What a feed does not tell is taken from `right`.
wire::Stat completed(wire::Stat stat, const wire::Stat& right, bool knows_children, bool knows_values) {
    if (!knows_values) stat.data_length = right.data_length;
    if (knows_children) return stat;
    stat.cversion = right.cversion;
    stat.num_children = right.num_children;
    stat.pzxid = right.pzxid;
    return stat;
}

}  // namespace

bool is_within(std::string_view path, std::string_view root) {
    return root == "/" || path == root || (path.starts_with(root) && path[root.size()] == '/');
}

bool Subject::may_read(std::int32_t permissions) const {
    return caller == Caller::kSuper ||
           (permissions & (wire::kRead | (caller == Caller::kFriend ? kFriendReads : 0))) != 0;
}

bool Subject::covers(std::string_view path) const {
    if (!is_within(path, root) || is_within(path, "/zookeeper")) return false;
    return path == root || covers_children_of(parent_of(path));
}

bool Subject::covers_children_of(std::string_view path) const {
    return scope.depth == wire::Depth::kAll || (scope.depth == wire::Depth::kChildren && path == root);
}

void Subject::misled(std::string_view what) const {
    violated("I-FEED", fmt::format("follower {} of {} to depth {} as caller {}: {}", follower, root,
                                   number(scope.depth), number(caller), what));
}

bool View::is_stale(std::string_view path) const {
    return std::ranges::any_of(stale, [&](const auto& top) { return is_within(path, top); });
}

// --- the history -----------------------------------------------------------------------------------------------------

FeedsChecker::FeedsChecker(const History& history, FeedCounts& counts) : history_(history), counts_(counts) {
    const auto origin = history.model_at(history.origin());
    for (const auto& [path, node] : origin.nodes()) begin_life(path, Zxid{}, node.permissions);
}

void FeedsChecker::begin_life(const std::string& path, Zxid zxid, std::int32_t permissions) {
    lives_at_[path].push_back(lives_.size());
    lives_.push_back({{{zxid, permissions}}});
}

void FeedsChecker::on_committed(const Committed& committed, const Model& model) {
    if (!committed.first) return;
    const auto zxid = committed.record.header.zxid;
    for (const auto& event : committed.outcome.events) {
        if (event.type == wire::EventType::kNodeChildrenChanged) continue;
        if (event.type == wire::EventType::kNodeCreated) begin_life(event.path, zxid, event.permissions);
        if (event.type == wire::EventType::kNodeDeleted) lives_[lives_at_.at(event.path).back()].deleted = zxid;
        changes_[zxid].push_back({event.type, event.path, lives_to(event.path, zxid)});
    }
    if (committed.record.header.type != wire::OpCode::kSetAcl) return;
    const std::string path(wire::decoded<wire::SetAclRequest>(committed.record.request->body).value().path);
    lives_[lives_at_.at(path).back()].permissions[zxid] = model.find(path)->permissions;
    changes_[zxid].push_back({std::nullopt, path, lives_to(path, zxid)});
    acl_sets_.insert(zxid);
}

/// The last ones that had begun by then. Empty: one of the nodes had never existed.
std::vector<FeedsChecker::LifeId> FeedsChecker::lives_to(std::string_view path, Zxid zxid) const {
    const auto all = lives_at_.find(path);
    if (all == lives_at_.end()) return {};
    const auto later = std::ranges::partition_point(
        all->second, [&](LifeId life) { return lives_[life].permissions.begin()->first <= zxid; });
    if (later == all->second.begin()) return {};
    auto lives = path == "/" ? std::vector<LifeId>() : lives_to(parent_of(path), zxid);
    lives.push_back(*std::prev(later));
    return lives;
}

FeedsChecker::Sight FeedsChecker::sight_of(const Subject& subject, std::span<const LifeId> lives, Zxid first,
                                           Zxid last) const {
    Sight sight;
    for (const auto life : lives | std::views::drop(levels_of(subject.root))) {
        const auto& permissions = lives_[life].permissions;
        sight.name = sight.value;
        sight.value =
            sight.value && std::any_of(std::prev(permissions.upper_bound(first)), permissions.upper_bound(last),
                                       [&](const auto& set) { return subject.may_read(set.second); });
    }
    return sight;
}

// --- what is sent ----------------------------------------------------------------------------------------------------

/// check_view() judges what could be read at the position.
void FeedsChecker::check_node(const Subject& subject, const FeedBatch& page, const wire::SubtreeNode& node) const {
    const auto path = wire::absolute_path(subject.root, node.path);
    const auto lives = lives_to(path, page.head.position.zxid);
    if (lives.empty()) subject.misled(fmt::format("its snapshot has {}, which did not exist", path));
    for (auto level = levels_of(subject.root); level < lives.size() - (node.readable ? 0 : 1); ++level) {
        const auto& life = lives_[lives[level]];
        const auto reads = [&](const auto& set) { return subject.may_read(set.second); };
        const auto& sets = life.permissions;
        if (life.deleted > page.sent_last &&
            std::none_of(std::prev(sets.upper_bound(page.sent_first)), sets.upper_bound(page.sent_last), reads))
            subject.misled(fmt::format("its snapshot has {}, which it may not see any more", path));
    }
}

bool FeedsChecker::allows(const Subject& subject, const FeedBatch& batch, const Change& change,
                          const wire::FeedChange& entry) const {
    if (change.path != wire::absolute_path(subject.root, entry.path)) return false;
    const auto then = sight_of(subject, change.lives, entry.zxid, entry.zxid);
    const auto now = sight_of(subject, change.lives, std::max(batch.sent_first, entry.zxid), batch.sent_last);
    const bool name = then.name && now.name, value = then.value && now.value;
    switch (entry.type) {
        case ChangeType::kCreated: return change.type == wire::EventType::kNodeCreated && value;
        case ChangeType::kCreatedUnreadable: return change.type == wire::EventType::kNodeCreated && name && !then.value;
        case ChangeType::kChanged: return change.type == wire::EventType::kNodeDataChanged && value;
        case ChangeType::kDeleted: return change.type == wire::EventType::kNodeDeleted && name;
        case ChangeType::kReadAgain: break;
    }
    return false;
}

bool FeedsChecker::check_changes(const Subject& subject, const FeedBatch& batch, Zxid zxid,
                                 std::span<const wire::FeedChange> entries) const {
    std::vector<Change> changes;
    if (const auto all = changes_.find(zxid); all != changes_.end())
        std::ranges::copy_if(all->second, std::back_inserter(changes),
                             [&](const Change& change) { return subject.covers(change.path); });
    View told;
    for (const auto& entry : entries) {
        if (entry.time_ms != history_.record(zxid).header.time_ms)
            subject.misled(text_of_entry(entry) + " has a wrong time");
        if (entry.type != ChangeType::kReadAgain) continue;
        check_read_again(subject, batch, changes, entry);
        told.stale.insert(wire::absolute_path(subject.root, entry.path));
    }
    auto exact = entries | std::views::filter([](const auto& entry) { return entry.type != ChangeType::kReadAgain; });
    auto next = exact.begin();
    for (const auto& change : changes) {
        if (next != exact.end() && allows(subject, batch, change, *next)) {
            ++next;
        } else if (!told.is_stale(change.path)) {
            const auto then = sight_of(subject, change.lives, zxid, zxid);
            if (change.type == wire::EventType::kNodeDataChanged ? then.value : then.name)
                subject.misled(fmt::format("a change of {} at {:#x} is skipped, or wrong", change.path, zxid.value));
            counts_.add(Fed::kHiddenChange);
        }
    }
    if (next != exact.end()) subject.misled(text_of_entry(*next) + " is no change that it may see");
    return !changes.empty();
}

/// A server may be in doubt about a node that is gone. It keeps paths by a hash, so any later ACL is a reason too.
void FeedsChecker::check_read_again(const Subject& subject, const FeedBatch& batch, std::span<const Change> changes,
                                    const wire::FeedChange& entry) const {
    const auto& record = history_.record(entry.zxid);
    const bool unlisted =
        record.header.type == wire::OpCode::kCloseSession && record.txn.size() == wire::encoded(record.header).size();
    if (unlisted && entry.path.empty()) return counts_.add(Fed::kUnlistedEnd);
    const auto path = wire::absolute_path(subject.root, entry.path);
    const auto sent_first = std::max(batch.sent_first, entry.zxid);
    const bool later_set = acl_sets_.lower_bound(entry.zxid) != acl_sets_.upper_bound(batch.sent_last);
    const bool deletes = std::ranges::count(changes, wire::EventType::kNodeDeleted, &Change::type) != 0;
    const auto is_reason = [&](const Change& change) {
        if (!is_within(change.path, path)) return false;
        const auto lives = std::span(change.lives).first(levels_of(path) + 1);
        return sight_of(subject, lives, entry.zxid, entry.zxid).name &&
               sight_of(subject, lives, sent_first, batch.sent_last).name &&
               (later_set || deletes || lives_[lives.back()].deleted <= batch.sent_last);
    };
    if (!std::ranges::any_of(changes, is_reason))
        subject.misled(text_of_entry(entry) + " has no reason, or names a node that it may not see");
}

void FeedsChecker::check_status(const Subject& subject, const FeedBatch& batch, Zxid position) const {
    const auto forbids = [&](LifeId id) {
        const auto& [sets, deleted] = lives_[id];
        const auto first = sets.upper_bound(batch.sent_first);
        return deleted > batch.sent_first &&
               std::any_of(first == sets.begin() ? first : std::prev(first), sets.upper_bound(batch.sent_last),
                           [&](const auto& set) { return !subject.may_read(set.second); });
    };
    const auto root = lives_at_.find(subject.root);
    const auto status = batch.head.status;
    if ((status == wire::BatchStatus::kNoAuth &&
         (root == lives_at_.end() || std::ranges::none_of(root->second, forbids))) ||
        (status == wire::BatchStatus::kTooOld && position >= batch.log_begin) ||
        (status == wire::BatchStatus::kOtherHistory && !batch.lagged))
        subject.misled(fmt::format("server {} ends it at {:#x} with the status {}, without a reason",
                                   number(batch.server), position.value, number(status)));
}

// --- what it gives ---------------------------------------------------------------------------------------------------

void FeedsChecker::check_view(const Subject& subject, const View& view, const Model& model, Zxid zxid) {
    const auto differs = [&](std::string_view path, std::string_view how) {
        subject.misled(fmt::format("at {:#x}, {} {}", zxid.value, path, how));
    };
    std::set<std::string_view> seen, readable;
    for (const auto& [path, node] : model.nodes()) {
        if (!subject.covers(path) || view.is_stale(path)) continue;
        if (path != subject.root && !readable.contains(parent_of(path))) continue;
        seen.insert(path);
        const auto found = view.nodes.find(path);
        if (found == view.nodes.end()) differs(path, "is missing");
        const auto& ours = found->second;
        if (ours.readable != subject.may_read(node.permissions)) differs(path, "is wrongly readable, or wrongly not");
        if (ours.readable) readable.insert(path);
        const bool stale_child =
            std::ranges::any_of(view.stale, [&](const auto& top) { return parent_of(top) == path; });
        const bool knows_children =
            view.only_snapshot || (subject.covers_children_of(path) && !stale_child && node.creations >= 0);
        const auto stat = ours.readable ? model.stat_of(node) : wire::Stat{};
        if (completed(ours.stat, stat, knows_children, view.only_snapshot || subject.scope.values) != stat)
            differs(path, "has another stat");
        if (ours.data != (ours.readable && subject.scope.values ? node.data : std::nullopt))
            differs(path, "has another value");
    }
    for (const auto& [path, node] : view.nodes)
        if (!seen.contains(path) && !view.is_stale(path)) differs(path, "does not exist, or may not be seen");
}

}  // namespace zabd::sim
