// The event by which the server's log names the rule that has refused a client's request.
#pragma once

#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/state_machine.hpp"
#include "znode/acl_rules.hpp"

#include <string_view>

namespace zabd::core {

/// In Event::detail, it separates the client and the rule from what differs between requests.
inline constexpr std::string_view kBeforeRefusedRequest = ". Refused: ";

struct RefusedAccess {
    SessionId session = SessionId::kNone;
    znode::Identities identities;
    wire::Permission wanted = wire::kRead;
    std::string_view path;
};
[[nodiscard]] Event refusal_event(const StateMachine& machine, const Options& options, const RefusedAccess& refused);

}  // namespace zabd::core
