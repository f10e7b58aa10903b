// Lets TLS endpoints ask the ensemble's credentials about certificates.
//
// Rules     A member refuses the certificates that it knows to be revoked, also while it is not current. It refuses no
//           others then, because it needs the other members to become current, and its metrics matter most meanwhile.
#pragma once

#include "net/tls/certificate_facts.hpp"
#include "server/feed/credential_board.hpp"

#include <memory>
#include <utility>

namespace zabd::server {

[[nodiscard]] inline znode::PresentedCertificate presented_certificate(const tls::CertificateFacts& facts) {
    return znode::PresentedCertificate::of(facts.key, facts.subject, facts.begins, facts.expires);
}

[[nodiscard]] inline tls::IsRevoked revocation_check(std::shared_ptr<const CredentialBoard> board) {
    return [board = std::move(board)](const tls::CertificateFacts& facts) {
        return board->view().table.is_revoked(presented_certificate(facts));
    };
}

/// For the client port, where only TLS's alert can tell a client without a session why it is refused. A client takes that as
/// final, so a member that is not current leaves it to the core, which closes without a word.
[[nodiscard]] inline tls::IsRevoked client_revocation_check(std::shared_ptr<const CredentialBoard> board) {
    return [board = std::move(board)](const tls::CertificateFacts& facts) {
        const auto view = board->view();
        return view.is_current && view.table.is_revoked(presented_certificate(facts));
    };
}

}  // namespace zabd::server
