#include "client/random_id.hpp"

#include "base/text.hpp"

#include <random>

namespace zabd::client {

std::string random_id() {
    std::random_device random;
    const std::uint32_t words[] = {random(), random(), random(), random()};
    return hex_of_bytes({reinterpret_cast<const char*>(words), sizeof words});
}

}  // namespace zabd::client
