#include "core/clients/audit.hpp"

#include "base/assert.hpp"
#include "core/request.hpp"
#include "znode/acl_rules.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

/// Authenticated identities come first; "ip" and "world" matter only if there are no others.
std::string audit_user_of(znode::Identities identities) {
    const auto rank = [](const wire::Id& identity) {
        return identity.scheme == "world" ? 2 : identity.scheme == "ip" ? 1 : 0;
    };
    std::string names;
    for (const int wanted : {0, 1, 2}) {
        for (const auto& identity : identities) {
            if (rank(identity) != wanted || znode::is_other_spelling(identity, identities)) continue;
            names.append(names.empty() ? "" : ",").append(identity.scheme);
            if (const auto name = znode::public_id(identity); !name.empty()) names.append(":").append(name);
            if (names.size() > Audited::kUserBytesMax) return names.substr(0, Audited::kUserBytesMax + 1);
        }
    }
    return names;
}

/// At least one.
Operations audited_operations(wire::OpCode op, std::string_view body) {
    auto operations = operations_of(op, body);
    if (operations.empty()) operations.push_back({op, {}});
    return operations;
}

}  // namespace

Audited& Audit::report(const Client& client, wire::OpCode op, std::string_view path, Outputs& out) const {
    if (client.audit_user.null()) client.audit_user = Bytes::copy_of(audit_user_of(client.identities));
    return out.audited.emplace_back(Audited{.time = core_.now.wall,
                                            .session = client.session,
                                            .address = client.status.address,
                                            .user = client.audit_user,
                                            .op = op,
                                            .path = std::string(path)});
}

void Audit::refused(const Client& client, wire::OpCode op, std::string_view body, wire::ErrorCode error, Outputs& out) {
    if (!core_.options.audit) return;
    for (const auto& each : audited_operations(op, body)) report(client, each.op, each.path, out).result = error;
}

void Audit::applied(const Client& client, const PendingRequest& done, Zxid zxid,
                    std::span<const znode::OperationResult> results, Outputs& out) {
    ZABD_ASSERT(core_.options.audit);
    const auto operations = audited_operations(done.op, body_of(done.frame));
    const bool failed = std::ranges::any_of(results, [](const auto& one) { return one.error != wire::ErrorCode::kOk; });
    for (std::size_t i = 0; i < operations.size(); ++i) {
        const auto& [op, path, bytes] = operations[i];
        // A multi that failed as a whole has one result for all; the beginning and end of a session may have none.
        const auto* result = results.empty() ? nullptr : &results[std::min(i, results.size() - 1)];
        auto error = result ? result->error : wire::ErrorCode::kOk;
        // Operations before the one that failed a multi did not happen either, though its reply says 0 for them.
        if (failed && error == wire::ErrorCode::kOk) error = wire::ErrorCode::kRuntimeInconsistency;
        const bool named = error == wire::ErrorCode::kOk && result && !result->path.empty();
        auto& audited = report(client, op, named ? result->path : path, out);
        audited.result = error;
        audited.zxid = zxid;
    }
}

void Audit::own(const Applied& applied, Cause act, Outputs& out) {
    const auto& header = applied.header;
    if (!core_.options.audit) return;
    const bool closes = header.type == wire::OpCode::kCloseSession && (applied.expired || act.ours);
    const bool reaps = header.type == wire::OpCode::kDeleteContainer && act.leads;
    if (!closes && !reaps) return;
    Audited audited{.time = core_.now.wall, .session = header.session, .op = header.type, .zxid = header.zxid};
    if (applied.expired && applied.complete) out.audited.push_back(audited);
    audited.op = closes ? wire::OpCode::kDelete : wire::OpCode::kDeleteContainer;
    for (const auto& trigger : core_.machine().changes().triggers) {
        if (trigger.type != wire::EventType::kNodeDeleted) continue;
        audited.path = trigger.path;
        out.audited.push_back(audited);
    }
}

void Audit::abandoned(const Client& client, Outputs& out) {
    if (!core_.options.audit) return;
    for (const auto& waiting : client.pending) {
        if (waiting.what != PendingRequest::For::kWrite) continue;
        for (const auto& each : audited_operations(waiting.op, body_of(waiting.frame)))
            report(client, each.op, each.path, out).unknown = true;
    }
}

}  // namespace zabd::core
