// Parses the HTTP/1.1 requests of one connection from bytes as they arrive. Uses no socket.
//
// Beast does the parsing. This class bounds what Beast leaves unparsed, and refuses what a proxy might read differently.
// Chunk extensions and trailer fields are dropped, so a trailer never counts as a header.
#pragma once

#include "net/http/http.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::http {

class Parser {
public:
    struct Limits {
        std::size_t head_bytes_max = 0;  // also for what comes between the data of two chunks, and after the last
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

    /// Parses the next bytes of the connection. Bytes after the end of the request are kept for next().
    State feed(std::string_view bytes);
    /// In state kComplete: goes on to the next request.
    State next();
    /// In state kHead: a part of the head has come.
    [[nodiscard]] bool has_begun() const;
    [[nodiscard]] std::size_t unparsed_bytes() const { return unparsed_.size(); }
    [[nodiscard]] State state() const { return state_; }
    /// Valid in state kRefused.
    [[nodiscard]] const Refusal& refusal() const { return refusal_; }
    /// In state kBody: the client sent Expect: 100-continue and waits for the answer before it sends the body.
    [[nodiscard]] bool continue_wanted() const { return head_.continue_wanted; }

    /// From state kBody on, with the body so far. The rest of the body then needs feed_body().
    Request take_request();
    /// In state kBody, also after take_request(): appends the next part of the body, which may have `bytes_max` in all.
    State feed_body(std::string_view bytes, std::string& body, std::uint64_t bytes_max);
    /// The Content-Length, or what has come of a chunked body.
    [[nodiscard]] std::uint64_t known_body_bytes() const { return std::max(head_.content_length, decoded_bytes_); }
    /// True for HTTP/1.1; HTTP/1.0 has no chunked responses. Valid from state kBody on.
    [[nodiscard]] bool accepts_chunks() const { return head_.accepts_chunks; }
    /// Valid from state kBody on.
    [[nodiscard]] bool is_head() const { return head_.is_head; }
    [[nodiscard]] bool wants_keep_alive() const { return head_.keep_alive; }
    /// The request has no Connection, User-Agent or Accept-Encoding header, so it was probably written by hand.
    [[nodiscard]] bool is_bare() const { return head_.is_bare; }

private:
    struct Impl;
    struct Head {
        std::uint64_t content_length = 0;
        bool continue_wanted = false;
        bool accepts_chunks = false;
        bool is_head = false;
        bool keep_alive = false;
        bool is_bare = false;
    };
    State parse_head();
    State refuse(unsigned status, std::string_view why);
    State examine_head();
    State examine_framing();

    std::unique_ptr<Impl> impl_;
    Limits limits_;
    State state_ = State::kHead;
    Refusal refusal_;
    Request request_;
    Head head_;
    std::string unparsed_;
    std::size_t framing_bytes_ = 0;  // parsed of the head, or since the last data of the body
    std::uint64_t decoded_bytes_ = 0;
};

/// Decodes %xx. nullopt: a % is not followed by two hexadecimal digits. `plus_is_blank`: decode + as a blank, as in a
/// query.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_blank = false);

}  // namespace zabd::http
