// A hint to the processor that memory will be used soon.
#pragma once

namespace zabd {

/// Any address will do.
inline void prefetch(const void* address) {
    __builtin_prefetch(address);
    asm volatile("");  // g++ takes a function that only prefetches for one without effect, and drops its calls
}

}  // namespace zabd
