// Authentication and authorisation of HTTP requests, before any handler runs.
//
// Effects   None, except a table of addresses with failed logins. The caller passes the time.
// Threads   Used on the admin thread only.
//
// - The Host header must name this server. In a DNS rebinding attack, the name of a foreign site suddenly resolves to
//   this machine, but the browser still sends that site's name. IP addresses cannot be rebound, so every address is
//   accepted while the server listens on all interfaces.
// - There are no cookies and no CORS headers, so a cross-site page has no credentials to use and cannot read responses.
//   Where no credentials are needed, three headers protect against blind writes: Origin, Sec-Fetch-Site, and
//   X-Zabd-Request, which only same-origin scripts can set. A proxy may rewrite Host, so that the admin UI's Origin
//   looks foreign. X-Zabd-Request then proves the origin, because no CORS preflight ever succeeds.
// - Tokens and certificates are judged by the ensemble's credentials, as at every port (znode/credential_table.hpp). A
//   member that may have missed revocations takes only passwords and the tokens of its own configuration.
// - Passwords are compared in constant time, and always with all configured ones. Unknown user and wrong
//   password give the same answer. After a failed login, further refusals to the same address are delayed; correct
//   credentials are never delayed. Wrong passwords also count for a core::LoginLimit.
#pragma once

#include "admin/router.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "core/clients/login_limit.hpp"
#include "net/http/http.hpp"
#include "wire/acl.hpp"
#include "znode/credential_table.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::admin {

/// IP addresses and CIDR ranges, such as "10.0.0.7" and "fd00::/8".
class Networks {
public:
    explicit Networks(const std::vector<std::string>& networks);
    [[nodiscard]] bool contains(const std::string& address) const;

private:
    wire::AclList entries_;
};

/// Finds the address of a caller behind reverse proxies.
///
/// Each proxy appends its peer to X-Forwarded-For, and the caller can invent all earlier entries. So the list is read
/// from its end, for as long as a trusted proxy has written it. Other headers, such as Forwarded, are ignored: a proxy
/// that sets only one header passes on the others as the caller wrote them.
class TrustedProxies {
public:
    explicit TrustedProxies(const std::vector<std::string>& networks) : networks_(networks) {}

    /// The address in canonical form. nullopt: a trusted proxy's entry is not an IP address.
    [[nodiscard]] std::optional<std::string> caller_address(std::string peer, std::string_view forwarded_for) const;

private:
    Networks networks_;
};

/// The response to a refused request, to be sent after `delay`.
struct Refused {
    http::Response response;
    std::chrono::milliseconds delay{0};
    bool needs_sync = false;  // the token may be new: ask again afterwards, instead of responding
};

/// Why a credential does not count, or not any longer.
struct Ending {
    std::string_view code;
    std::string_view why;

    /// With status 401.
    [[nodiscard]] http::Response reply(std::string_view more = {}) const;
};
/// Null for a valid token.
[[nodiscard]] const Ending* ending_of(znode::TokenCheck::Verdict verdict);

/// What this member knows at one moment.
struct KnownCredentials {
    znode::CredentialTable table;
    const znode::FileTokens& files;
    bool are_current = false;
    WallTime now{};

    [[nodiscard]] znode::TokenCheck check_token(std::string_view fingerprint) const {
        return table.check_token(fingerprint, files, now);
    }
    /// Null for a valid certificate.
    [[nodiscard]] const Ending* ending_of(const znode::PresentedCertificate& certificate) const;
};

using ClientCertificate = std::shared_ptr<const znode::PresentedCertificate>;

/// All that decides about a request, besides itself and the configuration.
struct Circumstances {
    KnownCredentials known;
    Instant now{};
    ClientCertificate certificate{};  // of the request's connection
    bool accepts_file = false;        // the body need not be JSON
    bool of_team = false;             // a tenant names the certificate, which makes it an application
    bool is_synced = false;           // `known` has all tokens that were issued before the request
};

class Access {
public:
    static constexpr std::size_t kAddressesMax = 1024;  // tracked for failed logins; the oldest is evicted
    static constexpr std::chrono::milliseconds kDelayMax{2000};
    static constexpr std::chrono::milliseconds kForgetAfter{60'000};

    /// At the teams' port every caller is an application, with the identities that it would have as a ZooKeeper client.
    enum class Port : std::uint8_t { kEndpoint, kTeams };

    explicit Access(const config::Config& config, Port port = Port::kEndpoint);
    /// Call after a reconfiguration, which may have closed the last port for anonymous clients.
    void update_config(const config::Config& config);

    [[nodiscard]] const TrustedProxies& proxies() const { return proxies_; }
    /// Refuses cross-site requests and those with a foreign Host header; returns nullopt if the request is accepted.
    /// With `is_public`, any Origin is accepted, as for the scripts of the admin UI.
    [[nodiscard]] std::optional<Refused> check_site(const http::Request& request, bool is_public = false) const;
    /// Whether the caller has only a certificate that the configuration gives no role. The tenants then decide.
    [[nodiscard]] bool depends_on_tenants(const http::Request& request) const;

    /// Call after check_site(). Returns the authenticated caller if it has the role `needs`. AccessRole::kNobody:
    /// everybody is accepted, as an anonymous caller without a role, unless its certificate has ended.
    [[nodiscard]] std::variant<Caller, Refused> caller_of(const http::Request& request, RolesNeeded needs,
                                                          const Circumstances& given);

private:
    struct Failures {
        unsigned count = 0;
        Instant last;
    };
    [[nodiscard]] bool is_own_host(std::string_view host) const;
    [[nodiscard]] AccessRole anonymous_role(const std::string& address) const;
    [[nodiscard]] std::variant<Caller, Refused> authorize(const http::Request& request, RolesNeeded needs,
                                                          const Circumstances& given);
    [[nodiscard]] std::variant<Caller, Refused> identify(const http::Request& request, const Circumstances& given);
    [[nodiscard]] Caller certificate_holder(const http::Request& request, bool of_team) const;
    [[nodiscard]] std::variant<Caller, Refused> token_holder(const http::Request& request, std::string_view token,
                                                             const Circumstances& given);
    [[nodiscard]] std::variant<Caller, Refused> password_holder(const http::Request& request, const std::string& login,
                                                                const Circumstances& given);
    [[nodiscard]] Caller user_of(const std::string& digest, AccessRole role) const;
    [[nodiscard]] Refused wrong_credentials(const http::Request& request, Instant now);
    std::chrono::milliseconds delay_after_failure(const std::string& address, Instant now);

    config::AdminConfig config_;
    Port port_;
    Networks monitors_;
    Networks anonymous_readers_;
    std::string token_hint_;  // ends each 401
    TrustedProxies proxies_;
    std::string super_digest_;
    std::string super_certificate_;
    std::string digest_algorithm_;  // for ACLs and the super user; the user lists always use SHA-1
    bool digest_identities_;
    bool metrics_are_open_;
    bool any_certificate_reads_;
    bool clients_must_authenticate_ = true;
    core::LoginLimit login_limit_;
    std::map<std::string, Failures> failures_;
};

}  // namespace zabd::admin
