#include "net/sasl/exchange.hpp"
#include "net/sasl/jaas.hpp"
#include "net/sasl/principal.hpp"
#include "tests/catch.hpp"

using namespace zabd::sasl;

TEST_CASE("a JAAS file is read as people write it", "[sasl]") {
    const auto jaas = parse_jaas(
        "\xef\xbb\xbf// users\r\nServer {\r\n  a.b.DigestLoginModule required /* two\nlines */\r\n"
        "  user_bob = \"a;b}//c\" user_ann=\"q\\\"\\\\\" debug=true;\r\n  Other optional user_c='d';};\n"
        "Client{com.sun.security.auth.module.Krb5LoginModule required keyTab=\"/k\" principal=\"a/b@C\" user_x=y;};",
        "jaas");
    REQUIRE(jaas);
    CHECK(jaas->at("Server").for_server().passwords ==
          std::map<std::string, std::string>{{"bob", "a;b}//c"}, {"ann", "q\"\\"}, {"c", "d"}});
    CHECK(jaas->at("Client").for_client().kerberos.value().keytab == "/k");
    CHECK(jaas->at("Client").for_server().passwords.empty());
}

TEST_CASE("an error in a JAAS file names the line and no password", "[sasl]") {
    const auto [text, error] = GENERATE(table<std::string, std::string>({
        {"Server {\n M required\n user_a=\"hush\"\n};", "jaas:4: expected a word, or a ; is missing"},
        {"Server {\n M required user_a=\"hush;\n};", "jaas:2: a quote is not closed"},
        {"Server {\n M required user_a hush;\n};", "jaas:2: expected ="},
        {"Server { M required; }", "jaas:1: expected ;"},
    }));
    CHECK(parse_jaas(text, "jaas").error().where == error);
}

TEST_CASE("properties in a JAAS file are filled in as Java does it", "[sasl]") {
    const auto [written, meant] = GENERATE(table<std::string, std::string>({
        {"${a}", "${b}"},
        {"x${b}${/}${b}y${empty}", "x2/2y"},
        {"$b ${{b}} ${b} ${b", "$b ${{b}} 2 ${b"},
        {"\\101\\618", "A18"},
        {"", ""},
        {"${unset}", "jaas:2: user_a has a ${name} that is not set. Set it with the flag -Dname=value"},
        {"${empty}", "jaas:2: user_a has a ${name} that is empty"},
    }));
    const auto jaas = parse_jaas("Server {\n M required user_a=\"" + written + "\"; };", "jaas").value();
    const auto section = jaas.at("Server").expanded({{"a", "${b}"}, {"b", "2"}, {"empty", ""}});
    CHECK((section ? section->for_server().passwords.at("a") : section.error().where) == meant);
}

TEST_CASE("only principals of the own realm are shortened, or members", "[sasl]") {
    const auto [user, id, member] = GENERATE(table<std::string, std::string, bool>({
        {"zk/DB1@HERE", "zk", true},
        {"zk/shared@HERE", "zk", true},
        {"zk/db2@HERE", "zk", false},
        {"db1@HERE", "db1", false},
        {"zk/db1@THERE", "zk/db1@THERE", false},
        {"zk/db1/x@HERE", "zk/db1/x@HERE", false},
        {"zk\\/db1@HERE", "zk\\/db1@HERE", false},
        {"zk/@HERE", "zk/@HERE", false},
    }));
    const Step login{.user = user, .server_principal = "zk/shared@HERE"};
    CHECK(id_of(login, {.removes_host = true, .removes_realm = true}) == id);
    CHECK(id_of(login, {}) == user);
    CHECK(is_member(login, {"db1"}) == member);
}

TEST_CASE("with DIGEST-MD5 both sides prove that they know the password", "[sasl]") {
    const std::string user = GENERATE("bob", "bob@example.com", "J\xc3\xbcrgen");
    const bool forged = GENERATE(false, true);
    const zabd::sasl::ServerOptions options{.passwords = {{user, "secret"}}};
    const auto server = server_exchange(options);
    const auto client = client_exchange({.user = user, .password = "secret"}, "host");
    const auto challenge = server->step(client->step({}).value().token).value();
    auto last = server->step(client->step(challenge.token).value().token).value();
    CHECK(last.done);
    CHECK(last.user == user);
    if (forged) last.token.back() ^= 1;
    CHECK(client->step(last.token).has_value() == !forged);
    CHECK_FALSE(server->step("more"));
}
