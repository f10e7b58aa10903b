// The session handshake: the first frame each way, which has no header.
#pragma once

#include "base/ids.hpp"
#include "wire/jute.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

inline constexpr std::size_t kPasswordBytes = 16;
using Password = std::array<char, kPasswordBytes>;

/// Protocol versions that ClickHouse may ask for. A server that agrees answers with the same one, and else with 0.
inline constexpr std::int32_t kProtocolXid64 = 11;    // use_xid_64: each later frame's xid has 8 bytes
inline constexpr std::int32_t kProtocolTracing = 12;  // pass_opentelemetry_tracing_context; its request is not decoded

struct ConnectRequest {
    std::int32_t protocol_version = 0;
    Zxid last_zxid_seen;                       // highest zxid that the client saw in a reply; 0: none
    std::int32_t timeout_ms = 0;               // requested; the server clamps it
    SessionId session = SessionId::kNone;      // kNone: a new session
    std::optional<std::string_view> password;  // 16 bytes; ignored for a new session
    std::optional<bool> read_only;             // the client accepts a read-only server. Clients before 3.4 omit it
    bool compression = false;                  // kProtocolXid64 only

    static void fields(auto& self, auto&& visit) {
        visit(self.protocol_version);
        if (self.protocol_version == kProtocolXid64) visit(self.compression);
        visit(self.last_zxid_seen, self.timeout_ms, self.session, self.password);
    }
};

struct ConnectReply {
    std::int32_t protocol_version = 0;
    std::int32_t timeout_ms = 0;           // negotiated; 0: the session is refused
    SessionId session = SessionId::kNone;  // kNone: refused
    Password password{};                   // always 16 bytes on the wire: the C client needs exactly that
    std::optional<bool> read_only;         // present only if the request had it
};

/// With kProtocolXid64, ClickHouse sends one byte more than its length prefix says. This corrects the prefix in the
/// first bytes of a connection. False: more bytes are needed to decide.
[[nodiscard]] bool correct_connect_length(std::string& start);

/// nullopt if the bytes are not a connect request. Bytes after it are ignored.
std::optional<ConnectRequest> decode_connect_request(std::string_view frame);
std::optional<ConnectReply> decode_connect_reply(std::string_view frame);
void encode(Encoder& out, const ConnectRequest& request);
void encode(Encoder& out, const ConnectReply& reply);

}  // namespace zabd::wire
