#include "base/huge_page.hpp"

#include "base/assert.hpp"

#include <sys/mman.h>

#include <cstdint>

namespace zabd {

HugePage::HugePage(Use use) {
    void* mapped = ::mmap(nullptr, 2 * kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mapped == MAP_FAILED) out_of_memory();
    // The upper end touches the previous block, so the kernel counts all of them as one mapping.
    const auto above = reinterpret_cast<std::uintptr_t>(mapped) % kBytes;
    data_.reset(static_cast<char*>(mapped) + kBytes - above);
    ::munmap(mapped, kBytes - above);
    if (above != 0) ::munmap(data() + kBytes, above);
    (void)::madvise(data(), kBytes, use == Use::kWhole ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
}

void HugePage::Unmap::operator()(char* data) const { ::munmap(data, kBytes); }

}  // namespace zabd
