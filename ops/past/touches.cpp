#include "ops/past/touches.hpp"

#include "wire/jute.hpp"
#include "wire/txns.hpp"

#include <algorithm>

namespace zabd::ops::past {
namespace {

/// False: the transaction has failed, and changed nothing.
bool add_touches(wire::OpCode type, std::string_view body, Touches& touches) {
    using enum wire::OpCode;
    const auto path = [body] { return wire::decoded<std::string_view>(body).value_or(""); };
    const auto add = [&](std::string_view operation) {
        touches.list.push_back({operation, path(), body, type});
        return true;
    };
    switch (type) {
        case kCreate:
        case kCreate2:
        case kCreateContainer:
        case kCreateTtl: return add("create");
        case kDelete:
        case kDeleteContainer: return add("delete");
        case kReconfig:
        case kSetData: return add("setData");
        case kSetAcl: return add("setACL");
        case kCheck:
            if (touches.checked.empty()) touches.checked = path();
            return true;
        case kCloseSession:
            touches.unlisted = body.empty();
            if (const auto closed = wire::decoded<wire::CloseSessionTxn>(body))
                for (const auto ephemeral : closed->ephemerals) touches.list.push_back({"delete", ephemeral});
            return true;
        case kMulti:
            return std::ranges::all_of(wire::decoded<wire::MultiTxn>(body).value_or(wire::MultiTxn{}).operations,
                                       [&](const wire::SubTxn& one) {
                                           return one.type != kMulti && add_touches(one.type, one.body, touches);
                                       });
        default: return type != kError;
    }
}

}  // namespace

Touches touches_of(const backup::Transaction& transaction) {
    Touches touches;
    return add_touches(transaction.header.type, transaction.body, touches) ? touches : Touches();
}

}  // namespace zabd::ops::past
