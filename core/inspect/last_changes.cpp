#include "core/inspect/last_changes.hpp"

#include <algorithm>

namespace zabd::core {

void LastChanges::note(Zxid zxid, std::string_view path) {
    const auto name = path.rfind('/') + 1;
    auto hash = kEmpty;
    for (const char next : path.substr(0, name)) {
        if (next == '/') entries_[index_of(hash)] = zxid;  // of what stands before the slash; nothing is the root
        hash = add(hash, next);
    }
}

Zxid LastChanges::below(std::string_view path) const {
    auto hash = kEmpty;
    if (path != "/")
        for (const char next : path) hash = add(hash, next);
    return std::max(since_, entries_[index_of(hash)]);
}

}  // namespace zabd::core
