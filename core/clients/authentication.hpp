// Gives a connection its identities: from a certificate, from auth packets, and by SASL.
//
// Rules     Identities belong to the connection, not to the session. A client that reconnects authenticates again.
// Order     An auth packet is answered at once, whatever waits, and later requests have the new identity already. A
//           shell checks each SASL token, and meanwhile the caller holds the client's later frames.
//           A token that this member does not know may have just been issued. Its check then waits for a sync likewise.
// Format    The scheme token takes a token. So does digest, as the password of any user, for clients that have no other.
// Bounds    A connection that has AuthenticationOptions::identities_max identities gets no more. login_limit.hpp slows
//           down guessing.
// Errors    This class closes no connection. It returns kClose, and the caller closes the connection.
#pragma once

#include "core/clients/audit.hpp"
#include "core/clients/client_credentials.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/login_limit.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"
#include "wire/error_codes.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

class Authentication {
public:
    /// The references outlive this.
    Authentication(const CoreContext& core, Replies& replies, Audit& audit, ClientCredentials& credentials)
        : core_(core),
          replies_(replies),
          audit_(audit),
          credentials_(credentials),
          login_limit_(core.options.authentication.failed_logins_max) {}

    /// False: the client may do nothing but log in (AuthenticationOptions::enforced_schemes).
    [[nodiscard]] bool has_enforced_identity(const Client& client) const;
    void add_certificate(Client& client, std::string_view subject) const;
    /// After a hot restart: removes the identities that this process's configuration would not give.
    void review_identities(Client& client) const;

    /// What becomes of the connection.
    enum class Verdict : std::uint8_t { kKeep, kClose };
    [[nodiscard]] Verdict handle_auth(Client& client, const Request& request, Outputs& out);
    [[nodiscard]] Verdict handle_sasl(Client& client, const Request& request, Outputs& out);
    [[nodiscard]] Verdict token_checked(Client& client, const SaslTokenChecked& checked, Outputs& out);
    /// The connections whose tokens need a sync, each once. token_synced() follows.
    [[nodiscard]] std::vector<ConnectionId> take_unchecked() { return std::exchange(unchecked_, {}); }
    [[nodiscard]] Verdict token_synced(Client& client, bool passed, Outputs& out);

private:
    [[nodiscard]] Verdict add_token(Client& client, std::string fingerprint, bool may_be_new, Outputs& out);
    [[nodiscard]] bool may_log_in(const Client& client) const;
    [[nodiscard]] Verdict drop_connection(const Client& client, Event::Kind why, Outputs& out) const;
    /// False: the client may not try now.
    [[nodiscard]] bool add_digest(Client& client, std::string_view user_and_password);
    [[nodiscard]] Verdict refuse(Client& client, const Request& request, Outputs& out);
    [[nodiscard]] Verdict fail_login(Client& client, Outputs& out);
    /// After an error the connection must be closed.
    [[nodiscard]] Verdict send_sasl_token(Client& client, std::string_view token, wire::ErrorCode error, Outputs& out);

    CoreContext core_;
    Replies& replies_;
    Audit& audit_;
    ClientCredentials& credentials_;
    LoginLimit login_limit_;
    std::vector<ConnectionId> unchecked_;
};

}  // namespace zabd::core
