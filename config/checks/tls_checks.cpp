#include "config/checks/tls_checks.hpp"

#include "base/properties.hpp"
#include "base/system/file_call.hpp"
#include "base/system/text_file.hpp"
#include "config/key_values.hpp"
#include "net/sasl/jaas.hpp"
#include "net/tls/endpoint.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <utility>

namespace zabd::config {
namespace {

using tls::ClientCertificate;

constexpr std::string_view kStoreTypes[] = {"", "PEM", "PKCS12", "JKS"};

/// It may be a misspelt key of a password.
KeyOutcome unknown_tls_key() {
    auto outcome = with_secret_value(warning("has no effect: it is for Java's side of TLS, or zabd does not know it"));
    outcome.unknown_key = true;
    return outcome;
}

KeyOutcome set_password_file(tls::Store& store, std::string_view file) {
    if (file.empty()) return accepted();
    const std::filesystem::path path = file;
    if (const FileCall call(path); !std::ifstream(path)) return warning("cannot be read");
    store.password_file = file;
    return accepted();
}

KeyOutcome set_store(tls::Store& store, std::string_view part, std::string_view value) {
    if (part == "location") {
        store.location = value;
        return accepted();
    }
    if (part == "password") return as_text(store.password).secret().parse({value});
    if (part == "passwordPath") return set_password_file(store, value);
    if (part != "type") return unknown_tls_key();
    const bool known = std::ranges::any_of(kStoreTypes, [&](auto type) { return equal_but_for_case(type, value); });
    return known ? accepted() : warning("is not supported: use a store of the type PEM, PKCS12 or JKS");
}

KeyOutcome set_client_certificate(ClientCertificate& wanted, std::string_view value) {
    using enum ClientCertificate;
    constexpr std::pair<std::string_view, ClientCertificate> kValues[] = {
        {"", kNeed}, {"need", kNeed}, {"want", kWant}, {"none", kNone}};
    const auto* found = std::ranges::find_if(kValues, [&](auto& one) { return equal_but_for_case(one.first, value); });
    if (found == std::end(kValues)) return error("is none of need, want and none");
    wanted = found->second;
    return accepted();
}

KeyOutcome set_tls(tls::Options& options, std::string_view key, std::string_view value) {
    constexpr std::string_view kKeyStore = "keyStore.";
    constexpr std::string_view kTrustStore = "trustStore.";
    if (key.starts_with(kKeyStore)) return set_store(options.key_store, key.substr(kKeyStore.size()), value);
    if (key.starts_with(kTrustStore)) return set_store(options.trust_store, key.substr(kTrustStore.size()), value);
    if (key == "clientAuth") return set_client_certificate(options.client_certificate, value);
    if (key == "enabledProtocols") return as_list(options.protocols).parse({value});
    if (key == "protocol") {
        if (options.protocols.empty()) options.protocols = comma_list(value);
        return accepted();
    }
    if (key == "ciphersuites") return as_list(options.cipher_suites).parse({value});
    if (key == "crl") return as_flag(options.crl).parse({value});
    if (key == "ocsp") return as_flag(options.ocsp).parse({value});
    if (key == "hostnameVerification") return as_flag(options.checks_server_host).parse({value});
    if (key == "clientHostnameVerification") return as_flag(options.checks_client_host).parse({value});
    if (key == "authProvider")
        return value == "x509" ? accepted() : warning("cannot be used: zabd cannot load Java classes");
    return unknown_tls_key();
}

}  // namespace

KeyValue as_tls(tls::Options& field) {
    return {[&field](KeyInput input) { return set_tls(field, input.suffix, input.value); }};
}

KeyValue as_metrics_tls(tls::Options& field) {
    const auto parse = [&field](KeyInput input) {
        if (input.suffix == "need.client.auth" || input.suffix == "want.client.auth")
            return flag_of(input.value).outcome;
        return set_tls(field, input.suffix, input.value);
    };
    return {parse};
}

namespace {

/// The first key in a file of Java's security properties that switches off protocols, ciphers or keys. Empty: none.
std::string java_restriction_in(const std::string& file) {
    const auto text = read_text(file, LoneCr::kKept).value_or("");
    for (const auto& property : parse_properties(text, file).value_or(std::vector<Property>()))
        if (property.key.starts_with("jdk.") && property.key.contains(".disabled") && !property.value.empty())
            return property.key;
    return {};
}

/// Refuses what would restrict access in ZooKeeper in a way that zabd cannot follow. `prefix`: "ssl." or "ssl.quorum.".
Result<void> check_understood(const std::string& name, const std::string& prefix, const ConfigDraft& draft) {
    const auto refuse = [&](const std::string& key, const std::string& why) {
        return failure(ErrorKind::kBadConfig, fmt::format("{}: {} {}", draft.place(key, name), key, why));
    };
    if (const auto key = prefix + "context.supplier.class"; draft.given.contains(key))
        return refuse(key, "names a Java class that decides whom to trust. Remove it to trust the trust store");
    const std::string security = "java.security.properties";
    if (const auto key = java_restriction_in(sasl::file_named_by(draft.java_security_file)); !key.empty()) {
        return refuse(security,
                      fmt::format("restricts TLS by {0}, which zabd cannot follow. Set {1}enabledProtocols and "
                                  "{1}ciphersuites instead, and remove the flag",
                                  printable(key), prefix));
    }
    const std::string revocation = "com.sun.net.ssl.checkRevocation";
    if (draft.java_checks_revocation && !draft.given.contains(prefix + "crl"))
        return refuse(revocation, "acts only in some versions of ZooKeeper. Set " + prefix + "crl to true or false");
    return {};
}

void warn_of_untrusted(const tls::Options& options, const std::string& place, std::vector<std::string>& warnings) {
    for (const auto& subject : tls::untrusted_authorities(options)) {
        warnings.push_back(
            fmt::format("{}: {} has the CA {}, but not as a trusted entry, so its certificates are refused. keytool "
                        "-importcert makes it one",
                        place, printable(options.trust_store.location.string()), printable(subject)));
    }
}

Result<void> complete_client_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    const auto* key = config.secure_port ? "secureClientPort" : "client.portUnification";
    const auto refuse = [&](std::string_view why) {
        return failure(ErrorKind::kBadConfig, fmt::format("{}: {} {}", draft.place(key, name), key, why));
    };
    if (draft.value("ssl.authProvider", "x509") != "x509") return refuse("needs ssl.authProvider=x509");
    if (config.client_tls.key_store.location.empty())
        return refuse("needs ssl.keyStore.location: the server's key and certificate");
    if (config.client_tls.client_certificate != ClientCertificate::kNone &&
        config.client_tls.trust_store.location.empty()) {
        return refuse(
            "needs ssl.trustStore.location, to verify the clients' certificates. Set ssl.clientAuth=none to serve "
            "clients without certificates");
    }
    warn_of_untrusted(config.client_tls, draft.place("ssl.trustStore.location", name), config.warnings);
    return check_understood(name, "ssl.", draft);
}

/// Where only a reconfig asks for a secure port, now or later, incomplete keys must not stop the start.
Result<void> prepare_client_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    if (!config.serves_tls()) {
        if (config.ensemble && config.core.zab.reconfig_enabled)
            config.client_tls_ready = complete_client_tls(name, draft) && tls::check(config.client_tls);
        return {};
    }
    auto complete = complete_client_tls(name, draft);
    const bool imposed =
        config.ensemble && config.ensemble->own().secure_client && config.is_from_reconfig(draft.ensemble.version);
    if (complete || !imposed || config.net.tls_on_plain_port) return complete;
    config.warnings.push_back(complete.error().where);
    config.client_tls_ready = false;
    return {};
}

Result<void> complete_quorum_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    const auto& tls = config.quorum_tls;
    if (!tls.key_store.location.empty() && !tls.trust_store.location.empty()) {
        warn_of_untrusted(tls, draft.place("ssl.quorum.trustStore.location", name), config.warnings);
        return check_understood(name, "ssl.quorum.", draft);
    }
    const auto* key = config.ssl_quorum ? "sslQuorum" : "portUnification";
    return failure(
        ErrorKind::kBadConfig,
        fmt::format(
            "{}: {} needs {}: servers authenticate each other with mutual TLS", draft.place(key, name), key,
            tls.key_store.location.empty() ? "ssl.quorum.keyStore.location" : "ssl.quorum.trustStore.location"));
}

/// A standalone server can do without its election port.
Result<void> prepare_quorum_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    if (!config.has_quorum_tls()) return {};
    auto complete = complete_quorum_tls(name, draft);
    if (config.ensemble) return complete;
    if (complete) complete = tls::check(config.quorum_tls);
    if (complete) return {};
    config.warnings.push_back(complete.error().where + ". So the election port stays closed");
    config.standalone_line.reset();
    return {};
}

}  // namespace

void close_unusable_secure_port(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    if (!config.secure_port || !config.client_tls.key_store.location.empty()) return;
    config.secure_port.reset();
    draft.note_closed("secureClientPort", name, "it needs ssl.keyStore.location, the server's key and certificate");
    draft.given.erase("secureClientPort");
}

Result<void> complete_tls(const std::string& name, ConfigDraft& draft) {
    auto& config = draft.config;
    // ZooKeeper's defaults: only members that dial us must match their hosts, and hostnameVerification rules both ways.
    if (!draft.given.contains("ssl.quorum.clientHostnameVerification")) config.quorum_tls.checks_client_host = true;
    for (auto* tls : {&config.client_tls, &config.quorum_tls})
        if (!tls->checks_server_host) tls->checks_client_host = false;
    ZABD_TRY(prepare_client_tls(name, draft));
    return prepare_quorum_tls(name, draft);
}

}  // namespace zabd::config
