// Sends creates that name no ACL, so that each server gives them their parent's protection (wire/inherited_acl.hpp).
//
// Use       One for each connection. It decides which requests of the queue may be sent, and sees the replies to those
//           that ask for their parent's ACL.
// Rules     The first such request is a trial: it is sent as it is. If the server accepts it, all later ones are too.
//           Otherwise the client reads the ACLs of the parents, applies the rule itself, and sends rewritten requests.
//           Digests that the server hides are left out. Below a parent whose ACL it cannot read, only the creator has
//           access. If that leaves no entry, the create fails with kNoAuth.
// Order     Nothing is sent after a trial or a lookup until its reply, so a refused trial is sent again in its place.
//           A trial that has timed out or was cancelled holds nothing up.
//           A lookup follows all earlier requests of the session. One round of them serves a batch of requests, which
//           ends before a create whose parent the batch itself creates, deletes or gives an ACL.
// Errors    If a new leader refuses what the former one accepted, and later writes are already sent, the refused ones
//           fail with kNotSent.
// Effects   none.
#pragma once

#include "base/time.hpp"
#include "client/request_queue.hpp"
#include "client/types.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::client {

class AclInheritance {
public:
    /// Of the lookups, which overtake the requests that wait for them.
    static constexpr Xid kXid = -32;
    /// A connection outlasts a rolling upgrade, so a server that has refused gets another trial after this time.
    static constexpr Millis kRefusalLifetime{10'000};

    explicit AclInheritance(std::size_t request_bytes_max) : request_bytes_max_(request_bytes_max) {}

    /// If the next request needs it, appends a trial, lookups or rewritten requests to `out`, which must be empty. The
    /// requests among them count as sent, so send `out` before anything else.
    void advance(RequestQueue& queue, std::string& out);
    /// The bytes of the queue that may be sent as they are.
    [[nodiscard]] std::string_view sendable(const RequestQueue& queue) const;
    /// Whether the queue stands still until a reply comes. No request of it is then sent in part.
    [[nodiscard]] bool holds() const { return trial_ != 0 || !lookups_.empty(); }
    void tick(Instant now);

    /// A reply with kXid. False: none was due, or it is malformed.
    [[nodiscard]] bool handle_lookup(std::error_code error, std::string_view body);

    struct Reply {
        std::error_code error;
        std::string_view body;
    };
    /// For the reply to the first request of the queue, if that inherits. Returns what its caller gets, valid until the
    /// next call. nullopt: the request will be sent again.
    [[nodiscard]] std::optional<Reply> handle_reply(RequestQueue& queue, Reply reply, Instant now);

private:
    enum class Server : std::uint8_t { kUnknown, kInherits, kRefuses };
    /// Only the server knows whether an entry "auth" stands for anybody, so that takes a trial too.
    enum class Creator : std::uint8_t { kUnknown, kIdentified, kAnonymous };
    using AclOrError = std::expected<AclList, std::error_code>;
    /// Its numbers are positions in a multi, or 0.
    struct Rewritten {
        RequestNumber number = 0;
        std::optional<std::size_t> first_with_creator{};
        /// Creates that are sent as they were, so that they fail in their place. The caller gets these errors.
        std::map<std::size_t, std::error_code> errors{};
    };

    void look_up_parents(const RequestQueue& queue, std::string& out);
    void send_rewritten(RequestQueue& queue, std::string& out);
    Rewritten rewrite(const RequestQueue::Queued& request, std::string& out) const;
    [[nodiscard]] AclOrError acl_below(const AclOrError& parent) const;
    [[nodiscard]] std::optional<Reply> repeat(RequestQueue& queue);

    std::size_t request_bytes_max_;
    Server server_ = Server::kUnknown;
    Instant refused_at_{};
    Creator creator_ = Creator::kUnknown;
    RequestNumber trial_ = 0;          // 0: none awaits its reply
    std::deque<std::string> lookups_;  // the paths of those without a reply; empty for the sync before them
    std::error_code sync_error_;
    std::map<std::string, AclOrError, std::less<>> parents_;  // their replies
    RequestNumber batch_last_ = 0;                            // the last request that they serve; 0: none
    std::deque<Rewritten> rewritten_;                         // those without a reply
    std::string corrected_;                                   // the body that handle_reply() has returned
};

}  // namespace zabd::client
