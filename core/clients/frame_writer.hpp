// Writes frames one after the other into one buffer.
#pragma once

#include "wire/frame.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <cstddef>
#include <string>

namespace zabd::core {

/// One frame. The constructor begins it; finish() writes its length, which is known only then.
class FrameWriter {
public:
    explicit FrameWriter(std::string& out) : out_(out), begin_(out.size()), encoder_(out) { encoder_.put_int(0); }

    [[nodiscard]] wire::Encoder& encoder() { return encoder_; }
    [[nodiscard]] std::size_t begin() const { return begin_; }

    /// Returns the size of the whole frame in bytes, length prefix included.
    std::size_t finish() {
        const auto size = out_.size() - begin_;
        patch(begin_, static_cast<std::int32_t>(size - wire::kFramePrefixBytes));
        return size;
    }

protected:
    void patch(std::size_t at, const auto& value) {
        wire::InPlaceEncoder encoder(out_.data() + at);
        wire::encode(encoder, value);
    }
    void truncate(std::size_t size) { out_.resize(size); }

private:
    std::string& out_;
    std::size_t begin_;
    wire::Encoder encoder_;
};

/// A reply: a header, and a body that the caller writes. Only after writing the body is it known whether the reply
/// keeps it.
class ReplyWriter : public FrameWriter {
public:
    explicit ReplyWriter(std::string& out) : FrameWriter(out) { wire::encode(encoder(), wire::ReplyHeader{}); }

    /// Replies with an error have no body, except where the protocol demands one (`keep_body`).
    std::size_t finish_reply(const wire::ReplyHeader& header, bool keep_body = false) {
        const auto header_at = begin() + wire::kFramePrefixBytes;
        patch(header_at, header);
        if (header.error != wire::ErrorCode::kOk && !keep_body) truncate(header_at + wire::kReplyHeaderBytes);
        return finish();
    }
};

}  // namespace zabd::core
