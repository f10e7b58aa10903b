// The secret of an HTTP session: all that any member needs to connect to it, as text that is safe in a header.
//
// Form      the session's id, its timeout in ms and its password, as 16 + 8 + 32 hex digits. Owners treat it as opaque.
//           The timeout is in it because a reconnect sets the timeout anew, and a member that lags may not know it.
// Effects   none. Only the server can tell whether the password is right.
#pragma once

#include "client/types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace zabd::admin {

struct SessionSecret {
    client::Session session;
    client::Millis timeout{0};

    /// nullopt: not of this form, or it names no session.
    [[nodiscard]] static std::optional<SessionSecret> parse(std::string_view text);
    [[nodiscard]] std::string text() const;
};

}  // namespace zabd::admin
