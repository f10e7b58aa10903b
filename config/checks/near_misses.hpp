// Finds the key that controls access behind a name that sets nothing.
//
// Rules     Case and separators do not count, nor does a prefix that names the product, such as zookeeper. or ZOO_.
//           A name may be two edits away from the key, or have its letters in another order.
//           If the name is addressed to this server, it may also lack one of the key's words, have them longer or
//           shorter, or have something else before the key's end or after the whole key.
//           A name that is closer to another key of the table means that one.
#pragma once

#include "config/key_table.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::config {

enum class Addressee {
    kThisServer,  // a line of zoo.cfg
    kAnybody,     // a flag or a variable, which is for this server only if its prefix says so
};

/// The keys with KeyTraits::controls_access that `name` may stand for, all equally likely. A * is filled in.
[[nodiscard]] std::vector<std::string> access_keys_like(const KeyTable& keys, std::string_view name,
                                                        Addressee addressee);

}  // namespace zabd::config
