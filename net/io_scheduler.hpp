// Decides when, and on which thread, the sockets of clients are read and written.
//
// Queues    Connections that can be read, and those that can be written, wait in the order in which they have asked.
// Batches   Their transfers run in batches, on an I/O thread or inline on the calling thread, with the same code. A
//           connection is in one batch at a time, which keeps its bytes in order. All its other state, and every
//           decision about it, stays on the thread of the io_context.
// Inline    Waking a thread costs as much as several transfers, so fewer than `batch_min` run inline.
// Pace      While batches are in flight, further transfers wait until one returns or they fill a batch of their own.
//           So batches grow with the load, and no timer is needed.
// Bounds    Two batches for each thread, with 1 MiB of input each.
#pragma once

#include "net/client_socket.hpp"
#include "net/transfers.hpp"

#include <boost/asio/io_context.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace zabd::net {

class Connection;
class ConnectionEvents;
struct ServerOptions;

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
    /// Gives the threads what they can take.
    void offload();
    /// One batch, unless batches are in flight.
    void read_inline();
    /// All that waits, unless batches are in flight. Delivers no input.
    void write_inline();
    /// Joins the threads. No call follows, in either direction.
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

    /// From the queue of `direction`, until the batch has `size` transfers.
    void fill(Batch& batch, Direction direction, std::size_t size, bool may_read);
    void run_inline(Direction direction);
    void submit(Batch& batch);
    void look_ahead(const Batch& batch, std::size_t first);
    void finish(Batch& batch);

    boost::asio::io_context& io_;
    ConnectionEvents& events_;
    const int epoll_;
    const std::size_t batch_min_;
    std::shared_ptr<OnReturned> on_returned_;  // null after stop(), which handlers outlive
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
