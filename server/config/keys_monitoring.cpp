#include "server/config/keys_monitoring.hpp"

#include "base/base64.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/tls/endpoint.hpp"
#include "server/config/key_values.hpp"
#include "znode/acl_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <fstream>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::size_t kTokenBytesMin = 16;   // shorter tokens can be guessed
constexpr std::size_t kTokenBytesMax = 512;  // the token must fit into a request's header
constexpr std::size_t kSha1Base64Bytes = 28;
constexpr std::size_t kPasswordFileBytesMax = 4096;

constexpr std::string_view kCredentialKeys =
    "zabd.admin.operatorToken, zabd.admin.readerToken, zabd.admin.operators or zabd.admin.readers";

/// Characters that the header "Authorization: Bearer TOKEN" allows.
bool is_token_byte(char c) { return c > ' ' && c < 0x7f; }

KeyOutcome set_token(std::string& token, std::string_view value) {
    if (!token.empty()) return error("sets the token a second time. Set either the token or its file, not both");
    if (value.size() < kTokenBytesMin || value.size() > kTokenBytesMax) {
        return error(fmt::format("is not a token of {} to {} characters", kTokenBytesMin, kTokenBytesMax));
    }
    if (!std::ranges::all_of(value, is_token_byte)) {
        return error("is not a valid token: it contains spaces or characters other than printable ASCII");
    }
    token = value;
    return accepted();
}

bool readable_by_others(const std::filesystem::path& file) {
    std::error_code ignored;
    const auto mode = std::filesystem::status(file, ignored).permissions();
    return (mode & (std::filesystem::perms::group_read | std::filesystem::perms::others_read)) !=
           std::filesystem::perms::none;
}

/// Reads the token from the file's only line. Messages never contain it.
KeyOutcome set_token_file(std::string& token, std::string_view value) {
    const std::filesystem::path file{value};
    std::ifstream stream{file};
    std::string text(kPasswordFileBytesMax, '\0');
    stream.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (!stream.is_open() || stream.bad()) return error("cannot be read");
    text.resize(static_cast<std::size_t>(stream.gcount()));
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    auto outcome = set_token(token, text);
    if (outcome.kind == KeyOutcome::Kind::kAccepted && readable_by_others(file)) {
        return warning("can be read by other users. Restrict it with chmod 600");
    }
    return outcome;
}

KeyOutcome set_users(std::vector<std::string>& users, std::string_view value) {
    users = comma_list(value);
    for (const auto& user : users) {
        const auto colon = user.rfind(':');
        const auto hash = colon == std::string::npos ? "" : user.substr(colon + 1);
        if (colon == 0 || hash.size() != kSha1Base64Bytes || !from_base64(hash)) {
            return error("is not a comma-separated list of user:base64(SHA-1(user:password))");
        }
    }
    return accepted();
}

KeyOutcome set_file(std::filesystem::path& file, std::string_view value) {
    if (value.empty()) return error("is empty. Write a file name or remove the line");
    file = value;
    return accepted();
}

/// Sets the address or name to listen on. An empty value means all addresses.
KeyOutcome set_host(std::string& host, std::string_view value, const std::string& port_key) {
    auto parsed = parse_host(value);
    if (!parsed) return error("is not a host name or IP address. Set the port in " + port_key);
    host = std::move(*parsed);
    return accepted();
}

bool is_host_byte(unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == ':' || c == '[' || c == ']';
}

constexpr Range kPort{.max = 65535};

/// `own`, with the stores that it lacks from `other`. Revocation goes with the trust store.
tls::Options with_stores_of(const tls::Options& other, tls::Options own) {
    if (own.key_store.location.empty()) own.key_store = other.key_store;
    if (own.trust_store.location.empty()) {
        own.trust_store = other.trust_store;
        own.crl |= other.crl;
        own.ocsp |= other.ocsp;
    }
    return own;
}

/// ZooKeeper serves HTTPS with the members' stores. Returns what is wrong, or nothing.
std::string complete_admin_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    auto& admin = config.admin;
    if (admin.tls_certificate.empty() != admin.tls_key.empty())
        return "zabd.admin.tlsCertificate and zabd.admin.tlsKey must be set together";
    const bool unified = flag_of(draft.value("admin.portUnification")).on;
    admin.needs_certificate = flag_of(draft.value("admin.needClientAuth")).on;
    const bool forced = draft.admin_tls_wanted || admin.needs_certificate;
    if (!forced && !unified && admin.tls_key.empty()) return {};
    auto tls = with_stores_of(config.client_tls, config.quorum_tls);
    if (!admin.tls_key.empty()) tls.key_store = {.location = admin.tls_certificate, .key = admin.tls_key};
    if (tls.key_store.location.empty()) {
        const std::string why =
            "=true needs a certificate: set ssl.quorum.keyStore.location, ssl.keyStore.location or "
            "zabd.admin.tlsCertificate";
        if (forced) return (admin.needs_certificate ? "admin.needClientAuth" : "admin.forceHttps") + why;
        return config.warnings.push_back(name + ": admin.portUnification" + why), std::string();
    }
    if (admin.needs_certificate && tls.trust_store.location.empty())
        return "admin.needClientAuth=true needs ssl.quorum.trustStore.location or ssl.trustStore.location";
    if (!admin.needs_certificate) tls.trust_store = {};
    tls.client_certificate = admin.needs_certificate ? tls::ClientCertificate::kNeed : tls::ClientCertificate::kNone;
    admin.plain_too = !forced && admin.tls_key.empty();
    if (const auto usable = admin.plain_too ? tls::check(tls) : Result<void>{}; !usable)
        return config.warnings.push_back(name + ": admin.portUnification has no effect: " + usable.error().where),
               std::string();
    admin.tls = std::move(tls);
    if (!config.super_certificate.empty()) admin.operator_certificates.push_back(config.super_certificate);
    return {};
}

}  // namespace

bool AdminConfig::reads_need_credentials() const {
    return !reader_token.empty() || !readers.empty() || needs_certificate || !is_loopback(address);
}

// --- the admin endpoint ----------------------------------------------------------------------------------------------

KeyOutcome set_admin_enabled(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.config.admin.enabled = yes; });
}

KeyOutcome set_admin_address(ConfigDraft& draft, std::string_view value) {
    return set_host(draft.config.admin.address, value, "admin.serverPort");
}

KeyOutcome set_admin_port(ConfigDraft& draft, std::string_view value) {
    draft.config.admin.port_given = true;
    return with_number(value, kPort, [&](std::int64_t p) { draft.config.admin.port = static_cast<std::uint16_t>(p); });
}

KeyOutcome set_admin_command_url(ConfigDraft& draft, std::string_view value) {
    const bool valid = value.size() > 1 && value.starts_with('/') && !value.ends_with('/') &&
                       std::ranges::all_of(value, [](char c) { return c == '/' || (c != '%' && is_host_byte(c)); });
    if (!valid) return error("is not a path such as /commands");
    for (const std::string_view used : {"/api", "/ui", "/metrics", "/livez", "/readyz"}) {
        if (value == used || (value.starts_with(used) && value[used.size()] == '/')) {
            return error("is a path that zabd uses itself. Choose another one");
        }
    }
    draft.config.admin.command_url = value;
    return accepted();
}

KeyOutcome set_operator_token(ConfigDraft& draft, std::string_view value) {
    return with_secret_value(set_token(draft.config.admin.operator_token, value));
}

KeyOutcome set_operator_token_file(ConfigDraft& draft, std::string_view value) {
    return set_token_file(draft.config.admin.operator_token, value);
}

KeyOutcome set_reader_token(ConfigDraft& draft, std::string_view value) {
    return with_secret_value(set_token(draft.config.admin.reader_token, value));
}

KeyOutcome set_reader_token_file(ConfigDraft& draft, std::string_view value) {
    return set_token_file(draft.config.admin.reader_token, value);
}

KeyOutcome set_operators(ConfigDraft& draft, std::string_view value) {
    return with_secret_value(set_users(draft.config.admin.operators, value));
}

KeyOutcome set_readers(ConfigDraft& draft, std::string_view value) {
    return with_secret_value(set_users(draft.config.admin.readers, value));
}

KeyOutcome set_admin_hosts(ConfigDraft& draft, std::string_view value) {
    auto hosts = comma_list(value);
    for (auto& host : hosts) {
        if (!std::ranges::all_of(host, is_host_byte)) return error("is not a comma-separated list of host names");
        host = lowered(host);
    }
    draft.config.admin.hosts = std::move(hosts);
    return accepted();
}

KeyOutcome set_trusted_proxies(ConfigDraft& draft, std::string_view value) {
    auto proxies = comma_list(value);
    for (const auto& proxy : proxies) {
        if (!znode::normalized_acl(wire::AclList{{wire::kRead, {"ip", proxy}}}, {}))
            return error("is not a comma-separated list of IP addresses or networks, such as 10.0.0.0/24");
    }
    draft.config.admin.trusted_proxies = std::move(proxies);
    return accepted();
}

KeyOutcome set_admin_certificate(ConfigDraft& draft, std::string_view value) {
    return set_file(draft.config.admin.tls_certificate, value);
}

KeyOutcome set_admin_key(ConfigDraft& draft, std::string_view value) {
    return set_file(draft.config.admin.tls_key, value);
}

KeyOutcome set_admin_force_tls(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.admin_tls_wanted = yes; });
}

KeyOutcome add_operator_certificate(ConfigDraft& draft, std::string_view value) {
    if (!value.contains('=')) return error("is not the subject of a certificate, such as CN=ann,O=Example");
    draft.config.admin.operator_certificates.emplace_back(value);
    return accepted();
}

Result<void> complete_admin(const std::string& name, ConfigDraft& draft) {
    auto& admin = draft.config.admin;
    if (!admin.enabled) return {};
    const auto refuse = [&](std::string text) { return failure(ErrorKind::kBadConfig, name + ": " + std::move(text)); };
    auto why = complete_admin_tls(name, draft);
    if (draft.reinterpreted.contains("admin.forceHttps") || draft.reinterpreted.contains("admin.needClientAuth")) {
        if (const auto usable = admin.tls ? tls::check(*admin.tls) : Result<void>{}; !usable)
            why = usable.error().where;
        if (!why.empty()) {
            admin.enabled = false;
            admin.tls.reset();
            draft.config.warnings.push_back(name + ": the HTTP endpoint stays closed: " + why);
            return {};
        }
    }
    if (!why.empty()) return refuse(std::move(why));
    if (!admin.operator_token.empty() && admin.operator_token == admin.reader_token) {
        return refuse(
            "zabd.admin.operatorToken and zabd.admin.readerToken are equal, which would make readers operators. Use "
            "two different tokens");
    }
    const auto& super = draft.config.super_digest;
    if (!super.empty() && std::ranges::find(admin.operators, super) == admin.operators.end()) {
        admin.operators.push_back(super);
    }
    if (is_loopback(admin.address)) return {};
    const auto shown = printable(admin.address);
    if (!admin.has_credentials()) {
        draft.config.warnings.push_back(
            fmt::format("{}: admin.serverAddress={} accepts connections from other machines and has no credentials, so "
                        "it answers only health checks. Set {}, or listen only on 127.0.0.1",
                        name, shown, kCredentialKeys));
        return {};
    }
    if (admin.reader_token.empty() && admin.readers.empty() && !admin.needs_certificate) {
        draft.config.warnings.push_back(fmt::format(
            "{}: admin.serverAddress={} accepts connections from other machines, so reading needs credentials too. Set "
            "zabd.admin.readerToken for programs that read /metrics and /commands",
            name, shown));
    }
    if (!admin.tls || admin.plain_too) {
        draft.config.warnings.push_back(fmt::format(
            "{}: admin.serverAddress={} accepts connections from other machines without TLS, so "
            "credentials cross the network unencrypted. Set zabd.admin.tlsCertificate and zabd.admin.tlsKey",
            name, shown));
    }
    return {};
}

// --- metrics ---------------------------------------------------------------------------------------------------------

KeyOutcome set_metrics_provider(ConfigDraft& draft, std::string_view value) {
    static constexpr std::string_view kPackage = "org.apache.zookeeper.metrics.";
    const auto name = value.starts_with(kPackage) ? value.substr(kPackage.size()) : std::string_view{};
    draft.config.metrics.enabled = name == "prometheus.PrometheusMetricsProvider";
    if (draft.config.metrics.enabled || name == "impl.DefaultMetricsProvider") return accepted();
    if (name == "impl.NullMetricsProvider") return warning("has no effect: zabd always counts metrics");
    return warning("has no effect: zabd cannot load Java classes");
}

KeyOutcome set_metrics_address(ConfigDraft& draft, std::string_view value) {
    return set_host(draft.config.metrics.address, value, "metricsProvider.httpPort");
}

KeyOutcome set_metrics_port(ConfigDraft& draft, std::string_view value) {
    return with_number(value, kPort,
                       [&](std::int64_t p) { draft.config.metrics.port = static_cast<std::uint16_t>(p); });
}

KeyOutcome set_metrics_https_port(ConfigDraft& draft, std::string_view value) {
    return with_number(value, kPort,
                       [&](std::int64_t p) { draft.config.metrics.https_port = static_cast<std::uint16_t>(p); });
}

void complete_metrics(const std::string& name, ConfigDraft& draft) {
    auto& metrics = draft.config.metrics;
    if (!metrics.enabled) return;
    if (!metrics.https_port) {
        if (metrics.tls.key_store.location.empty() || draft.given.contains("metricsProvider.httpPort")) return;
        metrics.plain = false;
        return draft.note_closed(
            "metricsProvider.httpPort", name,
            "the metrics have a key store, but no metricsProvider.httpsPort. Set one of the ports");
    }
    metrics.tls = with_stores_of(draft.config.client_tls, metrics.tls);
    const bool needed = flag_of(draft.value("metricsProvider.ssl.need.client.auth", "true")).on;
    metrics.tls.client_certificate = needed ? tls::ClientCertificate::kNeed : tls::ClientCertificate::kNone;
    metrics.plain = draft.given.contains("metricsProvider.httpPort");
    if (!metrics.tls.key_store.location.empty() && (!needed || !metrics.tls.trust_store.location.empty())) return;
    metrics.https_port.reset();
    draft.note_closed("metricsProvider.httpsPort", name,
                      "it needs a key store, and a trust store unless metricsProvider.ssl.need.client.auth=false");
}

// --- audit -----------------------------------------------------------------------------------------------------------

KeyOutcome set_audit(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.config.audit.enabled = yes; });
}

KeyOutcome set_audit_file(ConfigDraft& draft, std::string_view value) {
    return set_file(draft.config.audit.file, value);
}

KeyOutcome set_audit_file_size(ConfigDraft& draft, std::string_view value) {
    const Range range{.min = 1, .max = 1 << 20, .unit = " of MiB"};
    return with_number(value, range, [&](std::int64_t mebibytes) {
        draft.config.audit.file_bytes_max = static_cast<std::size_t>(mebibytes) << 20;
    });
}

KeyOutcome set_audit_files(ConfigDraft& draft, std::string_view value) {
    const Range range{.max = 10'000, .unit = " of files"};
    return with_number(value, range,
                       [&](std::int64_t files) { draft.config.audit.files_max = static_cast<std::size_t>(files); });
}

}  // namespace zabd::server
