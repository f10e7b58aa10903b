// Splits a byte stream into frames: a 4-byte big-endian length, then as many bytes.
//
// Bounds    A length below zero or above the limit ends the stream. Memory is allocated only for bytes that have
//           arrived, not for the announced length.
// Use       next() returns a view that is valid until the next call of feed() or next().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

/// Bytes of a frame's length prefix.
inline constexpr std::size_t kFramePrefixBytes = 4;

class FrameSplitter {
public:
    /// `frame_bytes_max` is below 2^31.
    explicit FrameSplitter(std::size_t frame_bytes_max);

    /// The bytes must stay valid until next() returns nullopt. Then it has copied the unfinished rest.
    void feed(std::string_view bytes);
    /// The next complete frame without its prefix; nullopt if more bytes are needed or the stream has failed.
    std::optional<std::string_view> next();

    /// Lets a failed stream continue, if its frame is within this higher limit.
    [[nodiscard]] bool raise_limit(std::size_t frame_bytes_max);

    [[nodiscard]] bool failed() const { return failed_bytes_.has_value(); }
    /// The invalid length that ended the stream, as an unsigned number; nullopt unless the stream has failed.
    [[nodiscard]] std::optional<std::size_t> failed_bytes() const { return failed_bytes_; }
    /// Part of a frame has arrived, but not all of it.
    [[nodiscard]] bool mid_frame() const { return !kept_.empty() && !kept_given_; }
    /// The bytes of the unfinished frame.
    [[nodiscard]] std::string_view unfinished() const { return mid_frame() ? std::string_view(kept_) : ""; }
    /// The length in the unfinished frame's prefix; 0 until the prefix has arrived.
    [[nodiscard]] std::size_t unfinished_frame_bytes() const;
    /// What follows the frame that next() has just returned.
    [[nodiscard]] std::string_view ahead() const { return fed_; }

private:
    std::optional<std::string_view> finish_kept_frame();

    std::size_t frame_bytes_max_;
    std::string_view fed_;     // not split yet
    std::string kept_;         // start of a frame, from earlier feeds
    bool kept_given_ = false;  // the last next() returned kept_: drop it
    std::optional<std::size_t> failed_bytes_;
};

}  // namespace zabd::wire
