#include "client/acl_inheritance.hpp"

#include "base/assert.hpp"
#include "client/error.hpp"
#include "client/request_maker.hpp"
#include "wire/hidden_digests.hpp"
#include "wire/inherited_acl.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

namespace zabd::client {
namespace {

using wire::OpCode;

constexpr std::size_t kBatchRequestsMax = 1000;
constexpr std::size_t kBatchBytesMax = 1 << 20;

/// An operation of a request, as far as it decides about the ACL of a new node.
struct PathWrite {
    std::string_view path{};       // empty: it changes no node's existence or ACL
    std::optional<AclList> acl{};  // of a create
    std::string_view acl_bytes{};  // within the frame

    [[nodiscard]] bool inherits() const { return acl && wire::asks_for_parent_acl(*acl); }
    [[nodiscard]] std::string_view parent() const { return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1)); }
};

template <class Record>
Record next_record(wire::Decoder& in) {
    Record record{};
    wire::decode(in, record);
    return record;
}

/// Reads a whole operation if it is one of a multi.
PathWrite next_path_write(OpCode op, wire::Decoder& in) {
    switch (op) {
        case OpCode::kCreate2:
        case OpCode::kCreateContainer:
        case OpCode::kCreateTtl: break;
        case OpCode::kDelete: return {.path = next_record<wire::VersionedRequest>(in).path};
        case OpCode::kSetAcl: return {.path = next_record<wire::PathRequest>(in).path};
        case OpCode::kCheck: (void)next_record<wire::VersionedRequest>(in); return {};
        case OpCode::kSetData: (void)next_record<wire::SetDataRequest>(in); return {};
        default: return {};
    }
    PathWrite create{.path = next_record<wire::PathRequest>(in).path};
    (void)next_record<wire::NullableBuffer>(in);
    const auto from_acl = in.rest();
    wire::decode(in, create.acl);
    create.acl_bytes = from_acl.substr(0, from_acl.size() - in.rest().size());
    (void)next_record<CreateMode>(in);
    if (op == OpCode::kCreateTtl) (void)next_record<std::int64_t>(in);
    return create;
}

/// One for each operation.
std::vector<PathWrite> path_writes_of(const RequestQueue::Queued& request) {
    wire::Decoder in(request.frame);
    const auto op = next_record<wire::RequestHeader>(in).op;
    std::vector<PathWrite> writes;
    if (op != OpCode::kMulti) writes.push_back(next_path_write(op, in));
    while (const auto part = op == OpCode::kMulti ? wire::next_in_multi(in) : std::nullopt)
        writes.push_back(next_path_write(*part, in));
    return writes;
}

struct Batch {
    std::vector<RequestQueue::Queued> requests;
    std::set<std::string_view> parents;  // whose ACLs they need from the server
};

/// The next requests, up to the number `last`, that do not depend on each other for an ACL.
Batch next_batch(const RequestQueue& queue, RequestNumber last) {
    Batch batch;
    std::set<std::string_view> written;
    for (std::size_t bytes = 0; batch.requests.size() < kBatchRequestsMax && bytes < kBatchBytesMax;) {
        const auto request = queue.unsent_at(bytes);
        if (!request || request->number > last) break;
        const auto writes = path_writes_of(*request);
        std::set<std::string_view> created, parents;
        for (const auto& write : writes) {
            if (write.inherits() && !created.contains(write.parent())) parents.insert(write.parent());
            if (write.acl) created.insert(write.path);
        }
        if (std::ranges::any_of(parents, [&](auto parent) { return written.contains(parent); })) break;
        for (const auto& write : writes) written.insert(write.path);
        batch.parents.merge(parents);
        batch.requests.push_back(*request);
        bytes += request->bytes();
    }
    return batch;
}

/// How far a request has come.
struct Progress {
    std::size_t failed = std::numeric_limits<std::size_t>::max();  // the position of that operation
    std::error_code error{};
    std::optional<std::size_t> error_at{};  // in the body of a multi's reply

    /// Other errors do not tell, because some servers report them before they look at the ACL.
    [[nodiscard]] bool accepted_acl_of(std::size_t position) const {
        return position < failed || (position == failed && error == Errc::kNodeExists);
    }
};

Progress progress_of(OpCode op, const AclInheritance::Reply& reply) {
    wire::Decoder in(op == OpCode::kMulti ? reply.body : std::string_view());
    for (std::size_t position = 0; wire::next_in_multi(in) == OpCode::kError; ++position) {
        const auto at = reply.body.size() - in.rest().size();
        const std::error_code error(in.get_int(), category());
        if (!in.failed() && error && error != Errc::kRuntimeInconsistency) return {position, error, at};
    }
    return reply.error ? Progress{0, reply.error} : Progress();
}

bool has_creator(const AclList& acl) { return std::ranges::count(acl, creator_acl().front()) != 0; }

}  // namespace

// --- sending ---------------------------------------------------------------------------------------------------------

std::string_view AclInheritance::sendable(const RequestQueue& queue) const {
    if (holds()) return {};
    return server_ == Server::kInherits ? queue.to_send() : queue.to_send_before_inheriting();
}

void AclInheritance::tick(Instant now) {
    if (server_ == Server::kRefuses && batch_last_ == 0 && !holds() && now >= refused_at_ + kRefusalLifetime)
        server_ = Server::kUnknown;
}

void AclInheritance::advance(RequestQueue& queue, std::string& out) {
    ZABD_ASSERT(out.empty());
    if (trial_ != 0 && !queue.is_awaited(trial_)) trial_ = 0;  // it will not be sent again, and may be held for long
    if (server_ == Server::kInherits || holds()) return;
    if (batch_last_ != 0) send_rewritten(queue, out);
    const auto next = queue.unsent_at(0);
    if (holds() || !next || !next->inherits) return;
    if (server_ == Server::kRefuses) return look_up_parents(queue, out);
    trial_ = next->number;
    wire::Encoder(out).put_counted(next->frame);
    queue.sent(next->bytes());
}

/// After a sync, because this server may not know yet that a parent has been closed.
void AclInheritance::look_up_parents(const RequestQueue& queue, std::string& out) {
    const auto batch = next_batch(queue, std::numeric_limits<RequestNumber>::max());
    ZABD_ASSERT(!batch.parents.empty());
    batch_last_ = batch.requests.back().number;
    parents_.clear();
    lookups_.emplace_back();
    wire::Encoder(out).put_counted(frame_of(kXid, OpCode::kSync, wire::PathRequest{*batch.parents.begin()}));
    for (const auto parent : batch.parents) {
        lookups_.emplace_back(parent);
        wire::Encoder(out).put_counted(frame_of(kXid, OpCode::kGetAcl, wire::PathRequest{parent}));
    }
}

bool AclInheritance::handle_lookup(std::error_code error, std::string_view body) {
    if (lookups_.empty()) return false;
    auto path = std::move(lookups_.front());
    lookups_.pop_front();
    if (path.empty()) {
        sync_error_ = error;
    } else if (error || sync_error_) {
        parents_.emplace(std::move(path), std::unexpected(error ? error : sync_error_));
    } else {
        auto reply = wire::decoded<wire::AclReply>(body);
        if (!reply) return false;
        if (reply->acl.empty()) reply->acl = open_acl();  // as from Keeper
        parents_.emplace(std::move(path), std::move(reply->acl));
    }
    return true;
}

/// Requests may have been cancelled since the lookups. So the batch is formed again, and needs no other parents.
void AclInheritance::send_rewritten(RequestQueue& queue, std::string& out) {
    std::size_t bytes = 0;
    for (const auto& request : next_batch(queue, std::exchange(batch_last_, 0)).requests) {
        bytes += request.bytes();
        if (request.inherits) {
            const auto& sent = rewritten_.emplace_back(rewrite(request, out));
            if (sent.first_with_creator && creator_ == Creator::kUnknown) trial_ = sent.number;
        } else {
            wire::Encoder(out).put_counted(request.frame);
        }
        if (trial_ != 0 || out.size() >= kBatchBytesMax) break;
    }
    queue.sent(bytes);
    parents_.clear();
    if (creator_ == Creator::kAnonymous) creator_ = Creator::kUnknown;  // add_auth may follow
}

AclInheritance::Rewritten AclInheritance::rewrite(const RequestQueue::Queued& request, std::string& out) const {
    Rewritten sent{.number = request.number};
    const auto writes = path_writes_of(request);
    std::map<std::string_view, AclOrError> created;
    std::string frame;
    auto rest = request.frame;
    for (std::size_t position = 0; position < writes.size() && frame.size() <= request_bytes_max_; ++position) {
        const auto& write = writes[position];
        if (!write.inherits()) {
            if (write.acl) created.insert_or_assign(write.path, *write.acl);
            continue;
        }
        const auto own_parent = created.find(write.parent());
        auto acl = acl_below(own_parent != created.end() ? own_parent->second : parents_.find(write.parent())->second);
        if (acl) {
            if (!sent.first_with_creator && has_creator(*acl)) sent.first_with_creator = position;
            const auto before = static_cast<std::size_t>(write.acl_bytes.data() - rest.data());
            frame.append(rest.substr(0, before)).append(wire::encoded(*acl));
            rest.remove_prefix(before + write.acl_bytes.size());
        } else {
            sent.errors.emplace(position, acl.error());
        }
        created.insert_or_assign(write.path, std::move(acl));
    }
    if (frame.append(rest).size() > request_bytes_max_) {
        const auto first =
            static_cast<std::size_t>(std::ranges::find_if(writes, &PathWrite::inherits) - writes.begin());
        sent = {.number = request.number, .errors = {{first, Errc::kRequestTooLarge}}};
        frame = request.frame;
    }
    wire::Encoder(out).put_counted(frame);
    return sent;
}

/// A creator who cannot see all of an ACL lacks the admin permission, so the server's rule would add its entry too.
AclInheritance::AclOrError AclInheritance::acl_below(const AclOrError& parent) const {
    if (!parent && parent.error() != Errc::kNoAuth) return parent;
    auto acl = parent.value_or(AclList());
    const bool with_creator = !parent || wire::hides_digests(acl) || wire::inherits_with_creator(acl);
    std::erase_if(acl, [](const Acl& entry) { return wire::hides_digests({entry}); });
    if (with_creator && creator_ != Creator::kAnonymous && !has_creator(acl)) acl.push_back(creator_acl().front());
    if (acl.empty()) return std::unexpected(make_error_code(Errc::kNoAuth));
    return acl;
}

// --- replies ---------------------------------------------------------------------------------------------------------

std::optional<AclInheritance::Reply> AclInheritance::handle_reply(RequestQueue& queue, Reply reply, Instant now) {
    const auto request = queue.first();
    const auto progress = progress_of(request.op, reply);
    const bool refused = progress.error == Errc::kInvalidAcl;
    const bool was_trial = trial_ == request.number;
    if (was_trial) trial_ = 0;

    if (rewritten_.empty() || rewritten_.front().number != request.number) {
        if (!refused && !was_trial) return reply;
        const auto writes = path_writes_of(request);
        if (refused && progress.failed < writes.size() && writes[progress.failed].inherits()) {
            server_ = Server::kRefuses;
            refused_at_ = now;
            return repeat(queue);
        }
        const auto first =
            static_cast<std::size_t>(std::ranges::find_if(writes, &PathWrite::inherits) - writes.begin());
        if (was_trial && progress.accepted_acl_of(first)) server_ = Server::kInherits;
        return reply;
    }

    const auto sent = std::move(rewritten_.front());
    rewritten_.pop_front();
    if (was_trial && refused && progress.failed == sent.first_with_creator) {
        creator_ = Creator::kAnonymous;
        return repeat(queue);
    }
    if (was_trial && progress.accepted_acl_of(*sent.first_with_creator)) creator_ = Creator::kIdentified;
    const auto known = sent.errors.find(progress.failed);
    if (!refused || known == sent.errors.end()) return reply;
    if (!progress.error_at) return Reply{known->second, {}};
    corrected_ = reply.body;
    wire::InPlaceEncoder(&corrected_[*progress.error_at]).put_int(known->second.value());
    return Reply{{}, corrected_};
}

std::optional<AclInheritance::Reply> AclInheritance::repeat(RequestQueue& queue) {
    if (!queue.take_back_first()) return Reply{Errc::kNotSent, {}};
    batch_last_ = 0;  // lookups that are under way do not cover it
    return std::nullopt;
}

}  // namespace zabd::client
