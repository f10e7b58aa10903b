#include "net/transfers.hpp"

#include "base/assert.hpp"
#include "base/prefetch.hpp"

#include <boost/asio/error.hpp>
#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>

namespace zabd::net {
namespace {

template <class Item>
using SocketGroup = boost::container::static_vector<Item, SocketBatch::kTransfersMax>;

void write_rest(Transfer& transfer) {
    using enum Transfer::Outcome;
    ByteStream::ErrorCode error;
    while (!error && transfer.written_bytes < transfer.output.size())
        transfer.written_bytes += transfer.stream->write_some(transfer.output.substr(transfer.written_bytes), error);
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

}  // namespace zabd::net
