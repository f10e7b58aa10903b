// Frames to clients: replies to requests, and watch events; and how long requests took.
#pragma once

#include "base/recent_max.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/frame_writer.hpp"
#include "core/context.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace zabd::core {

/// What a reply says besides its body.
struct Answered {
    wire::ReplyHeader header;
    Instant since{};         // when the request arrived
    bool keep_body = false;  // though header.error is set
    wire::OpCode op = wire::OpCode::kNotification;
};

class Replies {
public:
    explicit Replies(const CoreContext& core) : core_(core) {}

    /// The range of Outputs::bytes that begins at `begin`.
    void send(Client& client, std::size_t begin, std::size_t size, Outputs& out, std::size_t frames = 1);
    void send_reply(Client& client, ReplyWriter& writer, const Answered& answered, Outputs& out);
    /// A reply without a body.
    void send_header(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out);
    /// One that the client missed while it was away. kZxidUnknown: its transaction is not known.
    void send_missed_event(Client& client, Zxid zxid, wire::EventType type, std::string_view path, Outputs& out);

    /// In ms, of the last second or two.
    [[nodiscard]] std::uint64_t latency_max() const { return latency_ms_max_.at(core_.now.monotonic); }

private:
    void report_slow(const Client& client, const Answered& answered, Millis took, Outputs& out);

    CoreContext core_;
    RecentMax<Instant> latency_ms_max_;
};

/// Writes the frame of a watch event and returns its size.
std::size_t write_event(wire::EventType type, std::string_view path, Zxid zxid, FrameWriter& writer);

}  // namespace zabd::core
