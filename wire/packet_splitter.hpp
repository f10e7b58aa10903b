// Splits a byte stream into quorum packets, which have no length prefix, and into the raw bytes of a snapshot.
//
// Use       feed(), then next() until it returns nullopt. After a SNAP packet the caller reads the snapshot itself:
//           release_unread() returns the bytes that were fed and not read; return_unread() gives back those after the
//           snapshot.
// Bounds    A packet's data have at most `data_bytes_max` bytes, and so have its identities together, of which there
//           are at most kIdentitiesMax. Memory is allocated only for bytes that have arrived.
// Errors    A packet that is malformed or exceeds these bounds fails the stream. Bytes fed after that are dropped.
#pragma once

#include "wire/quorum.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

/// Identities in one packet. Higher than the limit for a client connection.
inline constexpr std::size_t kIdentitiesMax = 1024;

class PacketSplitter {
public:
    explicit PacketSplitter(std::size_t data_bytes_max) : data_bytes_max_(data_bytes_max) {}

    void feed(std::string_view bytes);
    [[nodiscard]] std::optional<QuorumPacket> next();
    /// Removes and returns all bytes that were fed and not read.
    [[nodiscard]] std::string release_unread();
    /// Call it directly after release_unread().
    void return_unread(std::string_view bytes) { feed(bytes); }
    [[nodiscard]] bool failed() const { return failed_; }

private:
    std::size_t data_bytes_max_;
    std::string kept_;
    std::size_t begin_ = 0;  // first byte of kept_ that was not read
    bool failed_ = false;
};

}  // namespace zabd::wire
