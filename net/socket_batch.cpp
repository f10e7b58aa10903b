#include "net/socket_batch.hpp"

#include "base/assert.hpp"

#include <liburing.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

namespace zabd::net {
namespace {

// With MSG_DONTWAIT io_uring reports EAGAIN at once, instead of waiting for the socket.
constexpr int kReadFlags = MSG_DONTWAIT;
constexpr int kWriteFlags = MSG_DONTWAIT | MSG_NOSIGNAL;

void prepare(io_uring_sqe* entry, const SocketBatch::Read& read) {
    io_uring_prep_recv(entry, read.descriptor, read.bytes.data(), read.bytes.size(), kReadFlags);
}

void prepare(io_uring_sqe* entry, const SocketBatch::Write& write) {
    io_uring_prep_send(entry, write.descriptor, write.bytes.data(), write.bytes.size(), kWriteFlags);
}

ssize_t call(const SocketBatch::Read& read) {
    return ::recv(read.descriptor, read.bytes.data(), read.bytes.size(), kReadFlags);
}

ssize_t call(const SocketBatch::Write& write) {
    return ::send(write.descriptor, write.bytes.data(), write.bytes.size(), kWriteFlags);
}

}  // namespace

SocketBatch::SocketBatch(Backend wanted) {
    if (wanted != Backend::kIoUring) return;
    auto ring = std::make_unique<io_uring>();
    if (io_uring_queue_init(kTransfersMax, ring.get(), IORING_SETUP_SUBMIT_ALL) == 0) ring_.reset(ring.release());
}

void SocketBatch::CloseRing::operator()(io_uring* ring) const {
    io_uring_queue_exit(ring);
    delete ring;
}

void SocketBatch::run(std::span<Read> reads) { run_all(reads); }
void SocketBatch::run(std::span<Write> writes) { run_all(writes); }

template <class Byte>
void SocketBatch::run_all(std::span<Transfer<Byte>> transfers) {
    ZABD_ASSERT(transfers.size() <= kTransfersMax);
    const bool worth_it = ring_ && transfers.size() > 1;
    for (auto& transfer : transfers.subspan(worth_it ? run_in_ring(transfers) : 0)) {
        const auto size = call(transfer);
        transfer.result = size < 0 ? -errno : size;
    }
}

/// Returns how many of the first transfers are done. If that is not all of them, the kernel has no memory or refuses
/// the call. The ring is then closed, because it still holds the others.
template <class Byte>
std::size_t SocketBatch::run_in_ring(std::span<Transfer<Byte>> transfers) {
    for (std::size_t i = 0; i < transfers.size(); ++i) {
        auto* entry = io_uring_get_sqe(ring_.get());
        ZABD_ASSERT(entry != nullptr);
        prepare(entry, transfers[i]);
        io_uring_sqe_set_data64(entry, i);
    }
    const auto submitted = static_cast<std::size_t>(std::max(io_uring_submit(ring_.get()), 0));
    for (std::size_t done = 0; done < submitted;) {
        io_uring_cqe* completion = nullptr;
        const int error = io_uring_wait_cqe(ring_.get(), &completion);
        if (error == -EINTR) continue;
        ZABD_ASSERT(error == 0);
        transfers[io_uring_cqe_get_data64(completion)].result = completion->res;
        io_uring_cqe_seen(ring_.get(), completion);
        ++done;
    }
    if (submitted != transfers.size()) ring_.reset();
    return submitted;
}

}  // namespace zabd::net
