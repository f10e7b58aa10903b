// Summarises the members' health in one human-readable line. The admin endpoint and zabctl share this code, so the same
// states always give the same text.
#pragma once

#include "base/ids.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace zabd::ops {

enum class MemberHealth : std::uint8_t {
    kServes,      // accepts writes, which implies a quorum
    kNotServing,  // responds, but rejects writes
    kUnreachable,
    kUnknown,  // could not be probed, so it may be serving
};

struct EnsembleHealth {
    enum class Level : std::uint8_t {
        kOk,        // all members serve
        kWarning,   // writes are accepted, as far as is known, but a member needs attention
        kCritical,  // writes are not accepted, or the members disagree
    } level = Level::kOk;
    std::string text;  // for example "server 3 is unreachable: one more loss stops writes"
};

/// Replaces the summary for a standalone server.
inline constexpr std::string_view kStandaloneText = "this server is standalone";

/// A member that is missing in `members` counts as kUnknown.
[[nodiscard]] EnsembleHealth ensemble_health(const zab::Membership& membership,
                                             const std::map<ServerId, MemberHealth>& members);

}  // namespace zabd::ops
