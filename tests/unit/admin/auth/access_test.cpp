#include "admin/auth/access.hpp"

#include "admin/auth/token_files.hpp"
#include "base/base64.hpp"
#include "tests/catch.hpp"

#include <optional>
#include <string>
#include <vector>

using namespace zabd;
using namespace zabd::admin;
using namespace std::chrono_literals;

namespace {

// What `user:password` has become with SHA-1 and base64.
constexpr auto kAnn = "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=";      // ann:secret
constexpr auto kBen = "ben:JrcDkL0nFOjTUrA87vz0ufwsZwo=";      // ben:with:colons
constexpr auto kSuper = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=";  // super:secret
constexpr auto kOperatorToken = "an-operators-token";
constexpr auto kReaderToken = "a-readers-token-----";

config::Config open_config() {
    config::Config config;
    config.admin.anonymous_readers = {"127.0.0.1"};
    return config;
}

config::Config guarded_config() {
    config::Config config;
    config.admin.operators.tokens[0] = kOperatorToken;
    config.admin.readers.tokens[0] = kReaderToken;
    config.admin.operators.users = {kAnn};
    config.admin.readers.users = {kBen};
    config.core.authentication.super_digest = kSuper;
    return config;
}

http::Request request(std::string method = "GET", decltype(http::Request::headers) headers = {}) {
    http::Request made;
    made.method = std::move(method);
    made.path = "/api/v1/tree";
    made.remote_address = "127.0.0.1";
    made.headers = std::move(headers);
    made.headers.try_emplace("host", "localhost:8080");
    return made;
}

http::Request with(const std::string& authorization) { return request("GET", {{"authorization", authorization}}); }

const Refused& refused(const std::variant<Caller, Refused>& decision) {
    REQUIRE(std::holds_alternative<Refused>(decision));
    return std::get<Refused>(decision);
}
const Caller& caller(const std::variant<Caller, Refused>& decision) {
    REQUIRE(std::holds_alternative<Caller>(decision));
    return std::get<Caller>(decision);
}

constexpr Instant kNow{1'000'000ms};

/// An Access, and what its member knows.
struct Guarded {
    explicit Guarded(const config::Config& config, Access::Port port = Access::Port::kEndpoint)
        : access(config, port), files(file_tokens_of(config.admin)) {}

    std::variant<Caller, Refused> caller_of(const http::Request& asked, RolesNeeded needs = kReadsNodes,
                                            Instant now = kNow) {
        return access.caller_of(asked, needs,
                                {.known = {table, files, is_current, WallTime{1000}},
                                 .now = now,
                                 .certificate = certificate,
                                 .is_synced = is_synced});
    }
    void store(znode::Credential credential) { table = table.with(credential.fingerprint, {{credential, Zxid{}}}); }
    /// Returns the header with the new token.
    std::string issue(znode::Credential credential) {
        const auto token = "zabd_" + std::string(64, static_cast<char>('0' + table.size()));
        credential.fingerprint = znode::fingerprint_of(token);
        store(std::move(credential));
        return "Bearer " + token;
    }
    http::Request with_certificate(const std::string& subject, WallTime expires = WallTime{2000}) {
        certificate = std::make_shared<znode::PresentedCertificate>(
            znode::PresentedCertificate::of(znode::fingerprint_of("key of " + subject), subject, {}, expires));
        auto made = request();
        made.certificate = {subject};
        return made;
    }

    Access access;
    znode::FileTokens files;
    znode::CredentialTable table;
    ClientCertificate certificate;
    bool is_current = true;
    bool is_synced = false;
};

bool is_refusal(const std::variant<Caller, Refused>& decision, unsigned status, const std::string& code) {
    const auto& response = refused(decision).response;
    return response.status == status && response.body.contains('"' + code + '"');
}

}  // namespace

TEST_CASE("a request has to be for this server", "[admin][access]") {
    struct Case {
        std::string address, hosts, host;
        bool ours;
    };
    const auto c = GENERATE(values<Case>({
        {"127.0.0.1", "", "localhost", true},
        {"127.0.0.1", "", "LOCALHOST.:8080", true},
        {"127.0.0.1", "", "127.0.0.1:8080", true},
        {"127.0.0.1", "", "[::1]:8080", true},
        {"127.0.0.1", "", "evil.example:8080", false},
        {"127.0.0.1", "", "localhost.evil.example", false},
        {"127.0.0.1", "", "localhost:8080@evil.example", false},
        {"127.0.0.1", "", "127.0.0.1.evil.example", false},
        {"127.0.0.1", "", "10.0.0.1", false},
        {"127.0.0.1", "", "", false},
        {"127.0.0.1", "", ":8080", false},
        {"127.0.0.1", "", "[::1", false},
        {"127.0.0.1", "zk1.example", "ZK1.example:8443", true},
        {"127.0.0.1", "zk1.example", "zk2.example", false},
        {"10.0.0.1", "", "10.0.0.1:8080", true},
        {"10.0.0.1", "", "10.0.0.2:8080", false},
        {"zk1.example", "", "zk1.example", true},
        {"0.0.0.0", "", "10.0.0.2:8080", true},
        {"", "", "[fd00::1]:8080", true},
        {"", "", "evil.example", false},
    }));
    CAPTURE(c.address, c.hosts, c.host);
    config::Config config;
    config.admin.address = c.address;
    if (!c.hosts.empty()) config.admin.hosts = {c.hosts};
    const Access access{config};
    const auto answer = access.check_site(request("GET", {{"host", c.host}}));
    CHECK(answer.has_value() != c.ours);
    if (answer) CHECK(answer->response.status == 421);
}

TEST_CASE("a member answers to the names in its own server line", "[admin][access]") {
    config::Config config;
    config.admin.address = "0.0.0.0";
    config.ensemble =
        config::Ensemble{.self = ServerId{1},
                         .servers = {{ServerId{1}, *wire::parse_server("zk1.inside:2888:3888;zk1.example:2181")},
                                     {ServerId{2}, *wire::parse_server("zk2.inside:2888:3888")}},
                         .membership = zab::Membership({ServerId{1}, ServerId{2}}),
                         .config_text = {}};
    const Access access{config};
    CHECK_FALSE(access.check_site(request("GET", {{"host", "zk1.inside:8080"}})));
    CHECK_FALSE(access.check_site(request("GET", {{"host", "zk1.example:8080"}})));
    CHECK(access.check_site(request("GET", {{"host", "zk2.inside:8080"}})));
}

TEST_CASE("pages of other sites cannot call", "[admin][access]") {
    struct Case {
        std::string method, header, value;
        bool tls, fine;
    };
    const auto c = GENERATE(values<Case>({
        {"GET", "origin", "http://localhost:8080", false, true},
        {"GET", "origin", "https://localhost:8080", false, true},  // a proxy in front speaks TLS
        {"GET", "origin", "https://localhost:8080", true, true},
        {"GET", "origin", "http://localhost:8080", true, false},
        {"GET", "origin", "http://localhost:80", false, false},
        {"GET", "origin", "http://evil.example", false, false},
        {"GET", "origin", "null", false, false},
        {"GET", "origin", "file://localhost:8080", false, false},
        {"GET", "sec-fetch-site", "cross-site", false, true},  // a link to the page
        {"PUT", "sec-fetch-site", "same-origin", false, true},
        {"PUT", "sec-fetch-site", "none", false, true},
        {"PUT", "sec-fetch-site", "same-site", false, false},
        {"PUT", "sec-fetch-site", "cross-site", false, false},
        {"DELETE", "sec-fetch-site", "what", false, false},
    }));
    CAPTURE(c.method, c.header, c.value, c.tls);
    auto asked = request(c.method, {{c.header, c.value}});
    asked.tls = c.tls;
    const auto answer = Access{open_config()}.check_site(asked);
    CHECK(answer.has_value() != c.fine);
    if (answer) CHECK(answer->response.status == 403);
}

TEST_CASE("a forwarded address counts as far as trusted proxies have written it", "[admin][access]") {
    struct Case {
        const char *peer, *forwarded_for, *address;
    };
    const auto c = GENERATE(values<Case>({
        {"10.0.0.1", "", "10.0.0.1"},
        {"10.0.1.1", "192.0.2.7", "10.0.1.1"},
        {"10.0.1.1", "unknown", "10.0.1.1"},
        {"10.0.0.1", "unknown, 127.0.0.1, 192.0.2.7", "192.0.2.7"},
        {"::1", "10.0.0.3, 192.0.2.7:4711,, 10.0.0.2", "192.0.2.7"},
        {"::1", "[2001:DB8:0::7]:4711", "2001:db8::7"},
        {"::1", "::ffff:192.0.2.7", "192.0.2.7"},
        {"::1", "192.0.2.7, unknown", "refused"},
    }));
    CAPTURE(c.peer, c.forwarded_for);
    auto config = open_config();
    CHECK(Access{config}.proxies().caller_address(c.peer, c.forwarded_for) == c.peer);
    config.admin.trusted_proxies = {"10.0.0.0/24", "::1"};
    CHECK(Access{config}.proxies().caller_address(c.peer, c.forwarded_for).value_or("refused") == c.address);
}

TEST_CASE("without credentials the anonymous readers read and nobody writes", "[admin][access]") {
    Guarded access{open_config()};
    CHECK(caller(access.caller_of(request(), AccessRole::kReader, kNow)).role == AccessRole::kReader);
    CHECK(caller(access.caller_of(with("Bearer anything"), AccessRole::kReader, kNow)).user == "anonymous");
    const auto answer = access.caller_of(request("PUT", {{"x-zabd-request", "1"}}), AccessRole::kOperator, kNow);
    CHECK(refused(answer).response.status == 403);
    CHECK(refused(answer).response.body.find("zabd.admin.operatorToken") != std::string::npos);
}

// The table of docs/security.md, for every set of credentials.
TEST_CASE("metrics are closed by readers' credentials and by an address that others reach, nodes always",
          "[admin][access]") {
    const std::string address = GENERATE("127.0.0.1", "::1", "0.0.0.0", "");
    const unsigned given = GENERATE(range(0u, 32u));
    const bool readers = (given & 3u) != 0;
    config::Config config;
    config.admin.address = address;
    if ((given & 1u) != 0) config.admin.readers.tokens[0] = kReaderToken;
    if ((given & 2u) != 0) config.admin.readers.users = {kBen};
    if ((given & 4u) != 0) config.admin.operators.tokens[0] = kOperatorToken;
    if ((given & 8u) != 0) config.admin.operators.users = {kAnn};
    if ((given & 16u) != 0) config.core.authentication.super_digest = kSuper;
    CAPTURE(address, given);
    const bool others_reach_it = address != "127.0.0.1" && address != "::1";

    Guarded access{config};
    const auto status = [&](const std::string& method, const std::string& authorization) {
        decltype(http::Request::headers) headers{{"x-zabd-request", "1"}};
        if (!authorization.empty()) headers["authorization"] = authorization;
        const auto needs = method == "GET" ? AccessRole::kMonitor : AccessRole::kOperator;
        const auto decision = access.caller_of(request(method, std::move(headers)), needs, kNow);
        const auto* refusal = std::get_if<Refused>(&decision);
        return refusal ? refusal->response.status : 200u;
    };
    CHECK(refused(access.caller_of(request(), AccessRole::kReader, kNow)).response.status == (given == 0 ? 403 : 401));
    if (given == 0 && others_reach_it) {
        CHECK(status("GET", "") == 403);
        CHECK(status("GET", "Bearer wrong") == 403);
        CHECK(status("PUT", "") == 403);
        return;
    }
    CHECK(status("GET", "") == (readers || others_reach_it ? 401 : 200));
    CHECK(status("PUT", "") == (given == 0 ? 403 : 401));
    CHECK(status("GET", "Bearer wrong") == (given == 0 ? 200 : 401));

    struct Known {
        unsigned bit;
        std::string authorization;
        unsigned write;
    };
    const std::vector<Known> all{{1, std::string("Bearer ") + kReaderToken, 403},
                                 {2, "Basic YmVuOndpdGg6Y29sb25z", 403},
                                 {4, std::string("Bearer ") + kOperatorToken, 200},
                                 {8, "Basic YW5uOnNlY3JldA==", 200},
                                 {16, "Basic c3VwZXI6c2VjcmV0", 200}};
    for (const auto& one : all) {
        if ((given & one.bit) == 0) continue;
        CAPTURE(one.authorization);
        CHECK(status("GET", one.authorization) == 200);
        CHECK(status("PUT", one.authorization) == one.write);
    }
}

TEST_CASE("who has which role by what", "[admin][access]") {
    struct Case {
        std::string authorization;
        AccessRole role;
        std::string user;
        std::vector<wire::Id> identities;
    };
    const auto c = GENERATE(values<Case>({
        {std::string("Bearer ") + kOperatorToken, AccessRole::kOperator, "token:operator", {{"token", "operator"}}},
        {std::string("bearer ") + kReaderToken, AccessRole::kReader, "token:reader", {{"token", "reader"}}},
        {"Basic YW5uOnNlY3JldA==", AccessRole::kOperator, "digest:ann", {{"digest", kAnn}}},
        {"Basic YmVuOndpdGg6Y29sb25z", AccessRole::kReader, "digest:ben", {{"digest", kBen}}},
        {"basic c3VwZXI6c2VjcmV0", AccessRole::kOperator, "digest:super", {{"super", ""}, {"digest", kSuper}}},
    }));
    CAPTURE(c.authorization);
    Guarded access{guarded_config()};
    const auto decision = access.caller_of(with(c.authorization), AccessRole::kReader, kNow);
    const auto& who = caller(decision);
    CHECK(who.role == c.role);
    CHECK(who.user == c.user);
    auto identities = c.identities;
    identities.insert(identities.begin(), {"ip", "127.0.0.1"});
    CHECK(who.identities == identities);
}

TEST_CASE("credentials that are missing or wrong", "[admin][access]") {
    const auto authorization = GENERATE(values<std::string>({
        "Bearer wrong",
        "Bearer ",
        "Bearer",
        "Bearer an-operators-toke",
        "Bearer an-operators-token2",
        "Bearer YW5uOnNlY3JldA==",
        "Basic YW5uOndyb25n",      // ann:wrong
        "Basic Y2FybDpzZWNyZXQ=",  // carl:secret
        "Basic YW5u",              // ann
        "Basic !!!",
        "Basic ====",
        "Basic Y=5u",
        "Basic YW5=OnNl",
        "Basic YW5\tOnNl",
        "Basic",
        "Digest x",
        "an-operators-token",
    }));
    CAPTURE(authorization);
    Guarded access{guarded_config()};
    const auto decision = access.caller_of(with(authorization), AccessRole::kReader, kNow);
    CHECK(refused(decision).response.status == 401);
    CHECK(refused(decision).delay > 0ms);
    // The same for all, so that it tells nothing of which users there are.
    Guarded other{guarded_config()};
    const auto unknown = other.caller_of(with("Basic Y2FybDpzZWNyZXQ="), AccessRole::kReader, kNow);
    CHECK(refused(decision).response.body == refused(unknown).response.body);
    CHECK(refused(decision).response.headers == refused(unknown).response.headers);
}

TEST_CASE("a browser is asked for credentials at once", "[admin][access]") {
    Guarded access{guarded_config()};
    const auto decision = access.caller_of(request(), AccessRole::kReader, kNow);
    CHECK(refused(decision).response.status == 401);
    CHECK(refused(decision).delay == 0ms);
    const auto& headers = refused(decision).response.headers;
    REQUIRE(headers.size() == 1);
    CHECK(headers[0].first == "WWW-Authenticate");
    CHECK(headers[0].second.starts_with("Basic "));
}

TEST_CASE("a page's own request causes no prompt of the browser", "[admin][access]") {
    Guarded access{guarded_config()};
    const auto decision =
        access.caller_of(request("GET", {{"x-requested-with", "XMLHttpRequest"}}), AccessRole::kReader, kNow);
    CHECK(refused(decision).response.headers.at(0).second.starts_with("Bearer "));
}

TEST_CASE("health and the page ask for nothing", "[admin][access]") {
    Guarded access{guarded_config()};
    CHECK(caller(access.caller_of(request(), AccessRole::kNobody, kNow)).role == AccessRole::kNobody);
    CHECK(caller(access.caller_of(with("Bearer wrong"), AccessRole::kNobody, kNow)).role == AccessRole::kNobody);
}

TEST_CASE("a reader may not write", "[admin][access]") {
    Guarded access{guarded_config()};
    const auto asked =
        request("PUT", {{"authorization", std::string("Bearer ") + kReaderToken}, {"x-zabd-request", "1"}});
    CHECK(refused(access.caller_of(asked, AccessRole::kOperator, kNow)).response.status == 403);
}

TEST_CASE("what a write has to have", "[admin][access]") {
    struct Case {
        std::string request_header, content_type, body;
        unsigned status;  // 0: fine
    };
    const auto c = GENERATE(values<Case>({
        {"1", "application/json", "{}", 0},
        {"1", "Application/JSON ; charset=utf-8", "{}", 0},
        {"1", "", "", 0},
        {"", "application/json", "{}", 403},
        {"2", "application/json", "{}", 403},
        {"1", "", "{}", 415},
        {"1", "text/plain", "{}", 415},
        {"1", "application/x-www-form-urlencoded", "a=b", 415},
    }));
    CAPTURE(c.request_header, c.content_type, c.body);
    auto asked = request("PUT", {{"authorization", std::string("Bearer ") + kOperatorToken}});
    if (!c.request_header.empty()) asked.headers["x-zabd-request"] = c.request_header;
    if (!c.content_type.empty()) asked.headers["content-type"] = c.content_type;
    asked.body_bytes = c.body.size();
    Guarded access{guarded_config()};
    const auto decision = access.caller_of(asked, AccessRole::kOperator, kNow);
    if (c.status == 0) {
        CHECK(caller(decision).role == AccessRole::kOperator);
    } else {
        CHECK(refused(decision).response.status == c.status);
    }
}

TEST_CASE("who fails again and again waits longer, who is right never does", "[admin][access]") {
    Guarded access{guarded_config()};
    auto last = 0ms;
    for (int round = 0; round < 20; ++round) {
        const auto decision = access.caller_of(with("Bearer wrong"), AccessRole::kReader, kNow);
        CHECK(refused(decision).delay >= last);
        last = refused(decision).delay;
    }
    CHECK(last == Access::kDelayMax);
    auto elsewhere = with("Bearer wrong");
    elsewhere.remote_address = "10.0.0.9";
    CHECK(refused(access.caller_of(elsewhere, AccessRole::kReader, kNow)).delay < 100ms);

    const auto later = kNow + Access::kForgetAfter + 1ms;
    CHECK(refused(access.caller_of(with("Bearer wrong"), AccessRole::kReader, later)).delay < 100ms);

    for (int round = 0; round < 20; ++round) (void)access.caller_of(with("Bearer wrong"), AccessRole::kReader, later);
    (void)caller(access.caller_of(with(std::string("Bearer ") + kReaderToken), AccessRole::kReader, later));
    CHECK(refused(access.caller_of(with("Bearer wrong"), AccessRole::kReader, later)).delay < 100ms);
}

TEST_CASE("with digests switched off a user has a role but no identity for ACLs", "[admin][access]") {
    auto config = guarded_config();
    config.core.authentication.digest_enabled = false;
    Guarded access{config};
    const auto decision = access.caller_of(with("Basic YW5uOnNlY3JldA=="), AccessRole::kReader, kNow);
    CHECK(caller(decision).role == AccessRole::kOperator);
    CHECK(caller(decision).identities == std::vector<wire::Id>{{"ip", "127.0.0.1"}, {"user", "ann"}});
}

TEST_CASE("an issued token has its role and its name, as a bearer or as a password", "[admin][access]") {
    Guarded access{GENERATE(open_config(), guarded_config())};
    const auto bearer = access.issue({.name = "alice", .role = znode::Role::kReader, .expires = WallTime{1001}});
    const auto decision =
        access.caller_of(with(GENERATE(true, false) ? bearer : "Basic " + base64_of("any:" + bearer.substr(7))));
    CHECK(caller(decision).role == AccessRole::kReader);
    CHECK(caller(decision).user == "token:alice");
    CHECK(caller(decision).identities ==
          std::vector<wire::Id>{{"ip", "127.0.0.1"}, {"token", "alice"}, {"token", "reader"}});
    CHECK(caller(decision).token == znode::fingerprint_of(bearer.substr(7)));
    CHECK(caller(decision).token_expires == WallTime{1001});
    CHECK(is_refusal(access.caller_of(with(bearer), AccessRole::kOperator), 403, "Forbidden"));
}

TEST_CASE("a refusal says why a token does not count", "[admin][access]") {
    Guarded access{guarded_config()};
    const auto expired = access.issue({.name = "old", .expires = WallTime{1000}});
    const auto revoked = access.issue({.name = "leaked", .revoked = WallTime{1}});
    access.store({.kind = znode::Credential::Kind::kFileToken,
                  .fingerprint = znode::fingerprint_of(kReaderToken),
                  .revoked = WallTime{1}});
    CHECK(is_refusal(access.caller_of(with(expired)), 401, "TokenExpired"));
    CHECK(is_refusal(access.caller_of(with(revoked)), 401, "TokenRevoked"));
    CHECK(is_refusal(access.caller_of(with(std::string("Bearer ") + kReaderToken)), 401, "TokenRevoked"));
}

TEST_CASE("only an unknown token that looks issued is worth a sync", "[admin][access]") {
    Guarded access{guarded_config()};
    const auto unknown = with("Bearer zabd_" + std::string(64, 'f'));
    CHECK_FALSE(refused(access.caller_of(with("Bearer zabd_f"))).needs_sync);
    CHECK(refused(access.caller_of(unknown)).needs_sync);
    access.is_synced = true;
    const auto decision = access.caller_of(unknown);
    CHECK(is_refusal(decision, 401, "Unauthorized"));
    CHECK(refused(decision).delay > 0ms);
}

TEST_CASE("a member that may have missed revocations takes only its own tokens and passwords", "[admin][access]") {
    Guarded access{guarded_config()};
    access.is_current = false;
    CHECK(is_refusal(access.caller_of(with(access.issue({.name = "shop"}))), 503, "NotServing"));
    CHECK(is_refusal(access.caller_of(with("Bearer zabd_" + std::string(64, 'f'))), 503, "NotServing"));
    CHECK(caller(access.caller_of(with(std::string("Bearer ") + kOperatorToken))).role == AccessRole::kOperator);
    CHECK(caller(access.caller_of(with("Basic YW5uOnNlY3JldA=="))).role == AccessRole::kOperator);
    const auto asked = access.with_certificate("CN=ann");
    CHECK(is_refusal(access.caller_of(asked), 503, "NotServing"));
    CHECK(caller(access.caller_of(asked, AccessRole::kNobody)).role == AccessRole::kNobody);
}

TEST_CASE("a certificate that has ended gets nothing, whatever else its caller has", "[admin][access]") {
    Guarded access{guarded_config()};
    CHECK(is_refusal(access.caller_of(access.with_certificate("CN=old", WallTime{1000})), 401, "CertificateExpired"));
    auto asked = access.with_certificate("CN=ann");
    access.store({.kind = znode::Credential::Kind::kCertificate,
                  .fingerprint = access.certificate->key,
                  .revoked = WallTime{1}});
    CHECK(is_refusal(access.caller_of(asked, AccessRole::kNobody), 401, "CertificateRevoked"));
    asked.headers["authorization"] = std::string("Bearer ") + kOperatorToken;
    CHECK(is_refusal(access.caller_of(asked), 401, "CertificateRevoked"));
}

TEST_CASE("a certificate without a role reads only where it cannot be an application's", "[admin][access]") {
    auto config = guarded_config();
    const auto role_of = [&](const std::string& subject) {
        Guarded access{config};
        return caller(access.caller_of(access.with_certificate(subject), AccessRole::kMonitor)).role;
    };
    CHECK(role_of("CN=app") == AccessRole::kReader);
    SECTION("clients use TLS") { config.client_tls.key_store.location = "/server.pem"; }
    SECTION("readers are listed") {
        config.admin.readers.certificates = {"CN=ben"};
        CHECK(role_of("CN=ben") == AccessRole::kReader);
    }
    CHECK(role_of("CN=app") == AccessRole::kMonitor);
}

TEST_CASE("the port of teams takes no tokens but those issued to applications", "[admin][access]") {
    Guarded access{guarded_config(), Access::Port::kTeams};
    const auto tenants = access.caller_of(with(access.issue({.name = "shop", .tenant = "shop"})));
    CHECK(caller(tenants).identities == std::vector<wire::Id>{{"ip", "127.0.0.1"}, {"token", "shop"}});
    for (const auto& other :
         {access.issue({.name = "root", .role = znode::Role::kOperator}), std::string("Bearer ") + kOperatorToken,
          std::string("Basic YW5uOnNlY3JldA=="), std::string()})
        CHECK(is_refusal(access.caller_of(with(other)), 403, "Forbidden"));
}
