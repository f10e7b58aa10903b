#include "ops/credentials/plans.hpp"

#include "tests/catch.hpp"

#include <string>
#include <vector>

namespace zabd::ops::credentials {
namespace {

using znode::Credential;

constexpr WallTime kToday{1'800'000'000'000};

znode::CredentialTable table_with(const std::vector<Credential>& records) {
    std::vector<znode::CredentialTable::Entry> entries;
    entries.reserve(records.size());
    for (const auto& record : records) entries.push_back({record, Zxid{}});
    return znode::CredentialTable(std::move(entries));
}

TEST_CASE("a page ends where the first of its sources does", "[credentials]") {
    const auto print = [](char digit) { return std::string(64, digit); };
    const auto table = table_with({{.fingerprint = print('1'), .name = "a"}, {.fingerprint = print('7'), .name = "b"}});
    const MemberReports reports{
        {ServerId{1}, {.uses = {{print('1'), WallTime{5}, 2}, {print('2'), WallTime{5}}}, .next = print('6')}},
        {ServerId{2},
         {.file_tokens = {{print('8'), "reader"}},
          .uses = {{print('1'), WallTime{9}, 1}, {print('3'), WallTime{5}, 0, "CN=app"}}}}};
    const auto page = page_of(table, reports, "", 10);
    CHECK(page.next == print('6'));
    REQUIRE(page.listed.size() == 2);
    CHECK(page.listed[0].last_used == WallTime{9});
    CHECK(page.listed[0].connections == 3);
    CHECK(page.listed[1].credential.name == "CN=app");
    CHECK(page_of(table, reports, "", 1).next == print('3'));
}

TEST_CASE("a prefix that fits two ids, or an id and a name, selects nothing", "[credentials]") {
    const Listed one{{.fingerprint = "abcdef01" + std::string(56, '0'), .name = "one"}, true};
    const auto other = GENERATE(Listed{{.fingerprint = "abcdef01" + std::string(56, '1'), .name = "other"}, true},
                                Listed{{.fingerprint = std::string(64, '2'), .name = "abcdef01"}, true});
    const Revocation wanted{.name = "abcdef01"};
    REQUIRE(wanted.concerns(one.credential));
    REQUIRE(wanted.concerns(other.credential));
    CHECK(select(wanted, {one}, {}).size() == 1);
    CHECK_THROWS_AS(select(wanted, {one, other}, {}), Refusal);
}

TEST_CASE("a certificate that is or could be a voter's is not revoked", "[credentials]") {
    const MemberReports reports{{ServerId{1}, {.own_certificates = {{"key1", "CN=zk1"}, {"key", "CN=shared"}}}},
                                {ServerId{2}, {.own_certificates = {{"key2", "CN=shared"}}}},
                                {ServerId{4}, {.own_certificates = {{"key4", "CN=observer"}}}}};
    const std::vector<Voter> voters{
        {ServerId{1}, "zk1.example"}, {ServerId{2}, "zk2.example"}, {ServerId{3}, "zk3.example"}};
    const auto is_refused = [&](const std::string& key, const std::string& subject) {
        const auto kind = key.empty() ? Credential::Kind::kSubject : Credential::Kind::kCertificate;
        try {
            require_no_voter({{{.kind = kind, .fingerprint = key, .name = subject}}}, voters, reports);
        } catch (const Refusal&) {
            return true;
        }
        return false;
    };
    CHECK(is_refused("key1", "CN=zk1"));
    CHECK(is_refused("", "CN=zk1"));
    CHECK_FALSE(is_refused("its former key", "CN=zk1"));
    CHECK_FALSE(is_refused("key4", "CN=observer"));
    CHECK_FALSE(is_refused("", "CN=app"));
    for (const char* of_the_silent : {"CN=zk3.example", "O=Example,CN=ZK3", "CN=*.example", "CN=shared"})
        CHECK(is_refused("key3", of_the_silent));
}

TEST_CASE("tokens that have just ended go only when room is short, and never those of a file", "[credentials]") {
    std::vector<Credential> records{{.fingerprint = znode::fingerprint_of("ended"), .revoked = kToday},
                                    {.fingerprint = znode::fingerprint_of("in a file"), .revoked = WallTime{1}}};
    const MemberReports reports{{ServerId{1}, {.file_tokens = {{records[1].fingerprint, "reader"}}}}};
    CHECK(ended_tokens(table_with(records), reports, kToday, 10).empty());
    while (records.size() < znode::kCredentialsMax / 2)
        records.push_back({.fingerprint = znode::fingerprint_of(std::to_string(records.size()))});
    CHECK(ended_tokens(table_with(records), reports, kToday, 10) == std::vector{records[0].fingerprint});
}

}  // namespace
}  // namespace zabd::ops::credentials
