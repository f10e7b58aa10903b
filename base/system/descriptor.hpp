// Owns a file descriptor, and closes it on destruction.
//
// Errors    Those of close(2) are ignored, so fsync a file first if its content matters.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <utility>

namespace zabd {

class Descriptor {
public:
    Descriptor() = default;
    /// Takes the result of a call such as open(2). If that failed, the object is invalid and errno is unchanged.
    explicit Descriptor(int descriptor) : descriptor_(descriptor) {}
    Descriptor(Descriptor&& other) noexcept : descriptor_(other.release()) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(descriptor_, other.descriptor_);
        return *this;
    }
    ~Descriptor() { close(); }

    /// Duplicates the descriptor. The result is invalid if the process has none left.
    [[nodiscard]] static Descriptor duplicate_of(int descriptor) {
        return Descriptor(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    }

    [[nodiscard]] bool valid() const { return descriptor_ >= 0; }
    [[nodiscard]] int get() const { return descriptor_; }
    /// The caller owns it from now on.
    [[nodiscard]] int release() { return std::exchange(descriptor_, -1); }
    void close() {
        if (valid()) ::close(release());
    }

private:
    int descriptor_ = -1;
};

}  // namespace zabd
