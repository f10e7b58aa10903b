#include "znode/limit_rules.hpp"

#include "tests/catch.hpp"

#include <string>
#include <vector>

using namespace zabd;
using namespace zabd::znode;

TEST_CASE("a rule is written as it was read", "[znode][limits]") {
    const std::string text = GENERATE("requests=1000 bytes=1048576 for address 10.1.0.0/16", "sessions=0 for address *",
                                      "watches=5 for address 2001:db8::/32", "ephemerals=7 for subtree /with blank",
                                      "sessions=1 watches=2 for identity x509:CN=An App,O=Example");
    const auto rule = parse_limit_rule(" \t" + text + " ");
    REQUIRE(rule);
    CHECK(text_of(*rule) == text);
}

TEST_CASE("a bad rule says what is wrong with it", "[znode][limits]") {
    const auto [text, why] = GENERATE(table<std::string, std::string>({
        {"", "begins with a limit"},
        {"for address *", "begins with a limit"},
        {"requests=5", "ends with"},
        {"requests=5 for user bob", "ends with"},
        {"request=5 for address *", "is none of"},
        {"requests for address *", "is none of"},
        {"requests=0 for address *", "from 1 to"},
        {"watches=-1 for address *", "from 0 to"},
        {"bytes=1M for address *", "needs a number"},
        {"bytes=99999999999999999999 for address *", "needs a number"},
        {"bytes=1 bytes=2 for address *", "twice"},
        {"bytes=1 for address example.org", "not an address"},
        {"bytes=1 for address", "not an address"},
        {"bytes=1 for identity bob", "not digest:USER"},
        {"bytes=1 for identity sasl:a\nb=c", "\\x0a"},
        {"bytes=1 for subtree jobs", "not a path"},
        {"sessions=1 for subtree /jobs", "no sessions"},
    }));
    CAPTURE(text);
    const auto rule = parse_limit_rule(text);
    REQUIRE_FALSE(rule);
    CHECK(rule.error().where.find(why) != std::string::npos);
}

TEST_CASE("a bad line costs only itself", "[znode][limits]") {
    const auto parsed = parse_limit_rules(
        "\xef\xbb\xbf# ours\r\na=requests=1 for address *\r\n\r\nno rule\na=requests=2 for address *\nb = watches=3 "
        "for subtree /b");
    CHECK(text_of(parsed.rules) == "a=requests=1 for address *\nb=watches=3 for subtree /b\n");
    CHECK(parsed.fault == "line 4: it does not begin with NAME=");
}

TEST_CASE("a client belongs to the tenants that its address and identities name", "[znode][limits]") {
    using Names = std::vector<std::string>;
    const std::vector<wire::Id> who{{"ip", "10.1.2.3"}, {"digest", "ann:hash"}, {"digest", "bob:hash"}, {"super", ""}};
    const auto [tenant, names] = GENERATE(table<std::string, Names>({
        {"address 10.1.0.0/16", Names{"10.1.0.0/16"}},
        {"address 10.2.0.0/16", Names{}},
        {"address *", Names{"10.1.2.3"}},
        {"identity digest:ann", Names{"digest:ann:hash"}},
        {"identity digest:an", Names{}},
        {"identity digest:*", Names{"digest:ann:hash", "digest:bob:hash"}},
        {"identity sasl:*", Names{}},
        {"subtree /", Names{}},
    }));
    CAPTURE(tenant);
    CHECK(tenants_of(parse_limit_rule("requests=1 for " + tenant).value(), who) == names);
}
