#include "core/audit.hpp"

#include "core/request.hpp"
#include "core/request_paths.hpp"
#include "znode/acl_rules.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

/// Empty for a request that no client wrote, such as the one that opens a session.
std::string_view body_of(std::string_view frame) {
    const auto request = parse_request(frame, {});
    return request ? request->body : std::string_view();
}

}  // namespace

Audited Audit::asked_by(const Client& client, Audited what) const {
    auto identities = std::make_shared<std::vector<wire::Id>>();
    for (const auto& identity : client.identities)
        if (!znode::is_other_spelling(identity, client.identities)) identities->push_back(identity);
    what.time = core_.now.wall;
    what.session = client.session;
    what.address = client.status.address;
    what.identities = std::move(identities);
    return what;
}

void Audit::report_each(const Client& client, wire::OpCode op, std::string_view body, Audited what, Outputs& out) {
    auto operations = operations_of(op, body);
    if (operations.empty()) operations.push_back({op, {}});
    what = asked_by(client, std::move(what));
    for (const auto& [each, path, bytes] : operations) {
        what.op = each;
        what.path = path;
        out.items.emplace_back(what);
    }
}

void Audit::refused(const Client& client, wire::OpCode op, std::string_view body, wire::ErrorCode error, Outputs& out) {
    if (core_.options.audit) report_each(client, op, body, {.result = error}, out);
}

void Audit::applied(const Client& client, const Waiting& done, const wire::TxnHeader& header, Outputs& out) {
    if (!core_.options.audit) return;
    const auto& results = core_.pipeline.changes().results;
    auto operations = operations_of(done.op, body_of(done.frame));
    if (operations.empty()) operations.push_back({done.op, {}});
    const bool failed = std::ranges::any_of(results, [](const auto& one) { return one.error != wire::ErrorCode::kOk; });
    auto audited = asked_by(client, {.zxid = header.zxid});
    for (std::size_t i = 0; i < operations.size(); ++i) {
        const auto& [op, path, bytes] = operations[i];
        // A multi that failed as a whole has one result for all; the beginning and end of a session may have none.
        const auto* result = results.empty() ? nullptr : &results[std::min(i, results.size() - 1)];
        auto error = result ? result->error : wire::ErrorCode::kOk;
        // Operations before the one that failed a multi did not happen either, though its reply says 0 for them.
        if (failed && error == wire::ErrorCode::kOk) error = wire::ErrorCode::kRuntimeInconsistency;
        const bool named = error == wire::ErrorCode::kOk && result && !result->path.empty();
        audited.op = op;
        audited.path = named ? result->path : path;
        audited.result = error;
        out.items.emplace_back(audited);
    }
}

void Audit::own(const Applied& applied, OwnAct act, Outputs& out) {
    const auto& header = applied.header;
    if (!core_.options.audit) return;
    const bool closes = header.type == wire::OpCode::kCloseSession && (act.expired || act.ours);
    const bool reaps = header.type == wire::OpCode::kDeleteContainer && act.leads;
    if (!closes && !reaps) return;
    Audited audited{.time = core_.now.wall, .session = header.session, .op = header.type, .zxid = header.zxid};
    if (act.expired && applied.whole) out.items.emplace_back(audited);
    audited.op = closes ? wire::OpCode::kDelete : wire::OpCode::kDeleteContainer;
    for (const auto& trigger : core_.pipeline.changes().triggers) {
        if (trigger.type != wire::EventType::kNodeDeleted) continue;
        audited.path = trigger.path;
        out.items.emplace_back(audited);
    }
}

void Audit::abandoned(const Client& client, Outputs& out) {
    if (!core_.options.audit) return;
    for (const auto& waiting : client.pending) {
        if (waiting.what != Waiting::For::kWrite) continue;
        report_each(client, waiting.op, body_of(waiting.frame), {.unknown = true}, out);
    }
}

}  // namespace zabd::core
