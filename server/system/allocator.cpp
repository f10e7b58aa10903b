#include "server/system/allocator.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <cstddef>
#include <new>

#ifdef ZABD_JEMALLOC
#include <jemalloc/jemalloc.h>

#include <exception>
#include <system_error>

// One arena, because a tree is loaded, changed and freed by different threads.
const char* malloc_conf = "narenas:1,background_thread:true,dirty_decay_ms:1000";
#else
static int mallctl(const char*, void*, std::size_t*, void*, std::size_t) { return -1; }
#endif

namespace zabd::server {
namespace {

// In names, arena 4096 stands for all arenas.

std::uint64_t read_stat(const char* name) {
    std::size_t value = 0;
    auto size = sizeof value;
    (void)mallctl(name, &value, &size, nullptr, 0);
    return value;
}

void set(const char* name, auto value) { (void)mallctl(name, nullptr, nullptr, &value, sizeof value); }

bool lacks_thread(const std::exception_ptr& thrown) {
    if (!thrown) return false;
    try {
        std::rethrow_exception(thrown);
    } catch (const std::system_error& error) {
        return error.code() == std::errc::resource_unavailable_try_again;
    } catch (...) {
        return false;
    }
}

}  // namespace

HeapSlack heap_slack() {
    set("epoch", std::uint64_t{1});  // refreshes the statistics
    const auto active = read_stat("stats.active");
    return {.free_page_bytes = read_stat("stats.arenas.4096.pdirty") * read_stat("arenas.page"),
            .fragment_bytes = active - std::min(read_stat("stats.allocated"), active)};
}

void release_free_memory() { (void)mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0); }

void explain_failed_allocations() {
    std::set_new_handler(out_of_memory);
    static const std::terminate_handler usual = std::set_terminate([] {
        if (lacks_thread(std::current_exception()))
            fatal("cannot start a thread: out of memory, or too many processes");
        usual();
    });
}

DenseAllocation::DenseAllocation() { set("thread.tcache.enabled", false); }
DenseAllocation::~DenseAllocation() { set("thread.tcache.enabled", true); }

}  // namespace zabd::server
