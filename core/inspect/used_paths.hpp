// Where in the tree one connection has read and written, so that an operator sees whom a new tenant would shut out.
//
// Rules     No use that was noted is forgotten. When there are too many paths, the two closest become their common
//           ancestor, which then stands for all below it.
// Bounds    kEntriesMax paths of kPathBytesMax bytes.
#pragma once

#include "base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

class UsedPaths {
public:
    static constexpr std::size_t kEntriesMax = 6;
    static constexpr std::size_t kPathBytesMax = 128;

    /// `path` may be any text.
    void note(std::string_view path, bool write, Instant now);

    struct Use {
        std::optional<Instant> read{}, written{};  // the last time
        bool is_certain = false;                   // false: these may have been beside the subtree
    };
    [[nodiscard]] Use in(std::string_view subtree) const;

    /// A token bucket for the requests that are noted although they are not sampled. `clock` begins at kCreditMax, and
    /// each of its steps pays for one.
    static constexpr std::uint32_t kCreditMax = 32;
    [[nodiscard]] bool has_credit(std::uint32_t clock) const { return spent_until_ < clock; }
    void spend_credit(std::uint32_t clock) { spent_until_ = std::max(spent_until_, clock - kCreditMax) + 1; }

private:
    static constexpr Instant kNever = Instant::min();
    struct Entry {
        std::string path;  // empty for the root
        bool and_below = false;
        Instant read = kNever, written = kNever;
    };

    void merge_closest();

    std::uint32_t spent_until_ = 0;
    std::vector<Entry> entries_;
};

}  // namespace zabd::core
