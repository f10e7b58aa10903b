#include "backup/past/undo_plan.hpp"

#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

namespace zabd::backup {
namespace {

using Action = UndoStep::Action;

bool is_ephemeral(const PastNode& node) { return node.stat.ephemeral_owner != 0; }

/// The living ephemerals, and what they keep from being changed.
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
        if (one.then != nullptr) plan.notes.push_back(one.path() + " does not come back: an ephemeral has its place");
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

std::int64_t creations_of(const PastNode& node) {
    return (std::int64_t{node.stat.cversion} + node.stat.num_children) / 2;
}

/// -1: the name does not end like that of a sequential node.
std::int64_t sequence_of(std::string_view path) {
    constexpr std::size_t kDigits = 10;
    const auto digits = path.substr(path.size() - std::min(path.size(), kDigits));
    std::int64_t number = -1;
    if (digits.find_first_not_of("0123456789") == digits.npos)
        std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return number;
}

void add_padding(const std::vector<PastNode>& then, const std::vector<PastNode>& now, UndoPlan& plan) {
    struct Parent {
        std::int64_t count_then = 0;
        std::int64_t count = 0;       // after the steps
        UndoStep* highest = nullptr;  // creates the child with the highest sequence number
    };
    std::map<std::string_view, Parent> parents;
    for (const auto& node : then) parents[node.path].count_then = creations_of(node);
    for (const auto& node : now) parents[node.path].count = creations_of(node);
    for (auto& step : plan.steps) {
        if (step.action != Action::kCreate) continue;
        auto& parent = parents[znode::parent_path(step.then.path)];
        ++parent.count;
        const auto number = sequence_of(step.then.path);
        if (number < parent.count_then &&
            number > (parent.highest != nullptr ? sequence_of(parent.highest->then.path) : -1))
            parent.highest = &step;
    }
    auto left = UndoPlan::kPaddingMax;
    for (const auto& [path, parent] : parents) {
        const auto missing = parent.highest != nullptr ? sequence_of(parent.highest->then.path) + 1 - parent.count : 0;
        if (missing <= 0) continue;
        if (std::cmp_less_equal(missing, left)) {
            left -= parent.highest->padding = static_cast<std::size_t>(missing);
        } else {
            plan.notes.push_back(
                fmt::format("new sequential children of {} begin at {}: they sort before the restored ones, and fail "
                            "at a name that still exists",
                            path, parent.count));
        }
    }
}

}  // namespace

std::string_view UndoStep::operation() const {
    constexpr std::string_view kNames[] = {"setACL", "delete", "create", "setData"};
    return kNames[static_cast<std::size_t>(action)];
}

UndoPlan plan_undo(std::vector<PastNode> then, const std::vector<PastNode>& now) {
    std::erase_if(then, is_ephemeral);
    const Ephemerals ephemerals(now);
    UndoPlan plan;
    for (const auto& one : differences(then, now))
        if (!znode::is_at_or_below(one.path(), znode::kSystemPath)) add_steps(one, ephemerals, plan);
    std::ranges::stable_sort(plan.steps, {}, &UndoStep::action);
    std::ranges::reverse(
        std::ranges::equal_range(plan.steps, Action::kDelete, {}, &UndoStep::action));  // children first
    add_padding(then, now, plan);
    return plan;
}

}  // namespace zabd::backup
