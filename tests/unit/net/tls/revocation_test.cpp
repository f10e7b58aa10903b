#include "base/system/descriptor.hpp"
#include "net/byte_stream.hpp"
#include "net/tls/certificate.hpp"
#include "net/tls/endpoint.hpp"
#include "net/tls/store_contents.hpp"
#include "net/tls/stored_lists.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <boost/asio/error.hpp>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <fstream>
#include <future>
#include <optional>

namespace zabd::tls {
namespace {

using storage::TemporaryDirectory;

constexpr long kDaySeconds = 86'400;

using Time = Owned<ASN1_TIME, ASN1_TIME_free>;
Time in_days(long days) { return Time(::X509_gmtime_adj(nullptr, days * kDaySeconds)); }

std::string pem_of(auto write, auto* object, auto... more) {
    const Bio text(::BIO_new(::BIO_s_mem()));
    write(text.get(), object, more...);
    return content_of(text.get());
}

/// A key and its certificate.
struct Party {
    enum class Kind { kEnd, kAuthority };
    struct Dates {
        long from_days = -1;
        long to_days = 29;
    };

    /// Without an issuer it signs itself.
    Party(const std::string& name, Kind kind, const Party* issuer = nullptr, long serial = 1) {
        auto* own = certificate.get();
        ::X509_set_version(own, X509_VERSION_3);
        ::ASN1_INTEGER_set(::X509_get_serialNumber(own), serial);
        ::X509_NAME_add_entry_by_txt(::X509_get_subject_name(own), "CN", MBSTRING_UTF8,
                                     reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
        if (issuer == nullptr) issuer = this;
        ::X509_set_issuer_name(own, ::X509_get_subject_name(issuer->certificate.get()));
        ::X509_set1_notBefore(own, in_days(-1).get());
        ::X509_set1_notAfter(own, in_days(30).get());
        ::X509_set_pubkey(own, key.get());
        const Owned<X509_EXTENSION, X509_EXTENSION_free> constraints(::X509V3_EXT_conf_nid(
            nullptr, nullptr, NID_basic_constraints, kind == Kind::kAuthority ? "CA:true" : "CA:false"));
        ::X509_add_ext(own, constraints.get(), -1);
        ::X509_sign(own, issuer->key.get(), ::EVP_sha256());
    }

    [[nodiscard]] RevocationList list(const std::vector<const Party*>& revoked, Dates dates,
                                      long reason = CRL_REASON_KEY_COMPROMISE) const {
        const RevocationList made(::X509_CRL_new());
        ::X509_CRL_set_version(made.get(), X509_CRL_VERSION_2);
        ::X509_CRL_set_issuer_name(made.get(), ::X509_get_subject_name(certificate.get()));
        ::X509_CRL_set1_lastUpdate(made.get(), in_days(dates.from_days).get());
        ::X509_CRL_set1_nextUpdate(made.get(), in_days(dates.to_days).get());
        const Owned<ASN1_ENUMERATED, ASN1_ENUMERATED_free> why(::ASN1_ENUMERATED_new());
        ::ASN1_ENUMERATED_set(why.get(), reason);
        for (const auto* party : revoked) {
            auto* entry = ::X509_REVOKED_new();
            ::X509_REVOKED_set_serialNumber(entry, ::X509_get_serialNumber(party->certificate.get()));
            ::X509_REVOKED_set_revocationDate(entry, in_days(dates.from_days).get());
            ::X509_REVOKED_add1_ext_i2d(entry, NID_crl_reason, why.get(), 0, 0);
            ::X509_CRL_add0_revoked(made.get(), entry);
        }
        ::X509_CRL_sign(made.get(), key.get(), ::EVP_sha256());
        return RevocationList(::X509_CRL_dup(made.get()));  // decoded, as from a file
    }

    [[nodiscard]] std::string certificate_pem() const { return pem_of(::PEM_write_bio_X509, certificate.get()); }
    [[nodiscard]] std::string key_pem() const {
        return pem_of(::PEM_write_bio_PrivateKey, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    }

    Key key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
    Certificate certificate{::X509_new()};
};
using enum Party::Kind;

std::vector<Certificate> chain_of(const std::vector<const Party*>& parties) {
    std::vector<Certificate> chain;
    for (const auto* party : parties) chain.push_back(shared(party->certificate));
    return chain;
}

StoredLists stored(const std::vector<const Party*>& authorities, auto... lists) {
    const std::array<RevocationList, sizeof...(lists)> all{std::move(lists)...};
    return {all, chain_of(authorities)};
}

bool refuses(const StoredLists& lists, const std::vector<const Party*>& chain) {
    return lists.find_revoked(chain_of(chain)) != nullptr;
}

Store store_with(const TemporaryDirectory& directory, const std::string& name, const std::string& content) {
    std::ofstream(directory.path() / name) << content;
    return {.location = directory.path() / name};
}

}  // namespace

TEST_CASE("a stored CRL refuses only what its own issuer has listed", "[net][tls][crl]") {
    const Party root("ca", kAuthority), namesake("ca", kAuthority);
    const Party listed("listed", kEnd, &root, 1), other("other", kEnd, &root, 2), twin("twin", kEnd, &namesake, 1);
    const auto dates = GENERATE(Party::Dates{}, Party::Dates{-9, -2}, Party::Dates{2, 9});
    const auto lists = stored({&namesake, &root}, root.list({&listed}, dates));

    CHECK(refuses(lists, {&listed, &root}));
    CHECK(refuses(lists, {&listed}));              // as in a ticket, or if it is trusted by itself
    CHECK_FALSE(refuses(lists, {&other, &root}));  // although the root has the listed serial number too
    CHECK_FALSE(refuses(lists, {&twin, &namesake}));
    CHECK_FALSE(lists.unknown_issuer());
}

TEST_CASE("a listed CA is refused with all below it, even if the store trusts those", "[net][tls][crl]") {
    const Party root("root", kAuthority), upper("upper", kAuthority, &root, 2), lower("lower", kAuthority, &upper, 3);
    const Party end("end", kEnd, &lower, 4);
    CHECK(refuses(stored({&root}, root.list({&upper}, {})), {&end, &lower, &upper, &root}));
    CHECK(refuses(stored({&lower, &upper, &root}, root.list({&upper}, {})), {&end}));
}

TEST_CASE("the CRL of a CA that only the peer sends counts, and is reported", "[net][tls][crl]") {
    const Party root("root", kAuthority), issuing("issuing", kAuthority, &root, 2), forger("issuing", kAuthority);
    const Party end("end", kEnd, &issuing, 3);
    const auto lists = stored({&root}, issuing.list({&end}, {}));
    CHECK(refuses(lists, {&end, &issuing, &root}));
    CHECK(lists.unknown_issuer() == "CN=issuing");
    CHECK_FALSE(refuses(stored({&root}, forger.list({&end}, {})), {&end, &issuing, &root}));
}

TEST_CASE("a newer CRL ends a hold and the old expiry, but no revocation", "[net][tls][crl]") {
    const Party root("root", kAuthority), end("end", kEnd, &root, 2);
    const auto held = [&] { return root.list({&end}, {-9, -2}, CRL_REASON_CERTIFICATE_HOLD); };
    CHECK(refuses(stored({&root}, held()), {&end}));
    CHECK_FALSE(refuses(stored({&root}, root.list({}, {}), held()), {&end}));

    const auto lists = stored({&root}, root.list({}, {}), root.list({&end}, {-9, -2}));
    CHECK(refuses(lists, {&end}));
    REQUIRE(lists.expiries().size() == 1);
    CHECK(lists.expiries().front().time > std::chrono::system_clock::now());
}

TEST_CASE("a CRL's expiry is announced 14 days ahead, or in the last third of a short life", "[net][tls][crl]") {
    const Party root("root", kAuthority);
    const auto [lifetime, notice] = GENERATE(table<long, long>({{6, 2}, {365, 14}}));
    const auto expiry = stored({&root}, root.list({}, {0, lifetime})).expiries().at(0);
    CHECK(std::chrono::round<std::chrono::days>(expiry.time - expiry.announced_from).count() == notice);
}

TEST_CASE("a CRL in a store is read, or is an error", "[net][tls][crl]") {
    const Party root("root", kAuthority);
    const auto list = root.list({}, {});
    const auto ca = root.certificate_pem(), pem = pem_of(::PEM_write_bio_X509_CRL, list.get());
    std::string crlf, indented = "  ";
    for (const char letter : pem) {
        crlf += letter == '\n' ? "\r\n" : std::string(1, letter);
        indented += letter == '\n' ? "\n  " : std::string(1, letter);
    }
    for (const auto& text : {ca + pem, pem + ca, "\xef\xbb\xbf" + crlf + "a remark\n" + ca})
        CHECK(parse_store(text, "").value().revocations.size() == 1);
    for (const auto& bad : {indented, "x" + pem, pem.substr(pem.find('\n') + 1), pem.substr(0, pem.size() / 2),
                            pem_of(::i2d_X509_CRL_bio, list.get())}) {
        CAPTURE(bad);
        CHECK_FALSE(parse_store(ca + bad, ""));
    }
}

TEST_CASE("a revocation ends a connection, and leaves a descriptor that was given up alone", "[net][tls]") {
    const TemporaryDirectory directory;
    const Party root("root", kAuthority), member("member", kEnd, &root, 2);
    std::atomic<bool> revoked = false;
    EndpointOptions options;
    options.tls.key_store = store_with(directory, "keys", member.key_pem() + member.certificate_pem());
    options.tls.trust_store = store_with(directory, "trusted", root.certificate_pem());
    options.tls.checks_server_host = false;
    const auto client = Endpoint::open(options).value();
    std::promise<void> reported;
    options.peer_is_revoked = [&](const CertificateFacts& facts) { return revoked && facts.subject == "CN=member"; };
    options.on_warning = [&](const std::string&) { reported.set_value(); };
    const auto server = Endpoint::open(options).value();

    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    const Descriptor accepted(ends[0]), dialled(ends[1]);
    std::promise<Handshake> at_server, at_client;
    server->accept(accepted.get(), {}, [&](const Handshake& done) { at_server.set_value(done); });
    client->connect(dialled.get(), "host", std::chrono::minutes(1),
                    [&](const Handshake& done) { at_client.set_value(done); });
    const auto stream = at_server.get_future().get().stream;
    net::ByteStream theirs(dialled.get(), at_client.get_future().get().stream);
    REQUIRE(stream);
    CHECK(*stream->peer_certificate() == facts_of(member.certificate.get()));
    boost::system::error_code error;
    REQUIRE(theirs.write_some("sent before", error) != 0);

    const auto is_shut_down = [&] {
        pollfd state{.fd = dialled.get(), .events = POLLRDHUP, .revents = 0};
        return ::poll(&state, 1, 0) == 1;
    };
    const bool attached = GENERATE(true, false);
    std::optional<net::ByteStream> ours(std::in_place, accepted.get(), stream);
    if (!attached) ours.reset();
    revoked = true;
    reported.get_future().wait();
    CHECK(is_shut_down() == attached);

    if (!attached) ours.emplace(accepted.get(), stream);
    CHECK(is_shut_down());
    std::array<char, 16> buffer{};
    CHECK(ours->read_some(buffer, error) == 0);
    CHECK(error == boost::asio::error::connection_reset);
}

}  // namespace zabd::tls
