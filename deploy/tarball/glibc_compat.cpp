// The two functions that Debian 12's libstdc++ and libgcc_s need, and that glibc 2.34 lacks.
//
// scripts/tarball compiles this into libzabd-glibc-compat.so, and lets those two libraries depend on it instead of on
// libc.so.6. It defines all symbol versions that they ask for. The dynamic loader matches a symbol by name and version
// in any library, so the other functions still come from libc, as they do for glibc's own, empty libpthread. libc comes
// first in the search order: where it has these two functions, ours are not used.
#include <dlfcn.h>
#include <link.h>
#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <span>

namespace {

struct Search {
    std::uintptr_t address;
    dl_find_object* result;
};

int search_object(dl_phdr_info* object, std::size_t, void* argument) {
    const auto& search = *static_cast<Search*>(argument);
    const std::span segments(object->dlpi_phdr, object->dlpi_phnum);
    const auto has_address = [&](const auto& segment) {
        return segment.p_type == PT_LOAD && search.address - (object->dlpi_addr + segment.p_vaddr) < segment.p_memsz;
    };
    if (std::ranges::none_of(segments, has_address)) return 0;
    *search.result = {};
    for (const auto& segment : segments)
        if (segment.p_type == PT_GNU_EH_FRAME)
            search.result->dlfo_eh_frame = reinterpret_cast<void*>(object->dlpi_addr + segment.p_vaddr);
    return 1;
}

}  // namespace

/// For exceptions. Sets only the unwind table, which is all that libgcc_s reads on x86-64 and 64-bit ARM.
extern "C" int _dl_find_object(void* address, dl_find_object* result) noexcept {
    Search search{reinterpret_cast<std::uintptr_t>(address), result};
    return ::dl_iterate_phdr(search_object, &search) == 1 ? 0 : -1;
}

/// For std::random_device, on processors without a random source.
extern "C" std::uint32_t arc4random() noexcept {
    std::uint32_t value = 0;
    while (::getrandom(&value, sizeof value, 0) < 0)  // so few bytes never come in parts
        if (errno != EINTR) std::abort();
    return value;
}
