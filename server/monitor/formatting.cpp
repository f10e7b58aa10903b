#include "server/monitor/formatting.hpp"

#include <fmt/format.h>

#include <cmath>

namespace zabd::server {

std::string_view state_name(core::ServerState state) {
    using enum core::ServerState;
    switch (state) {
        case kLeading: return "leader";
        case kFollowing: return "follower";
        case kObserving: return "observer";
        case kReadOnly: return "read-only";
        case kLooking: return "looking";
        case kStandalone: return "standalone";
    }
    return "";
}

std::string_view operation_name(wire::OpCode operation) {
    using enum wire::OpCode;
    switch (operation) {
        case kCreateSession: return "SESS";
        case kPing: return "PING";
        case kCreate:
        case kCreate2:
        case kCreateTtl:
        case kCreateContainer: return "CREA";
        case kDelete:
        case kDeleteContainer: return "DELE";
        case kSetData: return "SETD";
        case kGetData: return "GETD";
        case kExists: return "EXIS";
        case kGetChildren:
        case kGetChildren2: return "GETC";
        case kGetAcl: return "GETA";
        case kSetAcl: return "SETA";
        case kGetAllChildrenNumber: return "GETACN";
        case kGetEphemerals: return "GETE";
        case kMulti: return "MULT";
        case kMultiRead: return "MLTR";
        case kSync: return "SYNC";
        case kCheck: return "CHEC";
        case kSetWatches: return "SETW";
        case kSetWatches2: return "STW2";
        case kAddWatch: return "ADDW";
        case kCheckWatches: return "CHKW";
        case kRemoveWatches: return "REMW";
        case kReconfig: return "RECO";
        case kWhoAmI: return "HOMI";
        case kCloseSession: return "CLOS";
        default: return "NA";
    }
}

double average(std::uint64_t sum, std::uint64_t count) {
    if (count == 0) return 0.0;
    return std::round(static_cast<double>(sum) / static_cast<double>(count) * 1e4) / 1e4;
}

std::string decimal(double average) {
    auto text = fmt::format("{:.4f}", average);
    const auto last = text.find_last_not_of('0');
    text.resize(text[last] == '.' ? last + 2 : last + 1);
    return text;
}

}  // namespace zabd::server
