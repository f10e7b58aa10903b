// A set of paths that finds those at or above a given path, in time that is linear in that path's length.
//
// Why       Looking up each ancestor in a table takes quadratic time.
// Format    A radix tree over bytes (Morrison: PATRICIA, JACM 1968). A path may be any text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

class PathTrie {
public:
    /// What a path takes in memory besides its text, on average.
    static constexpr std::size_t kPathBytes = 128;

    /// Replaces the value if the path is there.
    void add(std::string_view path, std::uint32_t value = 0);
    /// The path must be there.
    void remove(std::string_view path);

    /// Calls visit(std::string_view top, std::uint32_t value) for `path` and its ancestors, as far as they are in the
    /// set. The highest comes first. `top` points into `path`.
    void for_each_covering(std::string_view path, auto&& visit) const {
        std::size_t end = 0;
        for (auto at = kTrunk; at != kNone; at = child_of(at, path[end])) {
            const auto& branch = branches_[at];
            if (!path.substr(end).starts_with(branch.label)) return;
            end += branch.label.size();
            const bool covers = end == path.size() || end == 1 || (end > 1 && path[end] == '/');
            if (branch.value && covers) visit(path.substr(0, end), *branch.value);
            if (end == path.size()) return;
        }
    }
    /// The last `top` that for_each_covering() would visit.
    [[nodiscard]] std::optional<std::string_view> deepest_covering(std::string_view path) const;

private:
    using Index = std::uint32_t;
    static constexpr Index kTrunk = 0;  // its label is empty
    static constexpr Index kNone = 0xffffffff;
    /// A split or a merge copies a label, and that must not make a short path costly.
    static constexpr std::size_t kLabelBytesMax = 1024;

    /// Each but the trunk has a value or children.
    struct Branch {
        std::string label{};
        std::optional<std::uint32_t> value{};
        std::string initials{};  // the first byte of each child's label
        std::vector<Index> children{};
    };

    [[nodiscard]] Index child_of(Index parent, char initial) const {
        const auto& branch = branches_[parent];
        const auto place = branch.initials.find(initial);
        return place == std::string::npos ? kNone : branch.children[place];
    }
    Index add_child(Index parent, Branch child);
    Branch detach_child(Index parent, char initial);
    void split(Index at, std::size_t label_bytes);
    void merge_if_needless(Index at);

    std::deque<Branch> branches_ = std::deque<Branch>(1);
    std::vector<Index> free_;
};

}  // namespace zabd::znode
