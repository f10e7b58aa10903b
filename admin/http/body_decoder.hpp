// Takes the body of a request out of the bytes that follow its head (RFC 9112, sections 6 and 7.1).
//
// Chunks    Their extensions and the trailer fields are dropped, so a trailer never counts as a header.
// Bounds    At most kFramingBytesMax may come between the data of two chunks, and after the last.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::admin::http {

class BodyDecoder {
public:
    static constexpr std::size_t kFramingBytesMax = 8 << 10;

    /// `length`: the Content-Length. nullopt: the body is chunked.
    explicit BodyDecoder(std::optional<std::uint64_t> length);

    /// Appends to `body`, and ignores bytes after its end. False: the chunks are malformed, and no call may follow.
    [[nodiscard]] bool feed(std::string_view bytes, std::string& body);
    [[nodiscard]] bool done() const { return data_bytes_left_ == 0 && next_ == Line::kNone; }
    [[nodiscard]] std::uint64_t decoded_bytes() const { return decoded_bytes_; }

private:
    enum class Line : std::uint8_t { kChunkSize, kChunkEnd, kTrailer, kNone };
    [[nodiscard]] bool parse_line(std::string_view line);

    std::uint64_t data_bytes_left_;
    Line next_;  // after these data
    std::string line_;
    std::size_t framing_bytes_ = 0;
    std::uint64_t decoded_bytes_ = 0;
};

}  // namespace zabd::admin::http
