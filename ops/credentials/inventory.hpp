// Who has access: the ensemble's records, merged with what only each member knows.
//
// Format    The JSON is that of /api/v1/credentials, which `zabctl --json` prints too.
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "znode/credential_table.hpp"

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::ops::credentials {

/// A record of wire/jute.hpp.
struct MemberReport {
    struct FileToken {
        std::string fingerprint;
        std::string role;

        static void fields(auto& self, auto&& visit) { visit(self.fingerprint, self.role); }
    };
    struct OwnCertificate {
        std::string fingerprint;
        std::string subject;

        static void fields(auto& self, auto&& visit) { visit(self.fingerprint, self.subject); }
    };
    /// See core::CredentialUse.
    struct Use {
        std::string fingerprint;
        WallTime at{};
        std::int64_t connections = 0;
        std::string subject{};
        WallTime expires{};

        static void fields(auto& self, auto&& visit) {
            visit(self.fingerprint, self.at, self.connections, self.subject, self.expires);
        }
    };

    Zxid zxid_applied{};
    WallTime started{};  // it has forgotten earlier uses
    std::vector<FileToken> file_tokens{};
    std::vector<OwnCertificate> own_certificates{};
    std::vector<Use> uses{};  // one page, in the order of their fingerprints
    std::string next{};       // where the next page begins. Empty: there is none

    static void fields(auto& self, auto&& visit) {
        visit(self.zxid_applied, self.started, self.file_tokens, self.own_certificates, self.uses, self.next);
    }
};
using MemberReports = std::map<ServerId, MemberReport>;

struct Listed {
    znode::Credential credential;
    bool is_stored = false;               // false: a token of a file, or a certificate that a member has seen
    bool is_revoked = false;              // a certificate may also be by its subject
    std::optional<WallTime> last_used{};  // nullopt: no member remembers a use
    std::int64_t connections = 0;         // open at the client ports
    std::set<ServerId> configured_at{};   // the members that have this token or certificate in their files
};

struct Page {
    std::vector<Listed> listed;  // in the order of their fingerprints
    std::string next;            // empty: it is the last page
};
/// At most `limit` credentials from the fingerprint `from` on, where the pages of the reports begin too.
[[nodiscard]] Page page_of(const znode::CredentialTable& table, const MemberReports& reports, const std::string& from,
                           std::size_t limit);

/// The beginning of the fingerprint, by which people name a credential.
[[nodiscard]] std::string id_of(const znode::Credential& credential);
[[nodiscard]] nlohmann::ordered_json json_of(const Listed& listed, WallTime now);

}  // namespace zabd::ops::credentials
