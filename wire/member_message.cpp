#include "wire/member_message.hpp"

#include "wire/jute.hpp"

namespace zabd::wire {
namespace {

constexpr std::string_view kPieceMark = "zabd-msg";

struct PieceRecord {
    MemberMessage::Kind kind{};
    std::int64_t from = 0;
    std::int64_t to = 0;
    std::int64_t number = 0;
    std::int32_t offset = 0;
    bool last = false;
    std::string_view content{};

    static void fields(auto& self, auto&& visit) {
        visit(self.kind, self.from, self.to, self.number, self.offset, self.last, self.content);
    }
};

}  // namespace

std::string encoded_piece(const MessagePiece& piece) {
    const auto& message = piece.message;
    return std::string(kPieceMark) +
           encoded(PieceRecord{message.kind, std::to_underlying(message.from), std::to_underlying(message.to),
                               message.number, piece.offset, piece.last, message.content});
}

bool is_piece(std::string_view frame) { return frame.starts_with(kPieceMark); }

std::optional<MessagePiece> decode_piece(std::string_view frame) {
    using enum MemberMessage::Kind;
    const auto record = is_piece(frame) ? decoded<PieceRecord>(frame.substr(kPieceMark.size())) : std::nullopt;
    if (!record || record->kind < kQuestion || record->kind > kTicketKeys) return std::nullopt;
    const auto from = server_id(record->from);
    const auto to = server_id(record->to);
    if (!from || !to) return std::nullopt;
    return MessagePiece{
        {record->kind, *from, *to, record->number, std::string(record->content)}, record->offset, record->last};
}

}  // namespace zabd::wire
