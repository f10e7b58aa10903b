#include "base/text.hpp"
#include "core/inspect/tenant_queries.hpp"
#include "core/inspect/used_paths.hpp"
#include "tests/unit/core/tenants/teams.hpp"
#include "wire/tenant_query.hpp"

#include <map>
#include <random>

namespace zabd::core::test::tenants {
namespace {

using QuestionKind = wire::TenantQuestion::Kind;

wire::TenantAnswer answer_to(Teams& teams, const Server::Session& session, const wire::TenantQuestion& question) {
    const auto reply =
        teams.reply(session, reading(std::string(wire::kTenantQueryPrefix) + hex_of_bytes(wire::encoded(question))));
    REQUIRE(reply.header.error == ErrorCode::kOk);
    return wire::decoded<wire::TenantAnswer>(wire::Decoder(reply.body).get_counted().value()).value();
}

/// The watches of each client that the record would shut out, over all pages.
std::map<SessionId, std::int64_t> shut_out_by(Teams& teams, const std::string& name, const std::string& record) {
    std::map<SessionId, std::int64_t> clients;
    for (wire::TenantQuestion question{QuestionKind::kShutOut, name, record};;) {
        const auto page = answer_to(teams, teams.super, question);
        REQUIRE(page.error == ErrorCode::kOk);
        for (const auto& client : page.clients) clients[client.session] += client.watches;
        if (!page.more) return clients;
        question.from = page.next;
    }
}

}  // namespace

TEST_CASE("no noted path is forgotten, and one is certain only if it was used", "[core][tenants]") {
    std::mt19937 random(GENERATE(range(1U, 101U)));
    const auto any_path = [&] {
        std::string path;
        for (auto depth = 1 + random() % 4; depth != 0; --depth)
            path += "/" + std::string(random() % 16 == 0 ? 100 : 1 + random() % 2, "abc"[random() % 3]);
        return path;
    };
    UsedPaths used;
    std::map<bool, std::vector<std::string>> noted;
    for (auto count = random() % 20; count != 0; --count) {
        const bool write = random() % 2 == 0;
        used.note(noted[write].emplace_back(any_path()), write, Instant{});
    }
    for (int i = 0; i < 100; ++i) {
        const auto subtree = any_path();
        const auto has = [&](bool write) {
            return std::ranges::any_of(noted[write],
                                       [&](const auto& one) { return znode::is_at_or_below(one, subtree); });
        };
        const auto use = used.in(subtree);
        REQUIRE((use.read || !has(false)));
        REQUIRE((use.written || !has(true)));
        REQUIRE((!use.is_certain || has(false) || has(true)));
    }
}

TEST_CASE("a client with many paths in its own subtree has not used its sibling", "[core][tenants]") {
    UsedPaths used;
    for (const auto* path : {"/", "/teams", "/teams/mail", "/zookeeper/config"}) used.note(path, false, Instant{});
    for (int i = 0; i < 1000; ++i)
        used.note("/teams/mail/" + std::to_string(i % 40) + "/" + std::to_string(i), true, {});
    CHECK(used.in("/teams/mail").is_certain);
    CHECK(!used.in("/teams/shop").read);
    CHECK(!used.in("/teams/mailbox").written);
}

TEST_CASE("a quiet client of a busy server is among those that a tenant shuts out", "[core][tenants]") {
    Teams teams(default_options(), "");
    teams.must(teams.super, creation("/a"));
    teams.must(teams.super, creation("/b"));
    for (std::size_t i = 0; i < 2 * Loads::kExactPerSecond; ++i) teams.must(teams.neighbour, reading("/b"));
    for (const auto& quiet : {teams.reader, teams.writer, teams.owner}) teams.must(quiet, reading("/a"));
    CHECK(shut_out_by(teams, "a", "subtree=/a\nread=x509:CN=owner") ==
          std::map<SessionId, std::int64_t>{{teams.reader.id, 0}, {teams.writer.id, 0}});
}

TEST_CASE("watches are counted over pages", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    constexpr std::int64_t kWatches = 2 * TenantQueries::kPageItems + 1;
    for (std::int64_t i = 0; i < kWatches; ++i) {
        const auto path = "/teams/shop/" + std::to_string(i);
        REQUIRE(teams.error(teams.writer, asked(OpCode::kExists, wire::ReadRequest{path, true})) == ErrorCode::kNoNode);
    }
    teams.must(teams.reader, reading("/teams/shop", true));
    CHECK(shut_out_by(teams, "shop", "subtree=/teams/shop\nmanage=x509:CN=owner") ==
          std::map<SessionId, std::int64_t>{{teams.writer.id, kWatches}, {teams.reader.id, 1}});

    wire::TenantUsage sum;
    int pages = 0;
    wire::TenantQuestion question{QuestionKind::kUsage, "shop"};
    for (bool more = true; more; ++pages) {
        const auto page = answer_to(teams, teams.reader, question);
        sum.sessions += page.usage.sessions;
        sum.watches += page.usage.watches;
        question.from = page.next;
        more = page.more;
    }
    CHECK(pages >= 3);
    CHECK(sum.sessions == 2);
    CHECK(sum.watches == kWatches + 1);
}

TEST_CASE("a neighbour's answers do not depend on the tenant's tree", "[core][tenants]") {
    Teams teams;
    const auto answers = [&] {
        std::string all;
        for (std::int32_t kind = 0; kind < 8; ++kind)
            for (const auto* text : {"/teams/shop", "/teams/shop/a", "/teams/shop/a/b", "subtree=/teams/shop"})
                for (const std::int32_t permission : {0, 1, 2, 4, 8, 16, 31, -1})
                    for (const auto& as : {std::vector<std::string>{}, std::vector<std::string>{"x509:CN=owner"}})
                        all += wire::encoded(
                            answer_to(teams, teams.neighbour, {QuestionKind(kind), "shop", text, permission, as}));
        return all;
    };
    const auto before = answers();
    teams.create_top();
    teams.must(teams.owner, creation("/teams/shop/a", "data", {}, {{wire::kRead, {"ip", "10.0.0.1"}}}));
    CHECK(answers() == before);
    CHECK(!before.contains("CN=owner"));
}

TEST_CASE("Z-99: deleting a record does not open its subtree by a slip", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    const auto record = znode::record_path("shop");
    CHECK(teams.error(teams.super, deletion(record)) == ErrorCode::kNotEmpty);
    CHECK(teams.error(teams.super, multi_of({deletion(record), deletion("/teams/shop")})) == ErrorCode::kNotEmpty);
    CHECK(teams.error(teams.super, asked(OpCode::kRemoveRecursive, wire::RemoveRecursiveRequest{record, 9})) ==
          ErrorCode::kNotEmpty);
    CHECK(teams.error(teams.neighbour, reading("/teams/shop")) == ErrorCode::kNoAuth);
    if (GENERATE(false, true)) {
        teams.remove_shop();
        teams.must(teams.neighbour, reading("/teams/shop"));
    } else {
        teams.must(teams.super, multi_of({deletion("/teams/shop"), deletion(record)}));
        CHECK(teams.error(teams.neighbour, reading("/teams/shop")) == ErrorCode::kNoNode);
    }
}

}  // namespace zabd::core::test::tenants
