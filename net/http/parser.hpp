// Parses one HTTP/1.1 request from bytes as they arrive. Uses no socket.
#pragma once

#include "net/http/http.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::admin::http {

/// Decodes a request's body from the bytes that follow its head (RFC 9112, sections 6 and 7.1).
///
/// Chunk extensions and the trailer fields are dropped, so a trailer never counts as a header.
///
/// Bounds    At most kFramingBytesMax may come between the data of two chunks, and after the last.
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
    Line next_;  // the line expected after the data
    std::string line_;
    std::size_t framing_bytes_ = 0;
    std::uint64_t decoded_bytes_ = 0;
};

class Parser {
public:
    struct Limits {
        std::size_t head_bytes_max = 0;
        std::size_t body_bytes_max = 0;
    };
    enum class State { kHead, kBody, kComplete, kRefused };
    /// Why a request was refused.
    struct Refusal {
        unsigned status = 400;
        std::string_view why;
    };

    explicit Parser(Limits limits);
    ~Parser();

    /// Parses the next bytes of the connection. Bytes after the end of the request are ignored.
    State feed(std::string_view bytes);
    [[nodiscard]] State state() const { return state_; }
    /// Valid in state kRefused.
    [[nodiscard]] const Refusal& refusal() const { return refusal_; }
    /// In state kBody: the client sent Expect: 100-continue and waits for the answer before it sends the body.
    [[nodiscard]] bool continue_wanted() const { return continue_wanted_; }

    /// From state kBody on, with the body so far. No feed() may follow. The caller fills in remote_address and tls.
    Request take_request();
    /// In state kBody, also after take_request(): appends the next part of the body, which may have `bytes_max` in all.
    State feed_body(std::string_view bytes, std::string& body, std::uint64_t bytes_max);
    /// The Content-Length, or what has come of a chunked body.
    [[nodiscard]] std::uint64_t known_body_bytes() const { return std::max(content_length_, body_.decoded_bytes()); }
    /// True for HTTP/1.1; HTTP/1.0 has no chunked responses. Valid from state kBody on.
    [[nodiscard]] bool accepts_chunks() const { return accepts_chunks_; }
    /// Valid from state kBody on.
    [[nodiscard]] bool is_head() const { return is_head_; }

private:
    struct Impl;
    State refuse(unsigned status, std::string_view why);
    State examine_head();
    State examine_framing();

    std::unique_ptr<Impl> impl_;
    Limits limits_;
    State state_ = State::kHead;
    Refusal refusal_;
    Request request_;
    std::uint64_t content_length_ = 0;
    BodyDecoder body_{0};
    bool continue_wanted_ = false;
    bool accepts_chunks_ = false;
    bool is_head_ = false;
};

/// Decodes %xx. nullopt: a % is not followed by two hexadecimal digits. `plus_is_blank`: decode + as a blank, as in a
/// query.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_blank = false);

}  // namespace zabd::admin::http
