#include "net/tls/context.hpp"

#include "net/tls/certificate.hpp"
#include "net/tls/resumption.hpp"
#include "net/tls/revocation.hpp"
#include "net/tls/stored_lists.hpp"
#include "net/tls/stores.hpp"
#include "net/tls/subject.hpp"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::tls {
namespace {

/// Several records with one system call. Each read allocates it, and jemalloc's thread caches hold nothing larger.
constexpr std::size_t kReadBufferBytes = 32 << 10;

std::unexpected<Error> refused(const std::string& why) { return failure(ErrorKind::kBadConfig, why); }

/// OpenSSL keeps the last identity of each key type, and presents one that the peer can verify. Returns false if it
/// rejects all of them, for example because a key is too short.
bool install_identities(SSL* connection, std::span<const Identity> identities, Use use) {
    bool any = false;
    for (const auto* identity : best_identities(identities, use)) {
        bool done =
            ::SSL_use_cert_and_key(connection, identity->certificate.get(), identity->key.get(), nullptr, 1) == 1;
        for (const auto& authority : identity->chain)
            done = done && SSL_add1_chain_cert(connection, authority.get()) == 1;
        any |= done;
    }
    return any;
}

/// Runs in each handshake, because certificates become valid and expire without any change to the files.
int choose_identity(SSL* connection, void* identities) {
    const auto use = ::SSL_is_server(connection) == 1 ? Use::kAsServer : Use::kAsClient;
    const bool shown = install_identities(connection, *static_cast<const std::vector<Identity>*>(identities), use);
    if (shown) ::ERR_clear_error();
    return shown ? 1 : 0;
}

/// OpenSSL takes the first CA whose name matches, and tries no other. So without key identifiers, select the issuer by
/// its signature. Certificates from the peer are exempt, or it could make us verify thousands of pairs.
int is_issuer(X509_STORE_CTX* check, X509* certificate, X509* issuer) {
    const int fit = ::X509_check_issued(issuer, certificate);
    if (fit != X509_V_OK && fit != X509_V_ERR_KEYUSAGE_NO_CERTSIGN) return 0;  // a later check refuses the latter
    if (::X509_get0_authority_key_id(certificate) != nullptr && ::X509_get0_subject_key_id(issuer) != nullptr) return 1;
    const auto* sent = ::X509_STORE_CTX_get0_untrusted(check);
    for (int i = 0; i < sk_X509_num(sent); ++i)
        if (sk_X509_value(sent, i) == issuer) return 1;
    return is_signed_by(certificate, issuer) ? 1 : 0;
}

void trust(SSL_CTX* context, const std::vector<Certificate>& authorities) {
    auto* store = ::SSL_CTX_get_cert_store(context);
    for (const auto& authority : authorities) {
        ::X509_STORE_add_cert(store, authority.get());
        ::SSL_CTX_add_client_CA(context, authority.get());  // names them to clients that have several certificates
    }
    // As in Java, a certificate in the trust store is trusted by itself, without its issuers.
    ::X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    ::X509_STORE_set_check_issued(store, is_issuer);
    // OpenSSL completes our own chain from the store, and verifies it, in each handshake. A root is of no use to the
    // peer, which would have to decode it.
    if (std::ranges::all_of(authorities, is_root, &Certificate::get))
        ::SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
}

Result<void> limit_protocols(SSL_CTX* context, const std::vector<std::string>& protocols) {
    ::SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    const auto is_obsolete = [](std::string_view protocol) {  // Java has switched them off too, whatever a list says
        return protocol == "TLSv1.1" || protocol == "TLSv1" || protocol == "SSLv3" || protocol == "SSLv2Hello";
    };
    const bool only_obsolete = std::ranges::all_of(protocols, is_obsolete);
    for (const auto& protocol : protocols) {
        const bool known = protocol == "TLSv1.2" || protocol == "TLSv1.3" || protocol == "TLS" || is_obsolete(protocol);
        if (!known || only_obsolete)
            return refused("enabledProtocols or protocol: " + protocol +
                           " is not supported: zabd has TLSv1.2 and TLSv1.3");
    }
    const auto excludes = [&](std::string_view protocol) {
        return !protocols.empty() && std::ranges::find(protocols, "TLS") == protocols.end() &&
               std::ranges::find(protocols, protocol) == protocols.end();
    };
    if (excludes("TLSv1.2")) ::SSL_CTX_set_options(context, SSL_OP_NO_TLSv1_2);
    if (excludes("TLSv1.3")) ::SSL_CTX_set_options(context, SSL_OP_NO_TLSv1_3);
    return {};
}

/// Filters the list and does not replace it, so that the restrictions of the machine's openssl.cnf stay.
void keep_forward_secret_ciphers(SSL_CTX* context) {
    std::string kept;
    const auto* ciphers = ::SSL_CTX_get_ciphers(context);
    for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i) {
        const auto* cipher = sk_SSL_CIPHER_value(ciphers, i);
        const int exchange = ::SSL_CIPHER_get_kx_nid(cipher);
        if (exchange == NID_kx_ecdhe || exchange == NID_kx_dhe) kept.append(::SSL_CIPHER_get_name(cipher)).append(":");
    }
    if (::SSL_CTX_set_cipher_list(context, kept.c_str()) != 1) ::SSL_CTX_set_options(context, SSL_OP_NO_TLSv1_2);
    ::ERR_clear_error();
}

/// TLS 1.3 has a list of its own, with the same names in Java and OpenSSL.
Result<void> limit_ciphers(SSL_CTX* context, const std::vector<std::string>& suites) {
    if (suites.empty()) {
        keep_forward_secret_ciphers(context);
        return {};
    }
    std::string for_13;
    std::string for_12;
    for (const auto& suite : suites) {
        const std::string_view name = ::OPENSSL_cipher_name(suite.c_str());  // "(NONE)": not in Java's spelling
        const bool is_13 = suite.starts_with("TLS_AES_") || suite.starts_with("TLS_CHACHA20_");
        auto& list = is_13 ? for_13 : for_12;
        if (!list.empty()) list += ':';
        list += is_13 || name == "(NONE)" ? std::string_view(suite) : name;
    }
    if (::SSL_CTX_set_ciphersuites(context, for_13.c_str()) != 1)
        return refused("unknown TLS 1.3 cipher suites: " + for_13);
    if (!for_12.empty() && ::SSL_CTX_set_cipher_list(context, for_12.c_str()) != 1)
        return refused("unknown cipher suites: " + for_12);
    if (for_12.empty()) ::SSL_CTX_set_options(context, SSL_OP_NO_TLSv1_2);
    if (for_13.empty()) ::SSL_CTX_set_options(context, SSL_OP_NO_TLSv1_3);
    ::ERR_clear_error();
    return {};
}

int verify_mode(ClientCertificate wanted) {
    switch (wanted) {
        case ClientCertificate::kNone: return SSL_VERIFY_NONE;
        case ClientCertificate::kWant: return SSL_VERIFY_PEER;
        case ClientCertificate::kNeed: return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    }
    return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

std::vector<Certificate> authorities_in(const Trusted& trusted, std::span<const Identity> identities) {
    std::vector<Certificate> all;
    const auto add = [&](const std::vector<Certificate>& more) {
        for (const auto& authority : more) all.push_back(shared(authority));
    };
    add(trusted.certificates);
    add(trusted.left_out);
    for (const auto& identity : identities) add(identity.chain);
    return all;
}

/// The relocatable archive has Debian's OpenSSL, whose directory other distributions lack.
void trust_system(SSL_CTX* context) {
    constexpr const char* kBundles[] = {"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Amazon Linux
                                        "/etc/ssl/ca-bundle.pem",                             // SUSE
                                        "/etc/ssl/certs/ca-certificates.crt"};
    ::SSL_CTX_set_default_verify_paths(context);
    const bool chosen = std::getenv(::X509_get_default_cert_file_env()) != nullptr ||
                        std::getenv(::X509_get_default_cert_dir_env()) != nullptr;
    if (chosen || ::access(::X509_get_default_cert_area(), F_OK) == 0) return;
    for (const char* bundle : kBundles)
        if (::SSL_CTX_load_verify_file(context, bundle) == 1) break;
    ::ERR_clear_error();
}

}  // namespace

std::string fingerprint_of_files(const Options& options) {
    return fingerprint_of(options.key_store) + fingerprint_of(options.trust_store);
}

Context::Context(Options options, IsRevoked is_revoked)
    : options_(std::move(options)),
      is_revoked_(std::move(is_revoked)),
      context_(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free) {}
Context::~Context() = default;

Result<std::shared_ptr<const Context>> Context::open(const Options& options, Resumption resumption,
                                                     IsRevoked is_revoked) {
    // Otherwise exit() frees OpenSSL's state while threads and static objects use it. Only OpenSSL's first user
    // decides.
    ::OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
    std::shared_ptr<Context> made(new Context(options, std::move(is_revoked)));
    auto* context = made->context_.get();
    ::SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                       SSL_OP_IGNORE_UNEXPECTED_EOF);  // length prefixes reveal truncation
    ::SSL_CTX_set_mode(context,
                       SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    ::SSL_CTX_set_read_ahead(context, 1);
    ::SSL_CTX_set_default_read_buffer_len(context, kReadBufferBytes);
    ZABD_TRY(limit_protocols(context, options.protocols));
    ZABD_TRY(limit_ciphers(context, options.cipher_suites));
    ZABD_TRY(made->load_stores());
    ::SSL_CTX_set_verify(context, verify_mode(options.client_certificate), nullptr);
    ::SSL_CTX_set_cert_verify_callback(context, verify_chain, made.get());
    made->set_resumption(std::move(resumption));
    return made;
}

/// With the strict check, a CRL of an unknown issuer cannot go unnoticed, and may be of a CA that only peers send.
Result<std::shared_ptr<const Context>> Context::open_for_server(const Options& options, Resumption resumption,
                                                                IsRevoked is_revoked) {
    auto context = ZABD_TRY(open(options, std::move(resumption), std::move(is_revoked)));
    const auto issuer = context->lists().unknown_issuer();
    if (!issuer || options.crl) return context;
    return refused(options.trust_store.location.string() + ": none of its CAs has signed the CRL of " + *issuer +
                   ". Add that CA, or remove the CRL");
}

/// Sessions are kept in tickets, which the client holds, and so cost a server no memory.
void Context::set_resumption(Resumption resumption) {
    SSL_CTX_set_app_data(get(), this);
    ::SSL_CTX_set_session_cache_mode(get(), SSL_SESS_CACHE_OFF);
    ::SSL_CTX_set_options(get(), SSL_OP_NO_TICKET);
    ::SSL_CTX_set_num_tickets(get(), 0);
    ticket_keys_ = std::move(resumption.keys);
    if (ticket_keys_) issue_tickets(get());
    if (resumption.as_client) ticket_cache_ = std::make_unique<TicketCache>(get());
}

/// OpenSSL's checks, then the revocations that are known here, then the strict check of all certificates below the
/// trusted one.
Result<void> Context::check_chain(X509_STORE_CTX* check) const {
    const auto refuse = [&](const X509* certificate, int error, const std::string& why) {
        if (certificate == nullptr) certificate = ::X509_STORE_CTX_get0_cert(check);
        ::X509_STORE_CTX_set_error(check, error);
        return refused("the certificate " + subject_of(certificate) + " is refused: " + why);
    };
    if (::X509_verify_cert(check) != 1) {
        const int error = ::X509_STORE_CTX_get_error(check);
        return refuse(::X509_STORE_CTX_get_current_cert(check), error, ::X509_verify_cert_error_string(error));
    }
    const auto chain = shared_certificates(::X509_STORE_CTX_get0_chain(check));
    if (const auto* listed = lists_->find_revoked(chain))
        return refuse(listed, X509_V_ERR_CERT_REVOKED, "it is revoked");
    if (is_revoked_ && is_revoked_(facts_of(chain.front().get())))
        return refuse(chain.front().get(), X509_V_ERR_CERT_REVOKED, "it is revoked in the ensemble's credentials");
    for (std::size_t i = 0; revocation_ && i + 1 < chain.size(); ++i) {
        const auto revoked = revocation_->is_revoked(chain[i].get(), chain[i + 1].get());
        ::ERR_clear_error();
        if (!revoked)
            return refuse(chain[i].get(), X509_V_ERR_CERT_REJECTED, "it may be revoked: " + revoked.error().where);
        if (*revoked) return refuse(chain[i].get(), X509_V_ERR_CERT_REVOKED, "it is revoked");
    }
    return {};
}

int Context::verify_chain(X509_STORE_CTX* check, void* context) {
    if (::SSL_get_verify_callback(connection_of(check)) != nullptr) return ::X509_verify_cert(check);
    const auto checked = static_cast<const Context*>(context)->check_chain(check);
    if (!checked) *static_cast<std::string*>(SSL_get_app_data(connection_of(check))) = checked.error().where;
    return checked ? 1 : 0;
}

/// With the parameters that OpenSSL uses in a handshake.
bool Context::accepts(SSL* connection, X509* certificate, STACK_OF(X509) * chain) const {
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(::X509_STORE_CTX_new());
    if (!check || ::X509_STORE_CTX_init(check.get(), ::SSL_CTX_get_cert_store(get()), certificate, chain) != 1)
        return false;
    auto* parameters = ::X509_STORE_CTX_get0_param(check.get());
    ::X509_VERIFY_PARAM_set_auth_level(parameters, ::SSL_get_security_level(connection));
    ::X509_STORE_CTX_set_default(check.get(), ::SSL_is_server(connection) == 1 ? "ssl_client" : "ssl_server");
    ::X509_VERIFY_PARAM_set1(parameters, ::SSL_get0_param(connection));
    const auto checked = check_chain(check.get());
    ::ERR_clear_error();  // the handshake continues
    return checked.has_value();
}

ChainExpiry Context::chain_expiry() const {
    if (identities_.empty()) return {};
    const auto expiry_for = [&](Use use) {
        return chain_expiries_[static_cast<std::size_t>(best_identities(identities_, use).back() - identities_.data())];
    };
    return std::ranges::min({expiry_for(Use::kAsServer), expiry_for(Use::kAsClient)}, {}, &ChainExpiry::time);
}

std::chrono::sys_seconds Context::expires() const { return chain_expiry().time; }

bool Context::lists_own(std::size_t index) const {
    const auto& identity = identities_.at(index);
    std::vector<Certificate> chain;
    chain.push_back(shared(identity.certificate));
    for (const auto& authority : identity.chain) chain.push_back(shared(authority));
    return lists_->find_revoked(chain) != nullptr;
}

Result<void> Context::load_stores() {
    if (!options_.key_store.location.empty()) {
        identities_ = ZABD_TRY(load_identities(options_.key_store));
        const Owned<SSL, SSL_free> trial(::SSL_new(get()));
        if (!install_identities(trial.get(), identities_, Use::kAsServer))
            return refused("the certificate cannot be used: " + openssl_error());
        ::SSL_CTX_set_cert_cb(get(), choose_identity, &identities_);
    }
    if (options_.trusts_system) trust_system(get());
    auto trusted =
        ZABD_TRY(options_.trust_store.location.empty() ? Result<Trusted>() : load_trusted(options_.trust_store));
    for (const auto& identity : identities_) {
        chain_expiries_.push_back(expiry_of_chain(identity, trusted.certificates));
        own_.push_back(facts_of(identity.certificate.get()));
    }
    lists_ = std::make_unique<StoredLists>(trusted.revocations, authorities_in(trusted, identities_));
    if (trusted.certificates.empty()) return {};
    trust(get(), trusted.certificates);
    for (const auto& authority : trusted.left_out) untrusted_.push_back(subject_of(authority.get()));
    if (options_.crl || options_.ocsp)
        revocation_ = std::make_unique<Revocation>(options_, std::move(trusted.revocations));
    return {};
}

}  // namespace zabd::tls
