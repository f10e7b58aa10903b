// A credential that the ensemble has issued, or has been told to refuse.
//
// Format    It is stored as the data of the node kCredentialsPath/FINGERPRINT, one KEY=VALUE to a line:
//
//             kind=token
//             name=alice
//             role=operator
//             issued=1767225600000
//             expires=1798761600000
//
//           Times are milliseconds since 1970. A fingerprint is a SHA-256 in hexadecimal, so no record has a secret.
// Rules     The node counts only with credentials_acl(). ZooKeeper and zabd before 0.7.0 refuse that ACL, and match nobody
//           with it. So under such a leader no client can make itself an operator, or take back a revocation.
// Errors    ErrorKind::kBadConfig, with a sentence that says what is wrong.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "wire/acl.hpp"
#include "znode/role.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

inline constexpr std::size_t kCredentialsMax = 100'000;  // revocations may exceed it

struct Credential {
    enum class Kind : std::uint8_t {
        kToken,        // issued by the ensemble. The fingerprint is of the token
        kFileToken,    // likewise, but of a member's configuration. Only to revoke it
        kCertificate,  // of its public key, so a renewal with the same key is the same credential
        kSubject,      // only to revoke the certificates with the subject `name` that began before `revoked`
    } kind = Kind::kToken;
    std::string fingerprint{};
    std::string name{};  // a token's identity is token:NAME, which several may share. Of a certificate: its subject
    Role role = Role::kApplication;
    std::string tenant{};  // an application's token that has only this tenant's grants, and none of token:application
    WallTime issued{};
    std::optional<WallTime> expires{};
    std::optional<WallTime> revoked{};

    friend bool operator==(const Credential&, const Credential&) = default;
};
[[nodiscard]] std::string_view name_of(Credential::Kind kind);
/// It is valid, and expires within 14 days.
[[nodiscard]] bool expires_soon(const Credential& credential, WallTime now);

[[nodiscard]] Result<Credential> parse_credential(std::string_view fingerprint, std::string_view text);
[[nodiscard]] std::string text_of(const Credential& credential);
[[nodiscard]] std::string credential_path(std::string_view fingerprint);
/// Of kCredentialsPath and all nodes below it.
[[nodiscard]] const wire::AclList& credentials_acl();

/// Of a token, or of a public key as DER (SubjectPublicKeyInfo).
[[nodiscard]] std::string fingerprint_of(std::string_view bytes);
[[nodiscard]] std::string fingerprint_of_subject(std::string_view subject);
[[nodiscard]] bool is_fingerprint(std::string_view text);

/// An issued token is this, and kTokenRandomBytes in hexadecimal. So scanners and servers can recognise one.
inline constexpr std::string_view kTokenPrefix = "zabd_";
inline constexpr std::size_t kTokenRandomBytes = 32;
[[nodiscard]] bool looks_issued(std::string_view token);

/// A token of this member's configuration. Its identity is token:ROLE.
struct FileToken {
    std::string fingerprint;
    Role role{};

    friend bool operator==(const FileToken&, const FileToken&) = default;
};
using FileTokens = std::vector<FileToken>;

/// A certificate whose chain TLS has verified.
struct PresentedCertificate {
    /// `key` is the fingerprint of its public key, and `subject` the first spelling.
    [[nodiscard]] static PresentedCertificate of(std::string key, std::string subject, WallTime begins,
                                                 WallTime expires);

    std::string key;
    std::string subject;
    std::string subject_fingerprint;
    WallTime begins{};
    WallTime expires{};
};

}  // namespace zabd::znode
