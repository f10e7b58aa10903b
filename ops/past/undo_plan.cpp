#include "ops/past/undo_plan.hpp"

#include "ops/subtree/node_steps.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace zabd::ops::past {
namespace {

using subtree::creations_of;
using Action = UndoStep::Action;

bool is_ephemeral(const PastNode& node) { return node.stat.ephemeral_owner != 0; }

/// The live ephemerals, and what they keep from being changed.
class Ephemerals {
public:
    explicit Ephemerals(const std::vector<PastNode>& nodes) {
        for (const auto& node : nodes) {
            if (!is_ephemeral(node)) continue;
            paths_.insert(node.path);
            for (auto path = znode::parent_path(node.path); path != "/"; path = znode::parent_path(path))
                ancestors_.insert(path);
        }
    }

    [[nodiscard]] bool one_is_below(std::string_view path) const { return ancestors_.contains(path); }
    [[nodiscard]] bool one_is_at_or_above(std::string_view path) const {
        while (path != "/" && !paths_.contains(path)) path = znode::parent_path(path);
        return path != "/";
    }

private:
    std::set<std::string_view> paths_;
    std::set<std::string_view> ancestors_;
};

void add_steps(const Difference& one, const Ephemerals& ephemerals, UndoPlan& plan) {
    if (ephemerals.one_is_at_or_above(one.path())) {
        if (one.then != nullptr) plan.notes.push_back(one.path() + " is not restored: an ephemeral node is in the way");
    } else if (one.now == nullptr) {
        plan.steps.push_back({Action::kCreate, *one.then});
    } else if (one.then != nullptr) {
        if (one.acl) plan.steps.push_back({Action::kSetAcl, *one.then, *one.now});
        if (one.data) plan.steps.push_back({Action::kSetData, *one.then, *one.now});
    } else if (ephemerals.one_is_below(one.path())) {
        plan.notes.push_back(one.path() + " stays: there are ephemerals below it");
    } else {
        plan.steps.push_back({Action::kDelete, {one.path()}, *one.now});
    }
}

void add_advances(const std::vector<PastNode>& then, const std::vector<PastNode>& now,
                  const std::vector<PastCounter>& counters, UndoPlan& plan) {
    std::map<std::string_view, std::int64_t> missing;  // after the other steps
    for (const auto& node : then) missing[node.path] = creations_of(node.stat);
    for (const auto& [path, count] : counters)
        if (missing.contains(path)) missing[path] = count;
    std::set<std::string_view> there;
    for (const auto& node : now) {
        missing[node.path] -= creations_of(node.stat);
        if (!is_ephemeral(node)) there.insert(node.path);
    }
    for (const auto& step : plan.steps) {
        if (step.action != Action::kCreate) continue;
        --missing[znode::parent_path(step.then.path)];
        there.insert(step.then.path);
    }
    std::vector<UndoStep> advances;
    for (const auto& [path, count] : missing)
        if (count > 0 && there.contains(path) && !znode::is_at_or_below(path, znode::kSystemPath))
            advances.push_back({Action::kAdvance, {std::string(path)}, {}, static_cast<std::size_t>(count)});
    std::ranges::move(advances, std::back_inserter(plan.steps));
}

}  // namespace

std::string_view UndoStep::operation() const {
    constexpr std::string_view kNames[] = {"setACL", "check", "delete", "create", "advance", "setData"};
    return kNames[static_cast<std::size_t>(action)];
}

void UndoPlan::reset_counters() {
    std::erase_if(steps, [this](const UndoStep& step) {
        if (step.action != Action::kAdvance) return false;
        notes.push_back(
            fmt::format("the counter of {} is rewound by {}: sequential children will reuse earlier numbers",
                        step.then.path, step.padding));
        return true;
    });
}

std::optional<std::string> UndoPlan::first_not_in(const UndoPlan& shown) const {
    const auto key = [](const UndoStep& step) {
        const auto& stat = step.now.stat;
        return std::tuple(std::string_view(step.then.path), step.action, stat.czxid, stat.mzxid, stat.aversion);
    };
    std::set<decltype(key(steps.front()))> keys;
    for (const auto& step : shown.steps) keys.insert(key(step));
    for (const auto& step : steps)
        if (step.action != Action::kAdvance && !keys.contains(key(step))) return step.then.path;
    return std::nullopt;
}

bool looks_sequential(std::string_view path) {
    constexpr std::size_t kDigits = 10;
    return path.size() - path.find_last_not_of("0123456789") > kDigits;
}

std::optional<std::string> first_with_unknown_counter(const UndoPlan& plan, const Past& past) {
    std::set<std::string_view> numbering, last_seen;
    for (const auto* nodes : {&past.nodes, &past.nodes_end})
        for (const auto& node : *nodes)
            if (looks_sequential(node.path)) numbering.insert(znode::parent_path(node.path));
    for (const auto& node : past.nodes_end) last_seen.insert(node.path);
    for (const auto& [action, then, now, padding] : plan.steps)
        if (action == Action::kCreate && numbering.contains(then.path) && last_seen.contains(then.path))
            return then.path;
    return std::nullopt;
}

UndoPlan plan_undo(std::vector<PastNode> then, const std::vector<PastNode>& now,
                   const std::vector<PastCounter>& counters) {
    std::erase_if(then, is_ephemeral);
    const Ephemerals ephemerals(now);
    UndoPlan plan;
    for (const auto& one : differences(then, now))
        if (!znode::is_at_or_below(one.path(), znode::kSystemPath)) add_steps(one, ephemerals, plan);
    add_advances(then, now, counters, plan);
    std::ranges::stable_sort(plan.steps, {}, &UndoStep::action);
    std::ranges::reverse(
        std::ranges::equal_range(plan.steps, Action::kDelete, {}, &UndoStep::action));  // children first
    return plan;
}

}  // namespace zabd::ops::past
