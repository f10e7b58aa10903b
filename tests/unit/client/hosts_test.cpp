#include "client/hosts.hpp"

#include "tests/catch.hpp"

using zabd::client::ConnectionString;
using zabd::client::Host;

TEST_CASE("a connection string names servers and a chroot", "[client]") {
    struct Case {
        std::string text;
        std::vector<Host> hosts;
        std::string chroot;
    };
    const auto c = GENERATE(values<Case>({
        {"a", {{"a", 2181}}, ""},
        {"a:1,b:65535", {{"a", 1}, {"b", 65535}}, ""},
        {"127.0.0.1:2182,[::1]:2183,[fe80::1]", {{"127.0.0.1", 2182}, {"::1", 2183}, {"fe80::1", 2181}}, ""},
        {"a,b/app/one", {{"a", 2181}, {"b", 2181}}, "/app/one"},
        {"a/", {{"a", 2181}}, ""},
        {" a:1, b:2 ,\tc ", {{"a", 1}, {"b", 2}, {"c", 2181}}, ""},
        {"a:1, [::1]:2 /app", {{"a", 1}, {"::1", 2}}, "/app"},
        {"a,,b,", {{"a", 2181}, {"b", 2181}}, ""},
        {"a:,b", {{"a", 2181}, {"b", 2181}}, ""},
        {"::1:2182,fe80::1%eth0:2183", {{"::1", 2182}, {"fe80::1%eth0", 2183}}, ""},
    }));
    CAPTURE(c.text);
    const auto parsed = ConnectionString::parse(c.text);
    REQUIRE(parsed);
    CHECK(parsed->hosts == c.hosts);
    CHECK(parsed->chroot == c.chroot);
}

TEST_CASE("what is no connection string is refused with the part that is wrong", "[client]") {
    const auto* text =
        GENERATE("", " ", ",", ":2181", ":", "a:0", "a:65536", "a:21x", "a: 2181", "a b:1", "::1", "fe80::1", "[::1",
                 "[::1]2181", "[::1]:", "[]", "a/app/", "a//app", "/app", "a:1/app,b:1/app", "a/app,b/app",
                 "a/x/y, b/x/y,c/x/y", "a/app,b:2181", "a/app,10.0.0.2", "a/app,");
    CAPTURE(text);
    const auto parsed = ConnectionString::parse(text);
    REQUIRE(!parsed);
    CHECK(parsed.error().where.starts_with("connection string: "));
}
