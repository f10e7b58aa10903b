// A block of memory straight from the kernel, of the size and alignment of a huge page.
#pragma once

#include <cstddef>
#include <memory>

namespace zabd {

class HugePage {
public:
    static constexpr std::size_t kBytes = 2 << 20;

    enum class Use {
        kPart,   // only what is touched takes memory
        kWhole,  // one page fault, and contiguous for CPU and disk, if the kernel has a huge page
    };
    explicit HugePage(Use use);

    [[nodiscard]] char* data() const { return data_.get(); }

private:
    struct Unmap {
        void operator()(char* data) const;
    };
    std::unique_ptr<char, Unmap> data_;
};

}  // namespace zabd
