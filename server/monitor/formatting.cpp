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
