#include "core/clients/request_order.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/write_replies.hpp"
#include "core/tenant_txns.hpp"
#include "wire/error_codes.hpp"
#include "wire/frame_writer.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "znode/apply.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

/// Whether a transaction of this type can be the result of the request. The end of a session, for example, may have the
/// same xid as a request of its client.
bool txn_matches_request(OpCode op, OpCode txn) {
    return txn == op || txn == OpCode::kError || (txn == OpCode::kMulti && is_keeper(op));
}

bool is_result_of(const PendingRequest& request, const Client& client, const wire::TxnHeader& txn) {
    return request.what == PendingRequest::For::kWrite && request.xid == txn.xid && txn.zxid > client.attached_at &&
           txn_matches_request(request.op, txn.type);
}

/// The front of the queue can be answered at once.
bool front_is_ready(const Client& client) {
    using enum PendingRequest::For;
    if (client.pending.empty() || client.phase == Client::Phase::kClosing) return false;
    return client.pending.front().what == kRead || client.pending.front().what == kRefusal;
}

bool changes_state(const PendingRequest& waiting) {
    return is_write(waiting.op) || waiting.op == OpCode::kCreateSession;
}

}  // namespace

void RequestOrder::push(Client& client, PendingRequest&& waiting) {
    ++pending_;
    pending_bytes_ += waiting.frame.size();
    if (waiting.reads()) promised_bytes_ += waiting.bytes;
    if (waiting.what == PendingRequest::For::kBarrier) ++barriers_;
    core_.meter.joined(changes_state(waiting), client.pending.size() + 1);
    client.pending.push(std::move(waiting));
}

PendingRequest RequestOrder::pop(Client& client) {
    const auto& front = client.pending.front();
    --pending_;
    pending_bytes_ -= front.frame.size();
    promised_bytes_ -= front.bytes;
    if (front.what == PendingRequest::For::kBarrier) --barriers_;
    core_.meter.left(changes_state(front), client.pending.size() - 1);
    return client.pending.pop();
}

void RequestOrder::release(Client& client, Outputs& out) {
    audit_.abandoned(client, out);
    while (!client.pending.empty()) pop(client);
    client.pending = {};
}

Client* RequestOrder::owner_of(SessionId session) {
    auto* owner = connections_.owner_of(session);
    return owner && owner->phase != Client::Phase::kClosing ? owner : nullptr;
}

// --- a client's next request -----------------------------------------------------------------------------------------

bool RequestOrder::may_queue_read(const Client& client, std::size_t bytes) const {
    if (pending_ >= core_.options.outstanding_max || pending_bytes_ >= core_.in_flight_bytes_max()) return false;
    bytes += client.pending.write_bytes_max();
    return may_reserve(client, {.more = bytes, .at_once = client.pending.promised_since_wait() + bytes});
}

/// Each client has a small reserve of its own. Beyond that, it must leave as much spare memory as it takes.
bool RequestOrder::may_reserve(const Client& client, Reserve reserve) const {
    const auto& options = core_.options;
    const auto own = client.pending.promised_bytes() + reserve.more;
    if (own <= options.large_answer_bytes) return true;
    const bool fits_a_step = reserve.at_once <= options.send_buffer_bytes + options.large_answer_bytes &&
                             Work::of_bytes(reserve.at_once) <= options.work_per_step / 2;
    return fits_a_step && promised_bytes_ + reserve.more + own <= replies_.buffers().spare_bytes();
}

void RequestOrder::add_read(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    ZABD_ASSERT(!client.pending.has_lost());
    const auto& header = request.header;
    const bool standalone = core_.pipeline.standalone();
    // A standalone server is never stale, so a sync waits only for its proposals in flight. A read after a reconnect
    // waits for them too: the reconnect is no transaction there, and they may include the former connection's writes.
    const bool must_not_be_stale =
        header.op == OpCode::kSync || (standalone && client.attached_at > core_.zxid_applied()) ||
        (core_.options.linearizable_reads && !standalone && !availability_.read_only().active() && is_read(header.op));
    const bool barrier = must_not_be_stale && (!standalone || core_.zab().zxid_proposed() > core_.zxid_applied());
    if (client.pending.empty() && !barrier) return reader_.answer(client, request, 0, out);
    PendingRequest waiting{
        .xid = header.xid, .op = header.op, .since = request.since, .frame = std::string(request.frame)};
    // The client's own writes may make a node that much larger.
    const auto answer = size_of(request, core_, client).total() + client.pending.write_bytes_max();
    waiting.bytes = static_cast<std::uint32_t>(std::min<std::size_t>(answer, UINT32_MAX));
    if (barrier) {
        waiting.what = PendingRequest::For::kBarrier;
        auto& syncs = router_.syncs();
        waiting.group =
            standalone ? syncs.join_confirmed(client.id, core_.zab().zxid_proposed()) : syncs.join(client.id);
    }
    push(client, std::move(waiting));
    if (barrier) router_.sync_joined(out);
}

ErrorCode RequestOrder::refusal_of(const Client& client, const Request& request, Outputs& out) {
    const auto op = request.header.op;
    if (!router_.has_log_space_for(op, request.frame.size())) {
        ++core_.status.writes_refused;
        out.items.emplace_back(client.hit(Limit::kDisk));
        return ErrorCode::kSystemError;
    }
    if (!role_.leads() && !router_.leader_can_parse(op, request.body)) return ErrorCode::kMarshallingError;
    if (!role_.leads() && core_.zab().leader_ignores_tenants() && requests_tenant(op, request.body)) {
        core_.log(Event::Kind::kPeerLacksFeature, "refused a tenant's record: " + core_.pipeline.why_no_tenants(), out);
        return ErrorCode::kBadArguments;
    }
    if (core_.zab().hard_state().mixed() && request.frame.size() > core_.options.zab.zookeeper.request_bytes_max) {
        out.items.emplace_back(client.hit(Limit::kTransactionBytes));
        return ErrorCode::kMarshallingError;
    }
    return ErrorCode::kOk;
}

void RequestOrder::add_write(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    ZABD_ASSERT(!client.pending.has_lost());
    const auto op = request.header.op;
    PendingRequest waiting{
        .what = PendingRequest::For::kWrite, .xid = request.header.xid, .op = op, .since = request.since};
    core_.meter.write_admitted(request.since);
    waiting.bytes = static_cast<std::uint32_t>(request.frame.size());
    if (!core_.pipeline.standalone() || core_.options.audit || needs_frame(op)) waiting.frame = request.frame;
    waiting.group = ++writes_sent_;
    push(client, std::move(waiting));
    submit(client, request.header, request.body, out);
}

void RequestOrder::add_refusal(Client& client, const Request& request, ErrorCode error, Outputs& out) {
    ZABD_ASSERT(error != ErrorCode::kOk);
    const auto& header = request.header;
    audit_.refused(client, header.op, request.body, error, out);
    if (client.pending.empty()) return replies_.send_header(client, request, core_.zxid_applied(), error, out);
    push(client, {.what = PendingRequest::For::kRefusal,
                  .xid = header.xid,
                  .op = header.op,
                  .error = error,
                  .since = request.since});
}

void RequestOrder::add_create_session(Client& client, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpening);
    ZABD_ASSERT(client.pending.empty());
    ZABD_ASSERT(connections_.connection_of(client.session) == client.id);
    PendingRequest waiting{
        .what = PendingRequest::For::kWrite, .op = OpCode::kCreateSession, .since = core_.now.monotonic};
    waiting.group = ++writes_sent_;
    push(client, std::move(waiting));
    submit_create_session(client, out);
}

void RequestOrder::end_session(const Client& client, Outputs& out) {
    submit(client, {0, OpCode::kCloseSession}, {}, out);
}

void RequestOrder::submit(const Client& client, const wire::RequestHeader& header, std::string_view body,
                          Outputs& out) {
    ZABD_ASSERT(client.session != SessionId::kNone);
    router_.submit({client.session, header.xid, client.identities, core_.now.wall, &client.gate}, header.op, body, out);
}

void RequestOrder::submit_create_session(const Client& client, Outputs& out) {
    const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
    submit(client, {0, OpCode::kCreateSession}, timeout, out);
}

// --- answers ---------------------------------------------------------------------------------------------------------

void RequestOrder::pass_barriers(const wire::TxnHeader& next, Outputs& out) {
    auto* client = owner_of(next.session);
    if (!client || !client->pending.has_barrier()) return;
    auto& pending = client->pending;
    const auto write = std::ranges::find(pending.queue_, PendingRequest::For::kWrite, &PendingRequest::what);
    if (write == pending.queue_.end() || !is_result_of(*write, *client, next)) return;
    while (client->phase != Client::Phase::kClosing && pending.front().what != PendingRequest::For::kWrite) {
        pending.set_lost(*pending.queue_.begin(), false);
        answer_front(*client, out);
    }
}

Client* RequestOrder::answer_write(const wire::TxnHeader& header, Outputs& out) {
    ZABD_ASSERT(header.zxid == core_.zxid_applied());
    auto* client = owner_of(header.session);
    auto& meter = core_.meter;
    if (!client || client->pending.empty()) {
        meter.applied(false);
        return nullptr;
    }
    // Only the front can be the request: a session's writes commit in the order in which it sent them.
    const bool is_its_result = is_result_of(client->pending.front(), *client, header);
    meter.applied(is_its_result);
    if (!is_its_result) return nullptr;
    replies_.send_all_events(*client, out);
    const auto done = pop(*client);
    limiter_.answered(*client, done.xid);
    Results results = core_.machine().changes().results;
    std::vector<znode::OperationResult> regrouped;
    if (header.type == OpCode::kMulti) results = results_by_operation(done.op, done.frame, results, regrouped);
    const bool failed = header.type == OpCode::kError;
    if (core_.options.audit) audit_.applied(*client, done, header.zxid, results, out);
    const bool opens = done.op == OpCode::kCreateSession;
    if (failed && (opens || results.front().error == ErrorCode::kSessionMoved)) {
        replies_.close(*client, out);
        return nullptr;
    }
    if (opens) return client;
    wire::ReplyWriter writer(out.bytes);
    const auto error = encode_write_reply(done.op, header.type, results, writer.encoder());
    replies_.send_reply(*client, writer, {{done.xid, core_.zxid_applied(), error}, done.since, false, done.op}, out);
    const auto waited = client->pending.size();
    // Even without a leader: the next write may have committed already, and a read before it must not see that.
    while (front_is_ready(*client)) answer_front(*client, out);
    meter.write_answered(waited - client->pending.size());
    resume(*client, out);
    return nullptr;
}

void RequestOrder::refused(SessionId session, Xid xid, ErrorCode error, Outputs& out) {
    auto* client = owner_of(session);
    if (!client) return;
    for (auto& waiting : client->pending.queue_) {
        if (waiting.what != PendingRequest::For::kWrite || waiting.xid != xid || waiting.lost) continue;
        const auto request = parse_request(waiting.frame, waiting.since);
        if (!request) return replies_.close(*client, out);  // its createSession
        audit_.refused(*client, waiting.op, request->body, error, out);
        waiting.what = PendingRequest::For::kRefusal;
        waiting.error = error;
        while (front_is_ready(*client)) answer_front(*client, out);  // the next write's transaction may follow at once
        return resume(*client, out);
    }
}

void RequestOrder::release_syncs(Outputs& out) {
    auto& syncs = router_.syncs();
    while (syncs.one_passes(core_.zxid_applied()))
        for (const auto id : syncs.next_passed(core_.zxid_applied()))
            if (auto* client = connections_.find(id)) resume(*client, out);
}

void RequestOrder::resume(Client& client, Outputs& out) {
    if (client.pending.has_lost() && !submit_lost(client, out)) return;
    if (!answer_ready(client, out) || !client.held.empty() || client.held.paused()) scheduler_.wake(client);
}

/// A barrier may wait for CPU time and buffer space, until pass_barriers() answers it. The reads after it may not.
bool RequestOrder::answer_ready(Client& client, Outputs& out) {
    while (!client.pending.empty() && client.phase == Client::Phase::kOpen) {
        const auto& front = client.pending.front();
        const bool barrier = front.what == PendingRequest::For::kBarrier;
        if (front.what == PendingRequest::For::kWrite) break;
        if (barrier && (front.lost || !router_.syncs().passed(front.group))) break;
        if (!availability_.answers(client)) {
            availability_.wait(client);
            return true;
        }
        if (barrier) {
            if (!core_.work.may_continue(WorkKind::kClients)) return false;
            replies_.send_all_events(client, out);
            if (!answer_fits(client)) break;
        }
        answer_front(client, out);
    }
    return true;
}

bool RequestOrder::answer_fits(const Client& client) {
    if (!replies_.buffers().are_short()) return true;
    const auto request = parse_request(client.pending.front().frame, {});
    ZABD_ASSERT(request);
    return replies_.buffers().admits(client.id, size_of(*request, core_, client).answer);
}

void RequestOrder::answer_front(Client& client, Outputs& out) {
    replies_.send_all_events(client, out);
    const auto front = pop(client);
    ZABD_ASSERT(front.what != PendingRequest::For::kWrite);
    ZABD_ASSERT(!front.lost);
    limiter_.answered(client, front.xid);
    if (front.what == PendingRequest::For::kRefusal) {
        const Request refused{.header{front.xid, front.op}, .body{}, .frame{}, .since = front.since};
        return replies_.send_header(client, refused, core_.zxid_applied(), front.error, out);
    }
    const auto request = parse_request(front.frame, front.since);
    ZABD_ASSERT(request);
    core_.meter.read_released(front.since);
    // Other clients may have used up the buffers since the admission, or have made the answer outgrow its reserve.
    const bool uses_reserve = replies_.buffers().are_short() && size_of(*request, core_, client).answer <= front.bytes;
    reader_.answer(client, *request, uses_reserve ? front.bytes : 0, out);
}

// --- the leader is lost ----------------------------------------------------------------------------------------------

void RequestOrder::leader_lost() {
    // At the end of the counter, the leader has left for a planned rollover.
    suspects_ = core_.zab().zxid_proposed().counter() < core_.options.zab.counter_max;
    for (auto& [id, client] : connections_.all()) {
        using enum PendingRequest::For;
        for (auto& waiting : client.pending.queue_)
            if (waiting.what == kWrite || waiting.what == kBarrier) client.pending.set_lost(waiting, true);
    }
}

/// A leader handles a link's requests in order. So of those that it has not executed, only the first can have broken
/// the link. O(pending requests) for the first call after a loss, else O(1).
Client* RequestOrder::find_suspect() {
    if (!std::exchange(suspects_, false)) return nullptr;
    Client* owner = nullptr;
    PendingRequest* first = nullptr;
    for (auto& [id, client] : connections_.all()) {
        if (client.phase == Client::Phase::kClosing) continue;
        for (auto& waiting : client.pending.queue_) {
            if (!waiting.lost || waiting.what != PendingRequest::For::kWrite || waiting.group <= writes_examined_)
                continue;
            if (first && first->group < waiting.group) continue;
            owner = &client;
            first = &waiting;
        }
    }
    writes_examined_ = writes_sent_;
    return first && ++first->suspected >= core_.options.sends_max ? owner : nullptr;
}

void RequestOrder::drop_suspect(Outputs& out) {
    auto* suspect = find_suspect();
    if (!suspect) return;
    out.items.emplace_back(Event{Event::Kind::kWarning, suspect->session, core_.zxid_applied(),
                                 "closing the connection of session=" + hex(suspect->session) + " from " +
                                     suspect->status.address +
                                     ": the leader was lost each time that its write was sent"});
    replies_.close(*suspect, out);
}

bool RequestOrder::submit_lost(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase != kOpen && client.phase != kOpening) return false;
    for (auto& waiting : client.pending.queue_) {
        if (client.phase == kClosing) return false;  // a submitted write may end the connection
        if (!waiting.lost) continue;
        if (!role_.accepts_writes()) {
            availability_.wait(client);
            return false;
        }
        client.pending.set_lost(waiting, false);
        if (waiting.what == PendingRequest::For::kBarrier) {
            waiting.group = router_.syncs().join(client.id);
            router_.sync_joined(out);
            continue;
        }
        ZABD_ASSERT(waiting.what == PendingRequest::For::kWrite);
        waiting.group = ++writes_sent_;
        if (waiting.op == OpCode::kCreateSession) {
            submit_create_session(client, out);
            continue;
        }
        const auto request = parse_request(waiting.frame, waiting.since);
        ZABD_ASSERT(request);
        waiting.error = refusal_of(client, *request, out);
        if (waiting.error == ErrorCode::kOk) {
            submit(client, request->header, request->body, out);
            continue;
        }
        audit_.refused(client, waiting.op, request->body, waiting.error, out);
        waiting.what = PendingRequest::For::kRefusal;
    }
    return true;
}

}  // namespace zabd::core
