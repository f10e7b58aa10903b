// The client's side of SASL authentication on one connection. It runs between the connect reply and all other requests.
//
// Effects   steps the exchange. Its first step, which may wait for a KDC, was done before (security.hpp).
//
// Authentication has succeeded when our side needs no further token, and the server has accepted our last one.
#pragma once

#include "base/result.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::sasl {
class Exchange;
}

namespace zabd::client {

/// A SASL exchange whose first token is ready to be sent.
struct Login {
    std::shared_ptr<sasl::Exchange> exchange{};  // after its first step; null: the client does not log in
    std::string first_token{};
};

class SaslLogin {
public:
    /// `login` has an exchange.
    explicit SaslLogin(Login login);

    /// Frames are without their length.
    [[nodiscard]] std::string first_frame() const;
    /// The frame to send next; nullopt: the login has succeeded. An error's text is for the program's user.
    [[nodiscard]] Result<std::optional<std::string>> handle_reply(std::string_view frame);

private:
    Login login_;
    bool done_ = false;  // on our side
};

}  // namespace zabd::client
