// What the states of the members mean for clients, in one line for people. Whoever knows the same states gives the same
// line: the admin endpoint of every server, and zabctl.
#pragma once

#include "base/ids.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace zabd::ops {

enum class MemberHealth : std::uint8_t {
    kServes,      // takes writes, which it does only with a quorum
    kNotServing,  // answers, but takes no writes
    kUnreachable,
    kUnknown,  // nobody could ask it, so it may well serve
};

struct EnsembleHealth {
    enum class Level : std::uint8_t {
        kOk,        // all members serve
        kWarning,   // writes are accepted, as far as is known, but a member needs attention
        kCritical,  // writes are not accepted, or the members disagree
    } level = Level::kOk;
    std::string text;  // for example "server 3 is unreachable: one more loss stops writes"
};

/// In place of the line, for a server that is no member of an ensemble.
inline constexpr std::string_view kStandaloneText = "this server is standalone";

/// A member that is missing in `members` counts as kUnknown.
[[nodiscard]] EnsembleHealth ensemble_health(const zab::Membership& membership,
                                             const std::map<ServerId, MemberHealth>& members);

}  // namespace zabd::ops
