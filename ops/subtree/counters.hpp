// The sequence counters that copied or imported nodes need. A new node counts only the children that it has got, so its
// next sequential child would sort before them, or fail for good because its name is taken.
//
// Rules     - A node needs the counter of its source, and one above the number of each child. The numbers matter because
//             exports of earlier releases have no counters, and a child may be newer than its parent's stat.
//           - A client advances a counter only one by one (add_advance), so all advances share a budget. It goes first
//             to passing the children's numbers, and to small gaps before large ones.
//           - A gap is measured on the server, so an interrupted run can be repeated.
//           - A container without children is left alone, because the server would delete it afterwards.
// Errors    Failure. If the budget, an ACL or a quota keeps a counter behind, the others still advance, and finish()
//           throws. It only warns if the caller allows that, or if just a name suggests the higher number.
#pragma once

#include "ops/subtree/node_steps.hpp"

#include <map>

namespace zabd::ops::subtree {

struct Tree;

struct NeededCounter {
    std::optional<std::int64_t> of_source;
    std::int64_t above_names = 0;
    std::int64_t children = 0;
    bool of_container = false;

    [[nodiscard]] std::int64_t value() const { return std::max({of_source.value_or(0), above_names, children}); }
    [[nodiscard]] bool is_behind() const { return value() != children; }
    /// The part of value() that is no guess: ids and Unix times end with ten digits too.
    [[nodiscard]] std::int64_t required() const {
        constexpr std::int64_t kTenDigits = 1'000'000'000;
        return of_source.value_or(above_names <= kTenDigits ? above_names : 0);
    }
};

class NeededCounters {
public:
    using ByPath = std::map<std::string, NeededCounter, std::less<>>;

    /// `root`: the top of the new subtree. Its parent is not part of it.
    explicit NeededCounters(std::string root) : root_(std::move(root)) {}

    /// `node` has its new, absolute path. Parents come first.
    void add(const ExportedNode& node);
    [[nodiscard]] std::int64_t of(std::string_view path) const;
    /// Those that the creation of the children does not reach.
    [[nodiscard]] ByPath behind() const;

    /// For bounded memory: nothing while there are few. Otherwise takes all but those of the last node and its
    /// ancestors. If a node that was taken gets more children, its counter ends higher than necessary.
    [[nodiscard]] ByPath take_if_many();
    [[nodiscard]] ByPath take_all();

private:
    NeededCounter& entry(std::string_view path);

    std::string root_;
    std::string last_;
    ByPath by_path_;
    std::size_t bytes_added_ = 0;  // since the last take
};

struct CounterOptions {
    std::int64_t budget = 1'000'000;
    bool may_stay_behind = false;
};

/// For a check before the first write: the counters need `steps`, which is above the budget. `path` needs the most.
[[nodiscard]] Failure over_budget(const std::string& path, std::int64_t steps, const CounterOptions& options);
/// The same, if the server refuses to advance that counter.
[[nodiscard]] Failure counter_refused(const std::string& path, std::error_code error);

class CounterAdvancer {
public:
    CounterAdvancer(Tree& tree, const CounterOptions& options) : tree_(tree), options_(options) {}

    /// Call it once the nodes and their children are written. `effect` says so in a Failure.
    boost::asio::awaitable<void> advance(NeededCounters::ByPath needed, std::string effect);
    /// Throws, or returns a warning, if counters have stayed behind.
    [[nodiscard]] std::optional<std::string> finish(const std::string& effect) const;

private:
    struct Gap {
        std::string path;
        std::int64_t to_names = 0;  // at most `whole`
        std::int64_t whole = 0;
        std::int64_t now = 0;
        std::int64_t granted = 0;
        std::error_code refusal{};
    };

    boost::asio::awaitable<std::vector<Gap>> measure(const NeededCounters::ByPath& needed, const std::string& effect);
    void grant(std::vector<Gap>& gaps);
    boost::asio::awaitable<void> write(std::vector<Gap>& gaps, const std::string& effect);
    void note_behind(const std::string& path, const NeededCounter& needed, std::int64_t reached,
                     const std::string& why);

    Tree& tree_;
    const CounterOptions options_;
    std::int64_t spent_ = 0;
    std::size_t behind_ = 0;
    std::string failed_;                 // the first node whose counter is below required()
    std::vector<std::string> examples_;  // the first few of them
};

}  // namespace zabd::ops::subtree
