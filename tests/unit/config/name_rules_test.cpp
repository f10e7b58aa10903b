#include "config/name_rules.hpp"

#include "tests/catch.hpp"

#include <string>

// tests/e2e/test_name_rules.py shows such rules beside ZooKeeper.
TEST_CASE("rules make the short name of a principal", "[config][name_rules]") {
    const auto [rules, user, id] = GENERATE(table<std::string, std::string, std::string>({
        {"DEFAULT", "ann/web@HERE", "ann"},
        {"DEFAULT", "ann@THERE", "ann@THERE"},
        {"", "ann@HERE", "ann@HERE"},
        {"RULE:[1:$1@$0](.*@THERE)s/@.*//\nDEFAULT", "ann@THERE", "ann"},
        {"RULE:[1:$1@$0](.*@THERE)s/@.*//", "ann@THERE.TOO", "ann@THERE.TOO"},
        {"RULE:[1:$1@$0](.*@THERE)s/@.*//", "ann/web@THERE", "ann/web@THERE"},
        {"RULE:[2:$1](nn|jn)s/.*/hdfs/RULE:[2:$2-$1]", "jn/web@HERE", "hdfs"},
        {"RULE:[2:$1](nn|jn)s/.*/hdfs/RULE:[2:$2-$1]", "dn/web@HERE", "web-dn"},
        {"RULE:[1:$1]s/(a)(x)?(n)/$3$2\\$$1/", "annan@HERE", "n$anan"},
        {"RULE:[1:$1]s/n/m/g", "annan@HERE", "ammam"},
        {"RULE:[1:$1]s/.*/x/g", "ann@HERE", "xx"},
        {"RULE:[1:$1@$0] DEFAULT", "ann@HERE", "ann@HERE"},
    }));
    CAPTURE(rules, user);
    const zabd::sasl::IdOptions options{true, true, zabd::config::parse_name_rules(rules).value()};
    CHECK(zabd::sasl::id_of({.user = user, .server_principal = "zk/a@HERE"}, options) == id);
}

TEST_CASE("rules that cannot be followed as in Java are an error", "[config][name_rules]") {
    const auto [rules, error] = GENERATE(table<std::string, std::string>({
        {"RULE:[1:$1]s/a/b//L", "has a rule that is neither DEFAULT nor"},
        {"default", "has a rule that is neither DEFAULT nor"},
        {"RULE:[1:$2]", "has a $ that names no part"},
        {"RULE:[1:$1$]", "has a $ that names no part"},
        {"RULE:[1:$1](*)", "has a pattern that is wrong"},
        {"RULE:[1:$1]s/(?<=a)b/c/", "has a pattern that is wrong"},
        {"RULE:[1:$1]([a-z&&[^b]]+)", "has a pattern that is wrong"},
        {"RULE:[1:$1]s/a/$1/", "has a $ that names no group"},
    }));
    CAPTURE(rules);
    CHECK(zabd::config::parse_name_rules(rules).error().where.substr(0, error.size()) == error);
}
