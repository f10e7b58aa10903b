// When something has last changed below a path.
//
// Purpose   most clients watch what seldom changes. When they reconnect, one look here shows that they have missed
//           nothing, and no history has to be searched.
// Form      a table of fixed size, indexed by a hash of the path. Paths that share an entry share the time of the later
//           change, so below() may return too high a zxid, but never too low a one.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace zabd::core {

class LastChanges {
public:
    /// Earlier changes are not known.
    explicit LastChanges(Zxid since) : since_(since), entries_(kEntries) {}

    /// Changes up to `zxid` are not known.
    void forget(Zxid zxid) { since_ = zxid; }
    /// The node at `path` has changed: this is a change below each of its ancestors.
    void note(Zxid zxid, std::string_view path);
    /// No node below `path` has changed after the returned zxid.
    [[nodiscard]] Zxid below(std::string_view path) const;

private:
    static constexpr std::size_t kEntries = 1 << 16;

    /// Of all bytes so far. The hash of an ancestor is a step on the way to that of its descendant.
    using Hash = std::uint64_t;
    static constexpr Hash kEmpty = 0xcbf29ce484222325;
    [[nodiscard]] static Hash add(Hash hash, char next) {  // FNV-1a
        return (hash ^ static_cast<unsigned char>(next)) * 0x100000001b3;
    }
    [[nodiscard]] static std::size_t index_of(Hash hash) { return (hash * 0x9e3779b97f4a7c15) >> 48; }
    static_assert(kEntries == std::size_t{1} << (64 - 48));

    Zxid since_;
    std::vector<Zxid> entries_;
};

}  // namespace zabd::core
