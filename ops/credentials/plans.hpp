// Decides which records an issue or a revocation writes. The leader checks them again (znode/credential_changes.hpp).
//
// Rules     - A name that fits nothing, or more than one holder, revokes nothing.
//           - Messages never repeat what the caller has named, because it may be a token.
// Effects   none.
// Errors    Refusal is thrown.
#pragma once

#include "ops/credentials/inventory.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::ops::credentials {

struct Refusal {
    enum class Kind : std::uint8_t {
        kInvalid,
        kNotAllowed,
        kUnknown,
        kNoTenant,
        kAmbiguous,
        kRefused,      // it would do harm, or the leader cannot store it
        kNotEnforced,  // the revocation is stored, but not every member has confirmed it
    } kind = Kind::kInvalid;
    std::string message;
};
/// The code of each kind in HTTP's errors.
inline constexpr std::array<std::string_view, 7> kRefusalCodes{
    "InvalidCredential", "NoAuth", "NoCredential", "NoTenant", "Ambiguous", "CredentialRefused", "NotEnforced"};

// --- issuing ---

inline constexpr std::chrono::days kUsualLifetime{365};

/// Without a role and a tenant, the token gets those of the name's other tokens, or else the role application. The role
/// operator always has to be asked for.
struct WantedToken {
    std::string name;
    std::optional<znode::Role> role{};
    std::optional<std::string> tenant{};
    std::optional<Millis> lifetime = kUsualLifetime;  // nullopt: it never expires
};
[[nodiscard]] znode::Credential token_record(const WantedToken& wanted, std::string fingerprint,
                                             const znode::CredentialTable& table, WallTime now);

/// Records a certificate, which also admits it if its subject has been revoked before.
[[nodiscard]] znode::Credential certificate_record(const znode::PresentedCertificate& certificate,
                                                   const znode::CredentialTable& table, WallTime now);

/// Until then, a caller is told that its token has expired or been revoked, and not that it is unknown.
inline constexpr std::chrono::days kEndedTokensKept{30};
/// The fingerprints of at most `max` issued tokens whose records can go. If room is short, none is kept.
[[nodiscard]] std::vector<std::string> ended_tokens(const znode::CredentialTable& table, const MemberReports& reports,
                                                    WallTime now, std::size_t max);

// --- revoking ---

/// One of the first three is set.
struct Revocation {
    std::string name{};              // NAME, token:NAME, an id, SUBJECT, x509:SUBJECT, or the common name of a subject
    std::set<std::string> tokens{};  // their fingerprints
    std::optional<znode::PresentedCertificate> certificate{};
    bool unseen = false;  // a subject or token that no member knows is no slip

    /// Whether it may mean this credential.
    [[nodiscard]] bool concerns(const znode::Credential& credential) const;
};

/// What to revoke, of all the credentials that it concerns(). Those revoked before are included. `granted` are the
/// subjects that tenants name. A subject comes with the keys that are known to have it.
[[nodiscard]] std::vector<Listed> select(const Revocation& wanted, std::vector<Listed> concerned,
                                         const std::set<std::string>& granted);

struct Voter {
    ServerId id{};
    std::string host{};
    bool named_by_certificate = false;  // Revocation::certificate is valid for the host
};
/// The certificates of a voter without a report are unknown, so any that could be its own is refused.
void require_no_voter(const std::vector<Listed>& selected, const std::vector<Voter>& voters,
                      const MemberReports& reports);

/// The records to write. A subject's is written again, to cover the certificates that have come since, unless it is named
/// by its id.
[[nodiscard]] std::vector<znode::Credential> revoked_records(const Revocation& wanted,
                                                             const std::vector<Listed>& selected, WallTime now);

}  // namespace zabd::ops::credentials
