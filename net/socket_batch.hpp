// Reads from many non-blocking sockets, or writes to them, in one system call.
//
// Why       Entering the kernel is a fifth of the cost of a small read or write.
//
// - The backend is io_uring, on Linux 5.18 and later. Where it is forbidden, as in many containers, each transfer is a
//   separate system call, with the same results.
// - No call blocks. The kernel keeps no request or buffer after a call, so a socket may be closed or passed to another
//   process at any time. That rules out multishot receives.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

struct io_uring;

namespace zabd::net {

class SocketBatch {
public:
    static constexpr std::size_t kTransfersMax = 32;

    template <class Byte>
    struct Transfer {
        int descriptor = -1;
        std::span<Byte> bytes;
        std::ptrdiff_t result = 0;  // the bytes transferred, or -errno
    };
    using Read = Transfer<char>;
    using Write = Transfer<const char>;

    enum class Backend { kIoUring, kSystemCalls };
    /// Falls back to kSystemCalls if the kernel refuses io_uring.
    explicit SocketBatch(Backend wanted);
    [[nodiscard]] Backend backend() const { return ring_ ? Backend::kIoUring : Backend::kSystemCalls; }

    /// Runs at most kTransfersMax transfers, each on a different socket, and sets their results.
    void run(std::span<Read> reads);
    void run(std::span<Write> writes);

private:
    struct CloseRing {
        void operator()(io_uring* ring) const;
    };

    template <class Byte>
    void run_all(std::span<Transfer<Byte>> transfers);
    template <class Byte>
    std::size_t run_in_ring(std::span<Transfer<Byte>> transfers);

    std::unique_ptr<io_uring, CloseRing> ring_;
};

}  // namespace zabd::net
