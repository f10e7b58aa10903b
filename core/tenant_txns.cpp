#include "core/tenant_txns.hpp"

#include "base/big_endian.hpp"
#include "wire/jute.hpp"
#include "wire/txns.hpp"
#include "znode/tenant.hpp"
#include "znode/write_requests.hpp"

#include <algorithm>
#include <variant>

namespace zabd::core {
namespace {

bool creates_record(wire::OpCode type, std::string_view body) {
    using enum wire::OpCode;
    if (type != kCreate && type != kCreate2 && type != kCreateContainer && type != kCreateTtl &&
        type != kCreateIfNotExists)
        return false;
    return znode::tenant_named_by(wire::Decoder(body).get_counted().value_or("")).has_value();
}

}  // namespace

// Every member asks this of every transaction, so it decodes as little as it can.
bool adds_tenant(std::string_view txn) {
    constexpr std::size_t kHeaderBytes = 32;  // the type is its last field
    if (txn.size() < kHeaderBytes) return false;
    const auto type = static_cast<wire::OpCode>(load_big_endian<std::uint32_t>(txn.data() + kHeaderBytes - 4));
    txn.remove_prefix(kHeaderBytes);
    if (type != wire::OpCode::kMulti) return creates_record(type, txn);
    wire::Decoder in(txn);
    for (auto left = in.get_int(); left > 0 && !in.failed(); --left) {
        wire::SubTxn operation;
        wire::decode(in, operation);
        if (creates_record(operation.type, operation.body)) return true;
    }
    return false;
}

bool requests_tenant(wire::OpCode op, std::string_view body) {
    if (op != wire::OpCode::kMulti) return creates_record(op, body);
    if (!body.contains(znode::kTenantsPath)) return false;
    const auto operations = znode::decode_multi_request(body);
    return operations && std::ranges::any_of(*operations, [](const znode::RequestedOperation& operation) {
               return std::holds_alternative<znode::Creation>(operation.request) &&
                      znode::tenant_named_by(znode::requested_path(operation));
           });
}

}  // namespace zabd::core
