// Carries requests and responses between members, over their election links. The core knows nothing of them.
//
// - A member gets messages only over a connection on which it has sent a report. ZooKeeper never does.
// - A message goes directly. Without a connection, as between two observers, the leader passes it on. No connection is
//   dialled for a message.
// - After each report of a peer, a member asks it for the TLS ticket keys that it lacks. So keys reach all members, and
//   return to one that has restarted. They travel only on links that `KeysFor` allows.
//
// Errors    A message may get lost, but it never arrives in part. If it is known that a question cannot arrive, its
//           sender gets a refusal with the reason.
// Bounds    A message has at most kBytesMax bytes. It is cut into pieces, so that votes can pass between them.
// Effects   only through the functions that the constructor is given.
#pragma once

#include "net/tls/ticket_keys.hpp"
#include "wire/member_message.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::server {

class MemberMessages {
public:
    static constexpr std::size_t kBytesMax = 8 << 20;
    static constexpr std::size_t kPieceBytesMax = 32 << 10;

    /// Queues a frame for a peer. False: there is no connection, or too much waits for it.
    using Post = std::function<bool(ServerId peer, std::string_view frame)>;
    using Deliver = std::function<void(wire::MemberMessage)>;
    /// The keys to share with a peer over its current connection. Null: none are given to it or taken from it.
    using KeysFor = std::function<tls::TicketKeys*(ServerId peer)>;
    MemberMessages(ServerId self, Post post, Deliver deliver, KeysFor keys_for)
        : self_(self), post_(std::move(post)), deliver_(std::move(deliver)), keys_for_(std::move(keys_for)) {}

    void on_link(ServerId peer, bool up);
    /// Call it for every frame of the election port. True: it was a piece of a message, and is not for the core.
    [[nodiscard]] bool on_frame(ServerId peer, std::string_view frame);
    [[nodiscard]] bool takes_messages(ServerId peer) const { return obstacle_of(peer).empty(); }

    /// The connected peers that report a plaintext client port.
    [[nodiscard]] const std::set<ServerId>& plaintext_peers() const { return plaintext_peers_; }

    /// `message.from` is set here.
    void send(wire::MemberMessage message, std::optional<ServerId> leader);

private:
    /// Why the peer cannot be sent messages; empty: it can.
    [[nodiscard]] std::string_view obstacle_of(ServerId peer) const;
    void forward(ServerId peer, const wire::MessagePiece& piece, std::string_view frame);
    void assemble(wire::MessagePiece piece);
    void ask_for_keys(ServerId peer);
    void exchange_keys(ServerId peer, const wire::MemberMessage& message);

    const ServerId self_;
    const Post post_;
    const Deliver deliver_;
    const KeysFor keys_for_;
    std::map<ServerId, bool> announced_;                  // of each peer that is connected
    std::map<ServerId, wire::MemberMessage> incomplete_;  // by sender, which sends one message after the other
    std::set<ServerId> plaintext_peers_;
};

}  // namespace zabd::server
