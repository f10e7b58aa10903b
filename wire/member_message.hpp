// Queries between zabd members about their clients and metrics, and the replies. They travel in pieces on the election
// port, to members that have announced support in their report (member_report.hpp, docs/internals/zab.md).
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

struct MemberMessage {
    enum class Kind : std::int32_t {
        kQuestion = 1,
        kAnswer = 2,
        kRefusal = 3,
        // In one piece, and never passed on.
        kTicketKeyNames = 4,  // of the TLS ticket keys that the sender has. It asks for the others
        kTicketKeys = 5,
    } kind = Kind::kQuestion;
    ServerId from{};
    ServerId to{};
    std::int64_t number = 0;  // chosen by the member that asks
    std::string content{};    // of a refusal: the reason, as text

    friend bool operator==(const MemberMessage&, const MemberMessage&) = default;
};

struct MessagePiece {
    MemberMessage message;  // with a part of its content
    std::int32_t offset = 0;
    bool last = true;
};

/// A frame for the election port.
[[nodiscard]] std::string encoded_piece(const MessagePiece& piece);
/// No notification and no report begins like a piece.
[[nodiscard]] bool is_piece(std::string_view frame);
/// nullopt: malformed, or of an unknown kind.
[[nodiscard]] std::optional<MessagePiece> decode_piece(std::string_view frame);

}  // namespace zabd::wire
