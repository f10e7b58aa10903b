// Statistics and controls of the allocator, jemalloc. Sanitizer builds use their own allocator, and there these calls
// have no effect.
//
// Why       jemalloc reports its fragmentation, lets any thread return free pages, and reuses the oldest slabs first.
//           So copying live objects packs them (znode/compaction.hpp).
#pragma once

#include <cstdint>

namespace zabd::server {

/// Resident memory that holds no object.
struct HeapSlack {
    std::uint64_t free_page_bytes = 0;  // they go back to the system within a second
    std::uint64_t fragment_bytes = 0;   // holes in pages that are in use
};
[[nodiscard]] HeapSlack heap_slack();
/// Returns the free pages to the system now. Takes milliseconds if they are many.
void release_free_memory();
/// From now on, an allocation that fails ends the process with a line that says so.
void explain_failed_allocations();

/// While one exists, this thread bypasses its cache, which would fill each hole that it has just made.
class DenseAllocation {
public:
    DenseAllocation();
    ~DenseAllocation();
    DenseAllocation(const DenseAllocation&) = delete;
    DenseAllocation& operator=(const DenseAllocation&) = delete;
};

}  // namespace zabd::server
