// Makes the calls of the C library fail that read, examine or change files, those of LMDB and of std::filesystem
// included. They are defined in this program in front of the library's, and hand on to it.
#pragma once

#include <cstdint>

namespace zabd::test {

struct CallFault {
    std::uint64_t call = 0;  // counted from 1, over all threads. 0: none fails
    int error = 0;
    bool lasts = false;  // all later calls fail too
};

/// For a process that was forked for it. Counts anew.
void inject(const CallFault& fault);
/// No call fails or counts any more.
void end_fault();
/// The calls between those two in the last such process.
[[nodiscard]] std::uint64_t calls_counted();

}  // namespace zabd::test
