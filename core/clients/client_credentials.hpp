// The tokens and certificates of this member's clients, as the ensemble's credentials judge them (znode/credential_table.hpp).
//
// Rules     - When a token is revoked, expires or leaves its file, or a certificate is revoked, its connections are shut out.
//             After a revocation their sessions also get an end mark (znode/credentials.hpp).
//           - A member of an ensemble may have missed revocations until it has served once. Before that it accepts no issued
//             token, and gives no session to a certificate.
//           - A caller of the HTTP API is connected only for a moment. Its session is judged by its last connection, at the
//             member that had it.
// Bounds    A revocation or an expiry costs a look-up for each connection. Uses are remembered for kUsesMax credentials.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/credential_use.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/inputs.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

class ClientCredentials {
public:
    static constexpr std::size_t kUsesMax = 2 * znode::kCredentialsMax;

    /// The references outlive this.
    ClientCredentials(const CoreContext& core, const MemberRole& role, RequestRouter& router,
                      ConnectionTable& connections, Replies& replies)
        : core_(core), role_(role), router_(router), connections_(connections), replies_(replies) {}

    /// False: the table may lack revocations.
    [[nodiscard]] bool are_current() const { return core_.pipeline.standalone() || role_.has_served(); }

    [[nodiscard]] znode::TokenCheck check_token(std::string_view fingerprint) const;
    /// The token is valid. The caller adds its identities.
    void add_token(Client& client, std::string fingerprint, const znode::TokenCheck& check);
    /// Closes the connection if the certificate is revoked.
    void add_certificate(Client& client, znode::PresentedCertificate certificate, Outputs& out);
    /// For a client inside this process. Closes the connection if its credential has ended since the shell's check.
    void add_local(Client& client, const ClientOpened& opened, Outputs& out);
    /// The connection has been closed.
    void release(Client& client);
    void session_ended(SessionId session) { detached_.erase(session); }
    /// Whether the client may have this session, or a new one.
    [[nodiscard]] bool admits(const Client& client, SessionId session) const;
    /// If the client has a session, it gets AuthFailed with the reason as its body, which only our client reads. The caller
    /// closes the connection.
    void refuse(Client& client, Xid xid, std::string_view why, bool revoked, Outputs& out);

    /// The next review looks at every connection.
    void doubt_all() { review_at_ = {}; }
    /// It comes from a hot restart.
    void inherited(const Client& client);
    void closed(const Client& client);
    /// With each batch, and when the credentials or the whole state have changed.
    void review(Outputs& out);
    /// After a transaction that has changed a node below znode::kCredentialsPath.
    void changed_by(SessionId session, Outputs& out);

    void note_use(std::string_view fingerprint, CredentialUse use);
    /// Logins and HTTP requests at this member. A connection uses its credentials until it closes.
    [[nodiscard]] const CredentialUses& uses() const { return uses_; }

private:
    [[nodiscard]] const znode::State& state() const { return core_.machine().state(); }
    void review(Client& client, Outputs& out);
    void shut_out(Client& client, std::string_view why, bool revoked, Outputs& out);
    /// True: the session needs no further review.
    [[nodiscard]] bool review_detached(SessionId session, const Presented& presented);
    void mark_ends(Outputs& out);
    void count_connection(const Client& client, std::string_view fingerprint, int change);

    CoreContext core_;
    const MemberRole& role_;
    RequestRouter& router_;
    ConnectionTable& connections_;
    Replies& replies_;

    std::pair<std::uint64_t, Zxid> reviewed_;  // StateMachine::replacements(), and Credentials::restricted_at()
    WallTime review_at_{};                     // no token of a connection expires before this
    std::vector<SessionId> unmarked_;          // until the leader accepts writes
    std::map<SessionId, Presented> detached_;  // of the last connections of local clients' sessions
    CredentialUses uses_;
};

}  // namespace zabd::core
