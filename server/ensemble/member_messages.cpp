#include "server/ensemble/member_messages.hpp"

#include "base/assert.hpp"
#include "wire/member_report.hpp"

#include <utility>

namespace zabd::server {
namespace {

using MessageKind = wire::MemberMessage::Kind;

constexpr std::size_t kIncompleteMax = 16;
constexpr std::string_view kNoLink = "it is not connected";
constexpr std::string_view kLinkFull = "too much waits to be sent to it";

/// Builds the refusal on behalf of the unreachable member.
wire::MemberMessage refusal_of_question(const wire::MemberMessage& question, std::string_view reason) {
    return {MessageKind::kRefusal, question.to, question.from, question.number, std::string(reason)};
}

}  // namespace

void MemberMessages::on_link(ServerId peer, bool up) {
    incomplete_.erase(peer);
    announced_.erase(peer);
    plaintext_peers_.erase(peer);
    if (up) announced_[peer] = false;
}

bool MemberMessages::on_frame(ServerId peer, std::string_view frame) {
    if (!wire::is_piece(frame)) {
        if (const auto report = wire::cut_report(frame); report && !report->too_old) {
            announced_[peer] = true;
            ask_for_keys(peer);
            plaintext_peers_.erase(peer);
            if (report->plaintext) plaintext_peers_.insert(peer);
        }
        return false;
    }
    auto piece = wire::decode_piece(frame);
    if (!piece) return true;
    announced_[peer] = true;  // its answer must not wait for its next report
    if (piece->message.kind == MessageKind::kTicketKeyNames || piece->message.kind == MessageKind::kTicketKeys) {
        exchange_keys(peer, piece->message);
    } else if (piece->message.to == self_) {
        assemble(*std::move(piece));
    } else {
        forward(peer, *piece, frame);
    }
    return true;
}

std::string_view MemberMessages::obstacle_of(ServerId peer) const {
    const auto found = announced_.find(peer);
    if (found == announced_.end()) return kNoLink;
    return found->second ? "" : "it is ZooKeeper, or has not reported yet";
}

void MemberMessages::send(wire::MemberMessage message, std::optional<ServerId> leader) {
    ZABD_ASSERT(message.to != self_);
    message.from = self_;
    if (message.content.size() > kBytesMax) {
        ZABD_ASSERT(message.kind == MessageKind::kAnswer);
        message.kind = MessageKind::kRefusal;
        message.content = "its answer is too large: ask for less";
    }
    const bool indirect = !announced_.contains(message.to) && leader && obstacle_of(*leader).empty();
    const auto peer = indirect ? *leader : message.to;
    auto obstacle = obstacle_of(peer);
    const auto content = std::exchange(message.content, {});
    wire::MessagePiece piece{.message = message, .last = false};
    for (std::size_t offset = 0; obstacle.empty() && !piece.last; offset += kPieceBytesMax) {
        piece.message.content = content.substr(offset, kPieceBytesMax);
        piece.offset = static_cast<std::int32_t>(offset);
        piece.last = offset + kPieceBytesMax >= content.size();
        if (!post_(peer, wire::encoded_piece(piece))) obstacle = kLinkFull;
    }
    if (!obstacle.empty() && message.kind == MessageKind::kQuestion) deliver_(refusal_of_question(message, obstacle));
}

/// Forwards only pieces that come directly from their sender, which rules out routing loops.
void MemberMessages::forward(ServerId peer, const wire::MessagePiece& piece, std::string_view frame) {
    const auto& message = piece.message;
    if (message.from != peer) return;
    auto obstacle = obstacle_of(message.to);
    if (obstacle.empty() && !post_(message.to, frame)) obstacle = kLinkFull;
    if (!obstacle.empty() && message.kind == MessageKind::kQuestion && piece.last)
        post_(peer, wire::encoded_piece({refusal_of_question(message, obstacle)}));
}

void MemberMessages::assemble(wire::MessagePiece piece) {
    auto& message = piece.message;
    if (piece.offset != 0) {
        auto begun = incomplete_.extract(message.from);
        if (!begun) return;
        auto& before = begun.mapped();
        const bool continues = before.kind == message.kind && before.number == message.number &&
                               std::ssize(before.content) == piece.offset;
        if (!continues || before.content.size() + message.content.size() > kBytesMax) return;
        message.content = std::move(before.content.append(message.content));
    }
    if (piece.last) return deliver_(std::move(message));
    if (incomplete_.size() == kIncompleteMax) incomplete_.erase(incomplete_.begin());
    const auto sender = message.from;
    incomplete_[sender] = std::move(message);
}

void MemberMessages::ask_for_keys(ServerId peer) {
    if (const auto* keys = keys_for_(peer))
        post_(peer, wire::encoded_piece({{MessageKind::kTicketKeyNames, self_, peer, 0, keys->names()}}));
}

/// Trusts only the link's peer, and ignores the sender and receiver that the message names.
void MemberMessages::exchange_keys(ServerId peer, const wire::MemberMessage& message) {
    auto* keys = keys_for_(peer);
    if (keys == nullptr || message.content.size() > kPieceBytesMax) return;
    if (message.kind == MessageKind::kTicketKeys) return keys->merge(message.content);
    if (auto lacking = keys->encoded(message.content); !lacking.empty())
        post_(peer, wire::encoded_piece({{MessageKind::kTicketKeys, self_, peer, 0, std::move(lacking)}}));
}

}  // namespace zabd::server
