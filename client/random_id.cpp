#include "client/random_id.hpp"

#include "base/text.hpp"

#include <sys/random.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <random>

namespace zabd::client {

/// It keeps no state, which a forked child would repeat. A random_device is slow to open in a virtual machine.
std::string random_id() {
    std::array<std::uint32_t, 4> words{};
    if (::getrandom(words.data(), sizeof words, GRND_NONBLOCK) != static_cast<ssize_t>(sizeof words)) {
        std::random_device random;
        std::ranges::generate(words, std::ref(random));
    }
    return hex_of_bytes({reinterpret_cast<const char*>(words.data()), sizeof words});
}

}  // namespace zabd::client
