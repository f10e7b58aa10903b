// Requests are taken apart strictly: what is not understood is refused, with words that say what.
#include "admin/body.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::admin {
namespace {

using Catch::Matchers::ContainsSubstring;

/// What the caller is told; empty: nothing is wrong.
template <class Action>
std::string complaint(Action action) {
    try {
        action();
        return "";
    } catch (const BadRequest& wrong) {
        return wrong.message;
    }
}

TEST_CASE("a body's members are given out by name and type", "[admin][body]") {
    Body body(R"({"flag": true, "number": -3, "text": "a\u0000b", "data": {"format": "hex", "value": "00ff"},
                  "acl": [{"scheme": "digest", "id": "ben:7RJfAeIvrl4zdj6sS2fXrQHDvHM=", "perms": "rw"}]})");
    CHECK(body.flag("flag") == true);
    CHECK(body.number("number", -5, 5) == -3);
    CHECK(body.text("text") == std::string("a\0b", 3));
    CHECK(body.data("data") == std::string("\x00\xff", 2));
    const wire::AclList acl{{.permissions = wire::kRead | wire::kWrite,
                             .id = {.scheme = "digest", .id = "ben:7RJfAeIvrl4zdj6sS2fXrQHDvHM="}}};
    CHECK(body.acl("acl") == acl);
    CHECK_FALSE(body.text("absent"));
    CHECK(complaint([&] { body.finish(); }).empty());
}

TEST_CASE("a body that is no object of known members is refused", "[admin][body]") {
    struct Case {
        std::string text, complaint;
    };
    const auto c = GENERATE(values<Case>({
        {"", "not JSON"},
        {"{", "not JSON"},
        {"{} {}", "not JSON"},
        {"\xff", "not JSON"},
        {"{\"a\": \"\xff\"}", "not JSON"},
        {"[]", "must be a JSON object"},
        {"null", "must be a JSON object"},
        {R"({"text": "a", "text": "b"})", "repeats the member text"},
        {R"({"data": {"format": "text", "value": "a", "value": "b"}})", "repeats the member value"},
        {R"({"unknown": 1})", "unknown member: unknown"},
        {R"({"data": {"format": "text", "value": "a", "length": 1}})", "unknown member: data.length"},
        {R"({"data": {"format": "text", "value": "a", "size": 2, "truncated": true}})", "data is truncated"},
        {R"({"acl": [{"scheme": "world", "id": "anyone", "perms": "r", "extra": 1}]})", "acl[0].extra"},
        {"{\"unknown\": " + std::string(100, '[') + std::string(100, ']') + "}", "too deeply"},
        {"{\"unknown\": " + std::string(1 << 20, '['), "too deeply"},
    }));
    CAPTURE(c.text.substr(0, 80));
    const auto told = complaint([&] {
        Body body(c.text);
        static_cast<void>(body.text("text"));
        static_cast<void>(body.data("data"));
        static_cast<void>(body.acl("acl"));
        body.finish();
    });
    CHECK_THAT(told, ContainsSubstring(c.complaint));
}

TEST_CASE("a member of another type or out of range is refused", "[admin][body]") {
    const auto value =
        GENERATE(as<std::string>(), "1.5", "\"1\"", "null", "true", "6", "-6", "18446744073709551615", "1e2", "[]");
    CAPTURE(value);
    Body body("{\"n\": " + value + "}");
    CHECK_THAT(complaint([&] { static_cast<void>(body.number("n", -5, 5)); }), ContainsSubstring("n must be"));
}

TEST_CASE("data and ACLs that are none are refused", "[admin][body]") {
    struct Case {
        std::string text, complaint;
    };
    const auto c = GENERATE(values<Case>({
        {R"({"data": "a"})", "data must be an object"},
        {R"({"data": null})", "data must be an object"},
        {R"({"data": {"value": "a"}})", "data.format must be"},
        {R"({"data": {"format": "auto", "value": "a"}})", "data.format must be"},
        {R"({"data": {"format": "text"}})", "data.value is missing"},
        {R"({"data": {"format": "text", "value": 1}})", "data.value must be a string"},
        {R"({"data": {"format": "hex", "value": "0"}})", "data.value is not valid hex"},
        {R"({"data": {"format": "json", "value": "{"}})", "data.value is not valid json"},
        {R"({"acl": {}})", "acl must be an array"},
        {R"({"acl": [1]})", "acl[0] must be an object"},
        {R"({"acl": [{"scheme": "world", "id": "anyone"}]})", "acl[0] needs"},
        {R"({"acl": [{"scheme": "world", "id": "anyone", "perms": "z"}]})", "acl[0].perms"},
    }));
    CAPTURE(c.text);
    Body body(c.text);
    const auto told = complaint([&] {
        static_cast<void>(body.data("data"));
        static_cast<void>(body.acl("acl"));
    });
    CHECK_THAT(told, ContainsSubstring(c.complaint));
}

TEST_CASE("parameters are checked like members", "[admin][body]") {
    http::Request request;
    request.query = {{"yes", "true"}, {"bare", ""}, {"no", "false"}, {"n", "17"},
                     {"bad", "1x"},   {"two", "1"}, {"two", "2"}};
    Parameters parameters(request);
    CHECK(parameters.flag("yes"));
    CHECK(parameters.flag("bare"));
    CHECK_FALSE(parameters.flag("no"));
    CHECK_FALSE(parameters.flag("absent"));
    CHECK(parameters.number("n", 0, 17) == 17);
    CHECK_FALSE(parameters.number("absent", 0, 1));
    CHECK_THAT(complaint([&] { static_cast<void>(parameters.number("n", 0, 16)); }), ContainsSubstring("from 0 to 16"));
    CHECK_THAT(complaint([&] { static_cast<void>(parameters.flag("n")); }), ContainsSubstring("must be true or false"));
    CHECK_THAT(complaint([&] { static_cast<void>(parameters.text("two")); }), ContainsSubstring("repeated"));
    CHECK_THAT(complaint([&] { parameters.finish(); }), ContainsSubstring("unknown parameter: bad"));
    CHECK_THAT(complaint([&] { static_cast<void>(parameters.number("bad", 0, 9)); }), ContainsSubstring("bad must be"));
    CHECK(complaint([&] { parameters.finish(); }).empty());
}

}  // namespace
}  // namespace zabd::admin
