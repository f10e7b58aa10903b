// Decides when, and on which thread, the sockets of clients are read and written.
//
// - Readable and writable connections wait in two FIFO queues.
// - Their transfers run in batches, on an I/O thread or inline on the calling thread, with the same code. A connection
//   is in one batch at a time, which keeps its bytes in order. All its other state, and every decision about it, stays
//   on the thread of the io_context.
// - Waking a thread costs as much as several transfers, so fewer than `batch_min` run inline.
// - While batches are in flight, further transfers wait until one returns or they fill a batch of their own. So batches
//   grow with the load, and no timer is needed.
//
// Bounds    Two batches for each thread, with 1 MiB of input each.
#pragma once

#include "net/byte_stream.hpp"
#include "net/socket_batch.hpp"

#include <boost/asio/io_context.hpp>
#include <sys/epoll.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <thread>
#include <vector>

namespace zabd::net {

class Connection;
class ConnectionEvents;
struct ServerOptions;

/// Events of the clients' epoll set. Any thread may fetch them, so a connection may be gone before they are handled.
class SocketEvents {
public:
    /// Does not block.
    void fetch(int epoll);
    /// `data.u64` is the id of the connection.
    [[nodiscard]] std::span<const epoll_event> all() const { return {events_.data(), count_}; }

private:
    std::array<epoll_event, 256> events_{};
    std::size_t count_ = 0;
};

/// A write to a socket, a read from it, or both.
struct Transfer {
    enum class Outcome : std::uint8_t {
        kNotRequested,
        kReady,    // the socket may have more input, or accept more output
        kBlocked,  // it would block; epoll reports when that changes
        kEnd,      // of the input
        kBroken,
    };

    ByteStream* stream = nullptr;
    std::string_view output{};       // empty: no write
    std::size_t read_bytes_max = 0;  // 0: no read
    int plain_descriptor = -1;       // of the stream, unless it is encrypted
    bool splits_output = false;      // its last byte goes into a TLS record of its own

    Outcome write = Outcome::kNotRequested;
    Outcome read = Outcome::kNotRequested;
    std::size_t written_bytes = 0;
    std::string_view input{};  // valid until TransferBatch::clear()
};

/// Reads and writes on client sockets, including encryption: the work that the core thread can give to an I/O thread.
/// Never blocks. The thread that uses a batch has exclusive use of the streams and output buffers of its transfers.
class TransferBatch {
public:
    static constexpr std::size_t kMax = 128;

    explicit TransferBatch(SocketBatch::Backend backend) : sockets_(backend) {}

    /// A batch holds at most kMax transfers, each on a different socket.
    void add(const Transfer& transfer);
    /// Runs the transfers and sets their outcomes. All reads share 1 MiB, so a read may get less than its
    /// read_bytes_max.
    void run();
    [[nodiscard]] std::span<const Transfer> all() const { return transfers_; }
    /// The input of transfer `index` and of all later ones, which is contiguous.
    [[nodiscard]] std::string_view input_from(std::size_t index) const {
        return {transfers_[index].input.begin(), transfers_.back().input.end()};
    }
    void clear() { transfers_.clear(); }
    [[nodiscard]] SocketBatch::Backend backend() const { return sockets_.backend(); }

private:
    using Buffer = std::array<char, 1 << 20>;

    void write(std::span<Transfer> group);
    /// Takes up to `share` bytes for each read from the front of `buffer`.
    void read(std::span<Transfer> group, std::size_t share, std::span<char>& buffer);

    SocketBatch sockets_;
    std::vector<Transfer> transfers_;
    std::unique_ptr<Buffer> buffer_ = std::make_unique_for_overwrite<Buffer>();
};

enum class Direction : std::uint8_t { kRead, kWrite };

class IoScheduler {
public:
    static constexpr std::size_t kBatchesPerThread = 2;

    using OnReturned = std::function<void(const SocketEvents&)>;

    /// A thread ends each batch by fetching the events of `epoll`. `io` passes the batch's outcomes to its connections,
    /// and then the events to `on_returned`.
    IoScheduler(boost::asio::io_context& io, const ServerOptions& options, ConnectionEvents& events, int epoll,
                OnReturned on_returned);

    void enqueue(Direction direction, std::shared_ptr<Connection> connection);
    /// Submits queued transfers to the I/O threads, as long as a batch is idle and enough transfers wait.
    void offload();
    /// Runs one batch of reads on this thread, unless batches are in flight.
    void read_inline();
    /// Runs all queued writes on this thread, unless batches are in flight. Delivers no input.
    void write_inline();
    /// Joins the threads. No callback follows, and the scheduler must not be used again.
    void stop();

    [[nodiscard]] bool has_readers() const { return !readers_.empty(); }
    [[nodiscard]] bool has_batches_in_flight() const { return idle_.size() != batches_.size(); }
    [[nodiscard]] std::uint64_t transfers_offloaded() const { return offloaded_; }
    [[nodiscard]] SocketBatch::Backend backend() const { return inline_.transfers.backend(); }

private:
    struct Batch {
        explicit Batch(SocketBatch::Backend backend) : transfers(backend) {}

        TransferBatch transfers;
        SocketEvents events;
        std::vector<std::shared_ptr<Connection>> connections;  // one for each transfer
    };

    /// Moves connections from the queue of `direction` into the batch, until it has `size` transfers.
    void fill(Batch& batch, Direction direction, std::size_t size, bool may_read);
    void run_inline(Direction direction);
    void submit(Batch& batch);
    void look_ahead(const Batch& batch, std::size_t first);
    void finish(Batch& batch);

    boost::asio::io_context& io_;
    ConnectionEvents& events_;
    const int epoll_;
    const std::size_t batch_min_;
    std::shared_ptr<OnReturned> on_returned_;  // reset by stop(), so that late handlers do nothing
    std::deque<std::shared_ptr<Connection>> readers_;
    std::deque<std::shared_ptr<Connection>> writers_;
    Batch inline_;
    std::deque<Batch> batches_;  // for the threads
    std::vector<Batch*> idle_;
    std::uint64_t offloaded_ = 0;
    boost::asio::io_context jobs_;
    std::vector<std::jthread> threads_;
};

}  // namespace zabd::net
