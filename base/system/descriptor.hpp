// Owns a file descriptor, and closes it on destruction.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <utility>

namespace zabd {

class Descriptor {
public:
    Descriptor() = default;
    explicit Descriptor(int descriptor) : descriptor_(descriptor) {}
    Descriptor(Descriptor&& other) noexcept : descriptor_(other.release()) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(descriptor_, other.descriptor_);
        return *this;
    }
    ~Descriptor() {
        if (descriptor_ >= 0) ::close(descriptor_);
    }

    /// Duplicates the descriptor. The result is invalid if the process has none left.
    [[nodiscard]] static Descriptor duplicate_of(int descriptor) {
        return Descriptor(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    }

    [[nodiscard]] bool valid() const { return descriptor_ >= 0; }
    [[nodiscard]] int get() const { return descriptor_; }
    /// The caller owns it from now on.
    [[nodiscard]] int release() { return std::exchange(descriptor_, -1); }

private:
    int descriptor_ = -1;
};

}  // namespace zabd
