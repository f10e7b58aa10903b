#include "znode/write_requests.hpp"

#include "wire/czxid_conditions.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/open_acl.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

namespace zabd::znode {
namespace {

using wire::CreateMode;
using wire::OpCode;

template <class T>
T next(wire::Decoder& in) {
    T record{};
    wire::decode(in, record);
    return record;
}

template <class T>
WriteRecord next_request(wire::Decoder& in) {
    WriteRecord request(std::in_place_type<T>);
    wire::decode(in, std::get<T>(request));
    return request;
}

bool skip_parent_acl(wire::Decoder& in) {
    static const std::string encoded = wire::encoded(wire::parent_acl());
    return skip_if_next(in, encoded);
}

WriteRecord next_creation(wire::Decoder& in) {
    WriteRecord request(std::in_place_type<Creation>);
    auto& creation = std::get<Creation>(request);
    decode_but_acl(in, creation.node, [&](wire::Decoder& at_acl) {
        creation.open = skip_open_acl(at_acl);
        creation.inherits = !creation.open && skip_parent_acl(at_acl);
        return creation.open || creation.inherits;
    });
    return request;
}

Creation next_ttl_creation(wire::Decoder& in) {
    auto record = next<wire::CreateTtlRequest>(in);
    const bool inherits = record.acl && wire::asks_for_parent_acl(*record.acl);
    return {.node = {record.path, record.data, std::move(record.acl), record.mode},
            .ttl_ms = record.ttl_ms,
            .inherits = inherits};
}

/// Decodes the next operation. Callers must check in.failed().
RequestedOperation next_operation(OpCode op, wire::Decoder& in) {
    if (op == OpCode::kDeleteContainer) return {op, next_request<wire::PathRequest>(in)};  // from the reaper
    using enum wire::RequestRecord;
    switch (wire::info_of(op).record) {
        case kCreate: return {op, next_creation(in)};
        case kCreateTtl: return {op, next_ttl_creation(in)};
        case kVersioned: return {op, next_request<wire::VersionedRequest>(in)};
        case kSetData: return {op, next_request<wire::SetDataRequest>(in)};
        case kSetAcl: return {op, next_request<wire::SetAclRequest>(in)};
        case kRemoveRecursive: return {op, next_request<wire::RemoveRecursiveRequest>(in)};
        case kCheckStat: return {op, next_request<wire::CheckStatRequest>(in)};
        default: in.fail(); return {};
    }
}

/// In a multi, the flags decide what is created, not the opcode, as in ZooKeeper. Flags with a TTL leave the opcode as
/// it is, and the checks refuse the operation unless that is createTTL.
OpCode op_by_flags(OpCode op, CreateMode mode) {
    if (op == OpCode::kCreateIfNotExists) return op;
    if (mode == CreateMode::kContainer) return OpCode::kCreateContainer;
    const bool plain = known(mode) && !with_ttl(mode);
    return plain && (op == OpCode::kCreateContainer || op == OpCode::kCreateTtl) ? OpCode::kCreate : op;
}

bool allowed_in_multi(OpCode op) { return op != OpCode::kSetAcl && op != OpCode::kDeleteContainer; }

bool takes_czxid_condition(const RequestedOperation& operation) {
    return !std::holds_alternative<Creation>(operation.request) && !is_keeper(operation.op);
}

/// Reads what follows the request's own fields. Anything but czxid conditions is ignored there, as in ZooKeeper.
void read_czxid_conditions(wire::Decoder& in, std::span<RequestedOperation> operations) {
    if (in.failed() || !in.rest().ends_with(wire::kCzxidMark)) return;
    for (const auto& condition : next<std::vector<wire::CzxidCondition>>(in)) {
        const auto index = static_cast<std::size_t>(condition.operation);
        if (index >= operations.size() || !takes_czxid_condition(operations[index])) return in.fail();
        auto& [czxid, aversion] = operations[index].condition;
        if (czxid) aversion = static_cast<std::int32_t>(czxid->value);
        czxid = condition.czxid;
    }
    if (in.rest() != wire::kCzxidMark) in.fail();
}

/// None if the write is malformed.
std::vector<RequestedOperation> decode_write(OpCode op, std::string_view body) {
    std::vector<RequestedOperation> operations;
    if (op == OpCode::kMulti) return decode_multi_request(body).value_or(operations);
    wire::Decoder in(body);
    if (auto operation = decode_single_request(op, in); !in.failed()) operations.push_back(std::move(operation));
    return operations;
}

}  // namespace

RequestedOperation decode_single_request(OpCode op, wire::Decoder& in) {
    auto operation = next_operation(op, in);
    operation.bytes_after = in.rest().size();
    read_czxid_conditions(in, {&operation, 1});
    return operation;
}

std::optional<std::vector<RequestedOperation>> decode_multi_request(std::string_view body) {
    wire::Decoder in(body);
    std::vector<RequestedOperation> operations;
    constexpr std::size_t kUsualMax = 16;
    operations.reserve(kUsualMax);
    while (const auto requested = wire::next_in_multi(in)) {
        operations.push_back(next_operation(*requested, in));
        auto& [op, request, condition, bytes_after] = operations.back();
        bytes_after = in.rest().size();
        if (in.failed() || !allowed_in_multi(op)) return std::nullopt;
        if (const auto* creation = std::get_if<Creation>(&request)) op = op_by_flags(op, creation->node.mode);
    }
    read_czxid_conditions(in, operations);
    if (in.failed()) return std::nullopt;
    return operations;
}

std::string_view requested_path(const RequestedOperation& operation) {
    const auto path = [](const auto& request) {
        if constexpr (requires { request.node; }) {
            return request.node.path;
        } else {
            return request.path;
        }
    };
    return std::visit(path, operation.request);
}

std::vector<std::string_view> requested_ephemerals(OpCode op, std::string_view body) {
    std::vector<std::string_view> paths;
    if (op == OpCode::kSetData || op == OpCode::kDelete) return paths;  // frequent, and not worth decoding
    for (const auto& operation : decode_write(op, body)) {
        const auto* creation = std::get_if<Creation>(&operation.request);
        if (creation && makes_ephemeral(operation.op, creation->node.mode)) paths.push_back(creation->node.path);
    }
    return paths;
}

std::string resolve_czxid_conditions(OpCode op, std::string_view body, const Tree& tree) {
    std::string plain(body);
    const auto operations = decode_write(op, body);
    if (operations.empty()) return plain;
    std::set<std::string_view> deleted;  // by earlier operations
    for (const auto& operation : operations) {
        const auto path = requested_path(operation);
        const auto* node = deleted.contains(path) ? nullptr : tree.find(path);
        if (operation.op == OpCode::kDelete) deleted.insert(path);
        if (!operation.condition.czxid || (node && operation.condition.holds(node->czxid, node->aversion()))) continue;
        const bool wrapped = node && (operation.op == OpCode::kSetAcl ? node->aversion() : node->version()) < 0;
        const auto version_at = body.size() - operation.bytes_after - sizeof(std::int32_t);  // the last field
        wire::InPlaceEncoder(&plain[version_at]).put_int(wrapped ? INT32_MAX : -2);          // 2^31 writes away
    }
    plain.resize(body.size() - operations.back().bytes_after);
    if (op == OpCode::kMulti) plain += wire::encoded(wire::kMultiEnd);
    return plain;
}

bool has_keeper_operation(std::string_view multi) {
    return std::ranges::any_of(decode_write(OpCode::kMulti, multi), wire::is_keeper, &RequestedOperation::op);
}

bool zookeeper_can_parse(OpCode op, std::string_view body) {
    if (op == OpCode::kCloseSession) return true;
    if (op == OpCode::kReconfig) return wire::decoded<wire::ReconfigRequest>(body).has_value();
    if (op != OpCode::kMulti) {
        wire::Decoder in(body);
        (void)next_operation(op, in);
        return !in.failed() && !is_keeper(op);
    }
    const auto operations = decode_multi_request(body);
    return operations && std::ranges::all_of(*operations, [](const RequestedOperation& operation) {
               if (is_keeper(operation.op)) return false;
               const auto* creation = std::get_if<Creation>(&operation.request);
               if (!creation) return true;
               const auto mode = creation->node.mode;
               const bool needs_no_ttl = mode >= wire::CreateMode::kPersistent && mode <= wire::CreateMode::kContainer;
               return (creation->open || creation->inherits || creation->node.acl) &&
                      (needs_no_ttl || operation.op == OpCode::kCreateTtl);
           });
}

}  // namespace zabd::znode
