#pragma once

#include <string>

namespace zabd {

/// The project's root directory. It is not a macro, so that a compiler cache can share the tests between clones.
[[nodiscard]] std::string source_root();

}  // namespace zabd
