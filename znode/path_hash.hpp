// The hash by which paths are found. It mixes 128 bits, so colliding paths can only be found by a search.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace zabd::znode {
namespace path_hash {

__extension__ typedef unsigned __int128 Product;

/// The 128-bit product folded to 64 bits. The factors are mixed in, so that a zero factor does not erase the other.
inline std::uint64_t mix(std::uint64_t a, std::uint64_t b) {
    const Product product = static_cast<Product>(a) * b;
    return a ^ b ^ static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
}

template <class Word>
std::uint64_t load(const char* bytes) {
    Word word;
    std::memcpy(&word, bytes, sizeof word);
    return word;
}

struct Words {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
};

/// All of up to 16 bytes. The two words may overlap, which is harmless because the length is hashed too.
inline Words load_last(const char* bytes, std::size_t count) {
    if (count >= 8) return {load<std::uint64_t>(bytes), load<std::uint64_t>(bytes + count - 8)};
    if (count >= 4) return {load<std::uint32_t>(bytes), load<std::uint32_t>(bytes + count - 4)};
    Words words;
    for (; count > 0; --count) words.first = words.first << 8 | static_cast<unsigned char>(*bytes++);
    return words;
}

// Fractional digits of pi: arbitrary, and nobody could have chosen them to make paths collide.
inline constexpr std::uint64_t kKeyA = 0x243f6a8885a308d3;
inline constexpr std::uint64_t kKeyB = 0x13198a2e03707345;

}  // namespace path_hash

/// The root's path is "" here. Each request needs several, so the compiler gets no choice.
[[nodiscard, gnu::always_inline]] inline std::uint32_t hash_of_path(std::string_view path) {
    using namespace path_hash;
    std::uint64_t state = kKeyA ^ path.size();
    for (; path.size() > 16; path.remove_prefix(16)) {
        const auto [first, second] = load_last(path.data(), 16);
        state = mix(state ^ first, kKeyB ^ second) + kKeyA;
    }
    const auto [first, second] = load_last(path.data(), path.size());
    state = mix(state ^ first, kKeyB ^ second);
    return static_cast<std::uint32_t>(mix(state ^ kKeyA, kKeyB));
}

}  // namespace zabd::znode
