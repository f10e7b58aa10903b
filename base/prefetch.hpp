// A hint to the CPU that memory will be used soon.
#pragma once

#include <cstddef>

namespace zabd {

/// Any address will do. A lambda, so that argument-dependent lookup in Boost does not find it.
inline constexpr auto prefetch = [](const void* address) {
    __builtin_prefetch(address);
    asm volatile("");  // g++ takes a function that only prefetches for one without effect, and drops its calls
};

/// For memory that another CPU may have in its cache too.
inline void prefetch_to_write(const void* address) {
#ifdef __x86_64__
    asm volatile("prefetchw (%0)" : : "r"(address));  // the builtin emits it only for a specific target CPU
#else
    __builtin_prefetch(address, 1);
    asm volatile("");
#endif
}

inline constexpr std::size_t kCacheLineBytes = 64;

inline void prefetch_all(const auto& object) {
    const auto* bytes = reinterpret_cast<const char*>(&object);
    for (std::size_t offset = 0; offset < sizeof object; offset += kCacheLineBytes) prefetch(bytes + offset);
    prefetch(bytes + sizeof object - 1);
}

}  // namespace zabd
