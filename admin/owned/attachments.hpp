// The clients through which requests write in owned sessions. The requests of a session share its client.
//
// Rules     A client that is not in use can be kept for the session's next request, because to make one costs more than
//           a write. It does not reconnect meanwhile, which would take the session from another member. It ends after
//           kIdleMax or a quarter of the session's timeout, so its pings cannot keep the session alive.
// Bounds    Up to kKeptMax are idle. Each has a permit of the http::Capacity, which it gives up for other needs.
// Use       Own it by a shared_ptr. Call join(), add() and drop() only in the session's turn (session_turns.hpp).
// Threads   Used on the admin thread only.
#pragma once

#include "admin/owned/attachment_room.hpp"
#include "base/ids.hpp"

#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace zabd::client {
class Client;
}

namespace zabd::admin {

/// Hold it while an operation runs.
using CallerClient = std::shared_ptr<client::Client>;

class Attachments : public std::enable_shared_from_this<Attachments> {
public:
    static constexpr std::chrono::milliseconds kIdleMax{1000};
    static constexpr std::size_t kKeptMax = 256;

    /// For the function that makes the client's sockets. Thread-safe.
    struct Flags {
        std::atomic<bool> in_use = true;
        std::atomic<bool> may_be_kept = false;
    };
    struct Attachment {
        std::string credentials;
        TicketPtr place;  // before the client, so that it is released after it
        std::shared_ptr<Flags> flags;
        CallerClient client;
    };

    Attachments(boost::asio::any_io_executor executor, std::shared_ptr<AttachmentRoom> room)
        : executor_(std::move(executor)), room_(std::move(room)) {}

    /// The session's client, which holds `turn` until it is released. Null: it has none with these credentials, and now
    /// has no other either.
    [[nodiscard]] CallerClient join(SessionId session, std::string_view credentials, const TicketPtr& turn);
    [[nodiscard]] CallerClient add(SessionId session, Attachment attachment, const TicketPtr& turn);
    [[nodiscard]] bool is_idle(SessionId session) const;
    /// Ends the session's client if it is idle.
    void drop(SessionId session);
    /// False: none is idle.
    bool drop_longest_idle();
    /// Keeps no client from now on.
    void stop();

private:
    struct Entry {
        Attachment attachment;
        boost::asio::steady_timer idle_timer;
        std::size_t users = 0;
        std::uint64_t requests_before = 0;  // the client's count when it was last idle
        std::list<SessionId>::iterator idle_place{};
        http::Permit idle_permit{};
    };

    [[nodiscard]] CallerClient use(SessionId session, Entry& entry, const TicketPtr& turn);
    void release(SessionId session);

    boost::asio::any_io_executor executor_;
    std::shared_ptr<AttachmentRoom> room_;
    bool stopped_ = false;
    std::map<SessionId, Entry> entries_;
    std::list<SessionId> idle_;  // longest first
};

}  // namespace zabd::admin
