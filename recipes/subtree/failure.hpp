// The exception of operations on a subtree, which may fail after a part of their writes.
#pragma once

#include <string>
#include <system_error>

namespace zabd::recipes::subtree {

struct Failure {
    /// The client's. With `why`, kRequestTooLarge means that a move needs in_parts, and kNoChildrenForEphemerals that
    /// the source has an ephemeral.
    std::error_code error;
    std::string path;
    std::string why{};     // if set, it replaces the usual text of `error`
    std::string effect{};  // empty: nothing was changed
};

}  // namespace zabd::recipes::subtree
