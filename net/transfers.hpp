// Reads and writes on client sockets, with their encryption: the work that an I/O thread can do for the core thread.
//
// Threads   one at a time. Whoever has the object also has the streams and the output of its transfers.
// Waiting   never.
#pragma once

#include "net/byte_stream.hpp"
#include "net/socket_batch.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace zabd::net {

/// A write to a socket, a read from it, or both.
struct Transfer {
    enum class Outcome : std::uint8_t {
        kNotRequested,
        kReady,    // the socket may have more input, or room for more output
        kBlocked,  // it has not, and epoll will report when that changes
        kEnd,      // of the input
        kBroken,
    };

    ByteStream* stream = nullptr;
    std::string_view output{};       // empty: no write
    std::size_t read_bytes_max = 0;  // 0: no read
    int plain_descriptor = -1;       // of the stream, unless it is encrypted

    Outcome write = Outcome::kNotRequested;
    Outcome read = Outcome::kNotRequested;
    std::size_t written_bytes = 0;
    std::string_view input{};  // valid until Transfers::clear()
};

class TransferBatch {
public:
    static constexpr std::size_t kMax = 128;

    explicit TransferBatch(SocketBatch::Backend backend) : sockets_(backend) {}

    /// At most kMax, each on another socket.
    void add(const Transfer& transfer);
    /// Sets their outcomes. The reads share 1 MiB, so each may take less than it is allowed to.
    void run();
    [[nodiscard]] std::span<const Transfer> all() const { return transfers_; }
    /// The inputs lie next to each other. These are all from that of one transfer on.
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

}  // namespace zabd::net
