#include "net/io_scheduler.hpp"

#include "base/assert.hpp"
#include "base/prefetch.hpp"
#include "net/client_connection.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/container/static_vector.hpp>
#include <pthread.h>
#include <sys/epoll.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <stop_token>
#include <utility>

namespace zabd::net {
namespace {

constexpr std::size_t kPrefetchDistance = 4;

template <class Item>
using SocketGroup = boost::container::static_vector<Item, SocketBatch::kTransfersMax>;

void write_rest(Transfer& transfer) {
    using enum Transfer::Outcome;
    ByteStream::ErrorCode error;
    auto& stream = *transfer.stream;
    while (!error && transfer.written_bytes < transfer.output.size()) {
        const auto rest = transfer.output.substr(transfer.written_bytes);
        transfer.written_bytes +=
            transfer.splits_output ? stream.write_some_split(rest, error) : stream.write_some(rest, error);
    }
    transfer.write = !error ? kReady : error == boost::asio::error::would_block ? kBlocked : kBroken;
}

void read_encrypted(Transfer& transfer, std::span<char>& buffer, std::size_t bytes_max) {
    using enum Transfer::Outcome;
    ByteStream::ErrorCode error;
    transfer.input = {buffer.data(), transfer.stream->read_some(buffer.first(bytes_max), error)};
    buffer = buffer.subspan(transfer.input.size());
    if (error && error != boost::asio::error::would_block) {
        transfer.read = error == boost::asio::error::eof ? kEnd : kBroken;
    } else {
        transfer.read = transfer.stream->more() ? kReady : kBlocked;
    }
}

/// Moves the input to the front of `buffer`.
void note_plain_read(Transfer& transfer, const SocketBatch::Read& read, std::span<char>& buffer) {
    using enum Transfer::Outcome;
    if (read.result > 0) {
        transfer.input = {buffer.data(), static_cast<std::size_t>(read.result)};
        std::memmove(buffer.data(), read.bytes.data(), transfer.input.size());
        buffer = buffer.subspan(transfer.input.size());
        transfer.read = transfer.input.size() == read.bytes.size() ? kReady : kBlocked;
    } else {
        transfer.read = read.result == 0 ? kEnd : read.result == -EAGAIN ? kBlocked : kBroken;
    }
}

}  // namespace

void SocketEvents::fetch(int epoll) {
    count_ = std::max(::epoll_wait(epoll, events_.data(), static_cast<int>(events_.size()), 0), 0);
}

void TransferBatch::add(const Transfer& transfer) {
    ZABD_ASSERT(transfers_.size() < kMax);
    transfers_.push_back(transfer);
}

void TransferBatch::run() {
    const std::size_t reads = std::ranges::count_if(transfers_, &Transfer::read_bytes_max);
    // No power of two, or all reads would begin in the same cache set.
    const auto share = buffer_->size() / std::bit_ceil(reads) - kCacheLineBytes;
    std::span<char> buffer = *buffer_;
    for (std::span rest = transfers_; !rest.empty();) {
        const auto group = rest.first(std::min(rest.size(), SocketBatch::kTransfersMax));
        write(group);
        read(group, share, buffer);
        rest = rest.subspan(group.size());
    }
}

void TransferBatch::write(std::span<Transfer> group) {
    SocketGroup<SocketBatch::Write> writes;
    for (const auto& transfer : group)
        if (!transfer.output.empty() && transfer.plain_descriptor >= 0)
            writes.push_back({transfer.plain_descriptor, transfer.output});
    sockets_.run(std::span(writes.data(), writes.size()));
    const auto* done = writes.data();
    for (auto& transfer : group) {
        if (transfer.output.empty()) continue;
        if (transfer.plain_descriptor >= 0) transfer.written_bytes = std::max<std::ptrdiff_t>(done++->result, 0);
        write_rest(transfer);
    }
}

void TransferBatch::read(std::span<Transfer> group, std::size_t share, std::span<char>& buffer) {
    SocketGroup<SocketBatch::Read> reads;
    const auto bytes_max = [share](const Transfer& transfer) { return std::min(share, transfer.read_bytes_max); };
    for (auto rest = buffer; const auto& transfer : group) {
        if (transfer.read_bytes_max != 0 && transfer.plain_descriptor >= 0)
            reads.push_back({transfer.plain_descriptor, rest.first(bytes_max(transfer))});
        rest = rest.subspan(bytes_max(transfer));
    }
    sockets_.run(std::span(reads.data(), reads.size()));
    const auto* done = reads.data();
    for (auto& transfer : group) {
        transfer.input = {buffer.data(), 0};
        if (transfer.read_bytes_max == 0) continue;
        if (transfer.plain_descriptor >= 0) {
            note_plain_read(transfer, *done++, buffer);
        } else {
            read_encrypted(transfer, buffer, bytes_max(transfer));
        }
    }
}

IoScheduler::IoScheduler(boost::asio::io_context& io, const ServerOptions& options, ConnectionEvents& events, int epoll,
                         OnReturned on_returned)
    : io_(io),
      events_(events),
      epoll_(epoll),
      batch_min_(options.io_batch_min),
      on_returned_(std::make_shared<OnReturned>(std::move(on_returned))),
      inline_(options.io_uring ? SocketBatch::Backend::kIoUring : SocketBatch::Backend::kSystemCalls) {
    ZABD_ASSERT(batch_min_ >= 1 && batch_min_ <= TransferBatch::kMax);
    while (batches_.size() < kBatchesPerThread * options.io_threads) idle_.push_back(&batches_.emplace_back(backend()));
    while (threads_.size() < options.io_threads) {
        threads_.emplace_back([this](const std::stop_token& token) {
            const auto work = boost::asio::make_work_guard(jobs_);
            const std::stop_callback on_stop(token, [this] { jobs_.stop(); });
            jobs_.run();
        });
        ::pthread_setname_np(threads_.back().native_handle(), "zabd-io");
    }
}

void IoScheduler::stop() {
    threads_.clear();
    on_returned_.reset();
}

void IoScheduler::enqueue(Direction direction, std::shared_ptr<Connection> connection) {
    (direction == Direction::kRead ? readers_ : writers_).push_back(std::move(connection));
}

void IoScheduler::offload() {
    const auto waiting = [this] { return readers_.size() + writers_.size(); };
    while (!idle_.empty() && waiting() >= batch_min_) {
        const auto size = std::min(waiting() / std::min(idle_.size(), waiting() / batch_min_), TransferBatch::kMax);
        auto& batch = *idle_.back();
        // Neither queue can starve the other. A writer is also read: otherwise it could be in a batch every time that
        // it reaches the front of the read queue.
        fill(batch, Direction::kWrite, size - std::min(readers_.size(), size / 2), true);
        fill(batch, Direction::kRead, size, true);
        if (batch.connections.empty()) continue;
        idle_.pop_back();
        submit(batch);
    }
}

void IoScheduler::submit(Batch& batch) {
    offloaded_ += batch.connections.size();
    auto on_done = [this, &batch, owner = std::weak_ptr(on_returned_)] {
        const auto on_returned = owner.lock();
        if (!on_returned) return;
        finish(batch);
        idle_.push_back(&batch);
        (*on_returned)(batch.events);
    };
    boost::asio::post(jobs_, [this, &batch, on_done = std::move(on_done)]() mutable {
        batch.transfers.run();
        batch.events.fetch(epoll_);
        boost::asio::post(io_, std::move(on_done));
    });
}

void IoScheduler::read_inline() {
    if (!has_batches_in_flight() && !readers_.empty()) run_inline(Direction::kRead);
}

void IoScheduler::write_inline() {
    while (!has_batches_in_flight() && !writers_.empty()) run_inline(Direction::kWrite);
}

void IoScheduler::run_inline(Direction direction) {
    ZABD_ASSERT(inline_.connections.empty());
    fill(inline_, direction, TransferBatch::kMax, direction == Direction::kRead);
    inline_.transfers.run();
    finish(inline_);
}

void IoScheduler::fill(Batch& batch, Direction direction, std::size_t size, bool may_read) {
    auto& queue = direction == Direction::kRead ? readers_ : writers_;
    while (!queue.empty() && batch.connections.size() < size) {
        if (queue.size() > kPrefetchDistance) prefetch_all(*queue[kPrefetchDistance]);
        auto connection = std::move(queue.front());
        queue.pop_front();
        const auto transfer = connection->begin_transfer(direction, may_read);
        if (!transfer) continue;
        batch.transfers.add(*transfer);
        batch.connections.push_back(std::move(connection));
    }
}

/// Prefetches. With thousands of clients, a client's state has left the CPU cache before its next request arrives.
void IoScheduler::look_ahead(const Batch& batch, std::size_t first) {
    const auto end = std::min(first + kFramesPerHint, batch.connections.size());
    boost::container::static_vector<ConnectionId, kFramesPerHint> senders;
    for (auto i = first; i < end; ++i) {
        prefetch_all(*batch.connections[i]);
        if (!batch.transfers.all()[i].input.empty()) senders.push_back(batch.connections[i]->id());
    }
    if (!senders.empty()) events_.on_frames_ahead(batch.transfers.input_from(first), {senders.data(), senders.size()});
}

void IoScheduler::finish(Batch& batch) {
    const auto transfers = batch.transfers.all();
    for (std::size_t i = 0; i < transfers.size(); ++i) {
        if (i % kFramesPerHint == 0 && i + 1 < transfers.size()) look_ahead(batch, i);
        batch.connections[i]->end_transfer(transfers[i]);
    }
    batch.transfers.clear();
    batch.connections.clear();
}

}  // namespace zabd::net
