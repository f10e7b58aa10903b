#include "config/checks/monitoring_checks.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "config/key_values.hpp"
#include "net/tls/endpoint.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::config {
namespace {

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
    admin.needs_certificate = draft.admin_needs_certificate;
    const bool forced = draft.admin_tls_wanted || admin.needs_certificate;
    if (!forced && !draft.admin_port_unified && admin.tls_key.empty()) return {};
    auto tls = with_stores_of(config.client_tls, config.quorum_tls);
    if (!admin.tls_key.empty()) tls.key_store = {.location = admin.tls_certificate, .key = admin.tls_key};
    if (tls.key_store.location.empty()) {
        const std::string why =
            "=true needs a certificate: set ssl.quorum.keyStore.location, ssl.keyStore.location or "
            "zabd.admin.tlsCertificate";
        if (forced) return (admin.needs_certificate ? "admin.needClientAuth" : "admin.forceHttps") + why;
        config.warnings.push_back(name + ": admin.portUnification" + why);
        return {};
    }
    if (admin.needs_certificate && tls.trust_store.location.empty())
        return "admin.needClientAuth=true needs ssl.quorum.trustStore.location or ssl.trustStore.location";
    if (!admin.needs_certificate) tls.trust_store = {};
    tls.client_certificate = admin.needs_certificate ? tls::ClientCertificate::kNeed : tls::ClientCertificate::kNone;
    admin.plain_too = !forced && admin.tls_key.empty();
    if (const auto usable = admin.plain_too ? tls::check(tls) : Result<void>{}; !usable) {
        config.warnings.push_back(name + ": admin.portUnification has no effect: " + usable.error().where);
        return {};
    }
    admin.tls = std::move(tls);
    if (!config.core.authentication.super_certificate.empty())
        admin.operators.certificates.push_back(config.core.authentication.super_certificate);
    return {};
}

}  // namespace

bool AdminConfig::metrics_need_credentials() const {
    return readers.has_secrets() || needs_certificate || !is_loopback(address);
}

std::string AdminConfig::token_conflict() const {
    const auto conflict = [](const char* higher, const char* lower) {
        return fmt::format(
            "zabd.admin.{0}Token and zabd.admin.{1}Token are equal, which would make {1}s {0}s. Use two different "
            "tokens",
            higher, lower);
    };
    for (const auto& token : readers.tokens)
        if (operators.has_token(token)) return conflict("operator", "reader");
    for (const auto& token : applications.tokens) {
        if (operators.has_token(token)) return conflict("operator", "application");
        if (readers.has_token(token)) return conflict("application", "reader");
    }
    return {};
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
    if (why.empty()) why = admin.token_conflict();
    if (!why.empty()) return refuse(std::move(why));
    const auto& stores = draft.config.client_tls;
    if (admin.team_port && (stores.key_store.location.empty() || stores.trust_store.location.empty()))
        return refuse("zabd.admin.teamPort needs ssl.keyStore.location and ssl.trustStore.location");
    for (const auto& [key, role] : {std::pair("application", &admin.applications), {"reader", &admin.readers}})
        if (!role->certificates.empty() && !admin.needs_certificate)
            draft.config.warnings.push_back(
                fmt::format("{}: zabd.admin.{}Certificate has no effect without admin.needClientAuth=true", name, key));
    const auto& super = draft.config.core.authentication.super_digest;
    if (!super.empty() && std::ranges::count(admin.operators.users, super) == 0) admin.operators.users.push_back(super);
    const bool lists_addresses = !admin.monitors.empty() || !admin.anonymous_readers.empty();
    if (is_loopback(admin.address) || (!admin.has_credentials() && lists_addresses)) return {};
    const auto shown = printable(admin.address);
    if (!admin.has_credentials()) {
        draft.config.warnings.push_back(
            fmt::format("{}: admin.serverAddress={} accepts connections from other machines, so without the operator's "
                        "token it answers only health checks. Set zabd.admin.readerToken or zabd.admin.monitors, or "
                        "listen only on 127.0.0.1",
                        name, shown));
        return {};
    }
    if (!admin.readers.has_secrets() && !lists_addresses && !admin.needs_certificate) {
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
    metrics.plain = metrics.plain && draft.given.contains("metricsProvider.httpPort");
    if (!metrics.tls.key_store.location.empty() && (!needed || !metrics.tls.trust_store.location.empty())) return;
    metrics.https_port.reset();
    draft.note_closed("metricsProvider.httpsPort", name,
                      "it needs a key store, and a trust store unless metricsProvider.ssl.need.client.auth=false");
}

}  // namespace zabd::config
