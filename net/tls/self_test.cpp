#include "net/tls/self_test.hpp"

#include "net/tls/certificate.hpp"
#include "net/tls/context.hpp"
#include "net/tls/openssl.hpp"
#include "net/tls/subject.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <utility>

namespace zabd::tls {
namespace {

constexpr int kHandshakeTurnsMax = 100;  // a long chain takes several turns through the buffer between the sides

bool has_kind(const std::vector<Flaw>& flaws, Flaw::Kind kind) {
    return std::ranges::find(flaws, kind, &Flaw::kind) != flaws.end();
}

bool is_missing_issuer(int verify_error) {
    constexpr int kErrors[] = {X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT,
                               X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
                               X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
                               X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT,
                               X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
                               X509_V_ERR_CERT_SIGNATURE_FAILURE};  // the last: another CA of that name
    return std::ranges::count(kErrors, verify_error) != 0;
}

class SelfTest {
public:
    SelfTest(const Context& context, const Purpose& purpose)
        : context_(context), options_(context.options()), purpose_(purpose) {}

    std::vector<Flaw> run() && {
        connect_sides();
        if (handshake() && purpose_.between_members) check_hosts();
        check_trust_store();
        ::ERR_clear_error();
        return std::move(flaws_);
    }

private:
    using enum Flaw::Kind;

    void connect_sides() {
        BIO *of_client = nullptr, *of_server = nullptr;
        ::BIO_new_bio_pair(&of_client, 0, &of_server, 0);
        prepare(client_.get(), of_client, SSL_VERIFY_PEER);
        prepare(server_.get(), of_server,
                purpose_.between_members ? ::SSL_get_verify_mode(server_.get()) : SSL_VERIFY_NONE);
        ::SSL_set_connect_state(client_.get());
        ::SSL_set_accept_state(server_.get());
    }

    void prepare(SSL* side, BIO* bio, int verify_mode) {
        ::SSL_set_bio(side, bio, bio);
        SSL_set_app_data(side, this);
        ::SSL_set_verify(side, verify_mode, on_verified);
        // Without a trust store too, or OpenSSL skips the dates of a certificate whose issuer it lacks.
        ::X509_VERIFY_PARAM_set_flags(::SSL_get0_param(side), X509_V_FLAG_PARTIAL_CHAIN);
    }

    bool handshake() {
        const auto step_succeeds = [](SSL* side) {
            ::ERR_clear_error();
            const int error = ::SSL_get_error(side, ::SSL_do_handshake(side));
            return error == SSL_ERROR_NONE || error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
        };
        for (int turn = 0; turn < kHandshakeTurnsMax && step_succeeds(client_.get()) && step_succeeds(server_.get());
             ++turn)
            if (::SSL_is_init_finished(client_.get()) == 1 && ::SSL_is_init_finished(server_.get()) == 1) return true;
        add(kHandshake, options_.key_store,
            "no TLS handshake succeeds: " + openssl_error() +
                ". Choose ciphersuites and enabledProtocols that fit each other and the key");
        return false;
    }

    /// Continues the handshake after a verification error, so that one flaw does not hide another.
    static int on_verified(int passed, X509_STORE_CTX* check) {
        if (passed == 0) static_cast<SelfTest*>(SSL_get_app_data(connection_of(check)))->record_verify_error(check);
        return 1;
    }

    void record_verify_error(X509_STORE_CTX* check) {
        const int error = ::X509_STORE_CTX_get_error(check);
        const bool own = ::X509_STORE_CTX_get_error_depth(check) == 0;
        const auto* certificate = ::X509_STORE_CTX_get_current_cert(check);
        const auto* shown = ::X509_STORE_CTX_get0_cert(check);
        const auto which =
            own || certificate == nullptr ? std::string() : "depends on the CA " + subject_of(certificate) + ", which ";
        if (error == X509_V_ERR_CERT_HAS_EXPIRED) {
            add(own ? kDates : kAuthorityDates, shown, which + "has expired. Renew it");
        } else if (error == X509_V_ERR_CERT_NOT_YET_VALID) {
            add(own ? kDates : kAuthorityDates, shown, which + "is not valid yet. Check the clock, or wait");
        } else if (error == X509_V_ERR_INVALID_PURPOSE) {
            add(kKeyUsage, shown,
                which + "lacks the key usage " + (connection_of(check) == server_.get() ? "clientAuth" : "serverAuth") +
                    ". Issue it for serverAuth" + (purpose_.between_members ? " and clientAuth" : ""));
        } else if (purpose_.between_members) {
            add(is_missing_issuer(error) ? kUntrusted : kInvalidChain, shown,
                "is not trusted by " + options_.trust_store.location.string() + ": " +
                    ::X509_verify_cert_error_string(error) +
                    ". Put its CA into all members' trust stores, and intermediate CAs into the key store");
        }
    }

    /// A member may be dialled at each of its hosts. When it dials, one of them is enough.
    void check_hosts() {
        auto hosts = purpose_.hosts;
        std::erase_if(hosts, [](const auto& host) { return host.empty() || host == "0.0.0.0" || host == "::"; });
        const auto lacks = [&](const X509* certificate, const std::string& host) {
            add(kHost, certificate,
                "is not for the host " + host +
                    " of the server line. Add the host to its subject alternative names, or set "
                    "ssl.quorum.hostnameVerification=false, which is how ZooKeeper 3.9 acts by default");
        };
        if (auto* shown = ::SSL_get0_peer_certificate(client_.get()); shown != nullptr && options_.checks_server_host)
            for (const auto& host : hosts)
                if (!is_for_host(shown, host)) lacks(shown, host);
        auto* dialling = ::SSL_get0_peer_certificate(server_.get());
        if (dialling == nullptr || !options_.checks_client_host || hosts.empty()) return;
        if (!is_for_any_host(dialling, hosts)) lacks(dialling, hosts.front());
    }

    void check_trust_store() {
        if (options_.client_certificate != ClientCertificate::kNeed || options_.trust_store.location.empty()) return;
        const auto* trusted = ::X509_STORE_get0_objects(::SSL_CTX_get_cert_store(context_.get()));
        bool any = false;
        ::X509_STORE_lock(::SSL_CTX_get_cert_store(context_.get()));  // a handshake's first lookup sorts the list
        for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i) {
            const auto* certificate = ::X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i));
            any |= certificate != nullptr && is_valid_now(certificate);
        }
        ::X509_STORE_unlock(::SSL_CTX_get_cert_store(context_.get()));
        if (!any) add(kTrustsNobody, options_.trust_store, "has no certificate that is valid now. Add the current CA");
    }

    void add(Flaw::Kind kind, const X509* certificate, const std::string& text) {
        add(kind, options_.key_store, "the certificate " + subject_of(certificate) + " " + text);
    }

    void add(Flaw::Kind kind, const Store& store, const std::string& text) {
        if (!has_kind(flaws_, kind)) flaws_.push_back({kind, store.location.string() + ": " + text});
    }

    const Context& context_;
    const Options& options_;
    const Purpose& purpose_;
    const Owned<SSL, SSL_free> client_{::SSL_new(context_.get())};
    const Owned<SSL, SSL_free> server_{::SSL_new(context_.get())};
    std::vector<Flaw> flaws_;
};

}  // namespace

std::vector<Flaw> self_test(const Context& context, const Purpose& purpose) { return SelfTest(context, purpose).run(); }

Result<std::vector<Flaw>> self_test(const Options& options, const Purpose& purpose) {
    const auto context = ZABD_TRY(Context::open_for_server(options));
    return self_test(*context, purpose);
}

std::optional<Flaw> new_flaw(const std::vector<Flaw>& before, const std::vector<Flaw>& after) {
    if (has_kind(before, Flaw::Kind::kHandshake)) return std::nullopt;  // nothing is worse, and it hides the others
    for (const auto& flaw : after)
        if (!has_kind(before, flaw.kind)) return flaw;
    return std::nullopt;
}

}  // namespace zabd::tls
