#include "tests/source_root.hpp"

namespace zabd {

std::string source_root() { return ZABD_SOURCE_DIR; }

}  // namespace zabd
