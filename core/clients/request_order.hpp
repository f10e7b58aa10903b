// The middle stage: executes and answers each client's requests in the order in which it sent them.
//
// A request that cannot be answered at once joins Client::pending. Only the front of that queue is answered.
//
// - A write is submitted on admission, so many are in flight. In all roles, an applied transaction answers the write at
//   the front of its session's queue, if the xid is the same and the transaction is later than Client::attached_at.
//   Earlier transactions belong to the session's former connections.
// - A read waits for the requests before it, and is answered before the client's next write is applied. So it sees
//   every earlier write of its session, no later one, and no half-applied transaction. A refusal waits likewise.
// - A barrier is a sync, or a read that must not be stale. It also waits for its group (syncs.hpp). A later write of
//   its session confirms it too: that was proposed after the barrier arrived, so it follows all earlier commits.
// - So a reply may be due although the send buffers are full by then. Its size is reserved on admission.
// - A client is sent all its events before any reply that could show the change.
// - When the leader is lost, the writes and barriers in flight keep their places, and resume() submits them again in
//   order. Until then the caller passes no new request of that client.
#pragma once

#include "base/ids.hpp"
#include "core/clients/audit.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/scheduler.hpp"
#include "core/context.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"
#include "wire/error_codes.hpp"
#include "wire/txns.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::core {

class RequestOrder {
public:
    /// The references outlive this.
    RequestOrder(const CoreContext& core, const MemberRole& role, RequestRouter& router, ConnectionTable& connections,
                 Availability& availability, Limiter& limiter, Reader& reader, Replies& replies, Scheduler& scheduler)
        : core_(core),
          role_(role),
          router_(router),
          connections_(connections),
          availability_(availability),
          limiter_(limiter),
          reader_(reader),
          replies_(replies),
          scheduler_(scheduler),
          audit_(core) {}

    // --- a client's next request ---
    /// Whether a read of this ReadSize, or a write, may queue after the client's pending requests. If not, the client
    /// is woken as those are answered.
    [[nodiscard]] bool may_queue_read(const Client& client, std::size_t bytes) const;
    [[nodiscard]] bool may_queue_write(const Client& client) const {
        return !client.pending.has_barrier() || may_reserve(client, {.at_once = client.pending.promised_since_write()});
    }
    void add_read(Client& client, const Request& request, Outputs& out);
    /// kOk if the present leader can take the write. A write that was lost is checked again for the next one.
    [[nodiscard]] wire::ErrorCode refusal_of(const Client& client, const Request& request, Outputs& out);
    void add_write(Client& client, const Request& request, Outputs& out);
    /// Rejects a write without a transaction.
    void add_refusal(Client& client, const Request& request, wire::ErrorCode error, Outputs& out);
    /// The only request of a client in the phase kOpening.
    void add_create_session(Client& client, Outputs& out);
    /// Submits the end of the client's session. Nobody waits for the answer.
    void end_session(const Client& client, Outputs& out);

    // --- what requests wait for ---
    /// The transaction is about to be applied. If it is a client's write, this answers the requests before that write.
    void answer_before(std::string_view txn, Outputs& out) {
        if (barriers_ != 0) pass_barriers(wire::decoded<wire::TxnHeader>(txn).value(), out);
    }
    /// The transaction was applied just now. If it has created a client's session, that client is returned, and the
    /// caller sends the connect reply. Otherwise nullptr.
    [[nodiscard]] Client* answer_write(const wire::TxnHeader& header, Outputs& out);
    /// The leader has refused a write without a transaction.
    void refused(SessionId session, Xid xid, wire::ErrorCode error, Outputs& out);
    /// Answers the barriers whose groups have passed.
    void release_syncs(Outputs& out);
    /// Submits what was lost, answers what can be answered, and gives the client a turn if more is left.
    void resume(Client& client, Outputs& out);
    /// Answers from the front until a request has to wait. False: the step has no work left for the rest.
    [[nodiscard]] bool answer_ready(Client& client, Outputs& out);

    // --- the leader ---
    void leader_lost();
    /// A write may have caused the leader's loss. If it was suspected Options::sends_max times, it is not retried,
    /// and this closes its connection. Call it when everything that the lost leader has committed is applied.
    void drop_suspect(Outputs& out);

    /// The connection has ended.
    void release(Client& client, Outputs& out);
    /// Requests of all clients, and the bytes of the frames that are kept of them.
    [[nodiscard]] std::size_t pending() const { return pending_; }
    [[nodiscard]] std::size_t pending_bytes() const { return pending_bytes_; }

private:
    struct Reserve {
        std::size_t more = 0;     // bytes, beside those that the client has
        std::size_t at_once = 0;  // bytes of the replies that would be due in one step
    };
    [[nodiscard]] bool may_reserve(const Client& client, Reserve reserve) const;

    void push(Client& client, PendingRequest&& waiting);
    PendingRequest pop(Client& client);
    /// nullptr also if its connection is being closed.
    [[nodiscard]] Client* owner_of(SessionId session);

    void submit(const Client& client, const wire::RequestHeader& header, std::string_view body, Outputs& out);
    void submit_create_session(const Client& client, Outputs& out);
    /// False: the rest has to wait.
    [[nodiscard]] bool submit_lost(Client& client, Outputs& out);
    /// The client that drop_suspect() closes, or nullptr.
    [[nodiscard]] Client* find_suspect();
    /// Whether the oldest request's reply fits the send buffers. If not, the client is woken when it does.
    [[nodiscard]] bool answer_fits(const Client& client);
    void pass_barriers(const wire::TxnHeader& next, Outputs& out);
    void answer_front(Client& client, Outputs& out);

    CoreContext core_;
    const MemberRole& role_;
    RequestRouter& router_;
    ConnectionTable& connections_;
    Availability& availability_;
    Limiter& limiter_;
    Reader& reader_;
    Replies& replies_;
    Scheduler& scheduler_;
    Audit audit_;
    std::uint64_t writes_sent_ = 0;      // numbers the submissions, retries included
    std::uint64_t writes_examined_ = 0;  // writes_sent_ at the last search for a suspect
    bool suspects_ = false;              // the leader was lost since then, perhaps because of a write
    std::size_t pending_ = 0;
    std::size_t pending_bytes_ = 0;
    std::size_t promised_bytes_ = 0;
    std::size_t barriers_ = 0;
};

}  // namespace zabd::core
