#include "server/config/restrictions.hpp"

#include "base/properties.hpp"
#include "base/text.hpp"
#include "znode/limit_rules.hpp"

#include <algorithm>

namespace zabd::server {
namespace {

/// They restrict if they are true. Keys for which a bad value stops the start need no entry.
constexpr std::string_view kRestrictingFlags[] = {"sessionRequireClientSASLAuth",
                                                  "enforce.auth.enabled",
                                                  "enforceQuota",
                                                  "admin.forceHttps",
                                                  "admin.needClientAuth",
                                                  "ssl.hostnameVerification",
                                                  "ssl.clientHostnameVerification",
                                                  "ssl.crl",
                                                  "ssl.ocsp",
                                                  "ssl.need.client.auth",
                                                  "client.certReload",
                                                  "sslQuorumReloadCertFiles"};

/// A comment such as "# never cons, dump" would add to them.
constexpr std::string_view kAllowLists[] = {"4lw.commands.whitelist", "ssl.ciphersuites"};

/// The TLS keys of all ports count as those of the client port.
std::string as_for_clients(std::string_view key) {
    for (const std::string_view prefix : {"ssl.quorum.", "metricsProvider.ssl."})
        if (key.starts_with(prefix)) return "ssl." + std::string(key.substr(prefix.size()));
    return std::string(key);
}

bool begins_with_yes(std::string_view value) {
    const auto text = lowered(trimmed(value, "\"'"));
    const auto word = text.substr(0, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789"));
    return word == "true" || word == "yes" || word == "on" || word == "1";
}

}  // namespace

std::optional<std::string> intended_restriction(std::string_view key, std::string_view value) {
    const auto name = as_for_clients(key);
    if (std::ranges::count(kRestrictingFlags, name) != 0 && begins_with_yes(value) &&
        !equal_but_for_case(value, "true"))
        return "true";
    const auto bare = without_trailing_comment(value);
    if (bare == value) return std::nullopt;
    const bool is_rule = key.starts_with("zabd.limit.") && znode::parse_limit_rule(bare).has_value();
    if (is_rule || std::ranges::count(kAllowLists, name) != 0) return std::string(bare);
    return std::nullopt;
}

}  // namespace zabd::server
