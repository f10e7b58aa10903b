#include "recipes/service_edits.hpp"

#include "recipes/service_instance.hpp"
#include "tests/catch.hpp"

#include <string>

namespace zabd::recipes {
namespace {

std::string web_at(std::int32_t port, bool enabled = true) {
    return to_json({.name = "web", .id = "w1", .port = port, .enabled = enabled});
}

ServiceEdits edits_after(const std::string& written) {
    ServiceEdits edits;
    CHECK(edits.outgoing(written) == written);
    edits.applied();
    return edits;
}

}  // namespace

TEST_CASE("an instance that another has disabled stays so until another enables it", "[recipes][service]") {
    auto edits = edits_after(web_at(80));
    CHECK(edits.observe(web_at(80, false)));
    CHECK(edits.outgoing(web_at(81)) == web_at(81, false));
    edits.applied();
    CHECK(edits.observe(web_at(81)));
    CHECK(edits.outgoing(web_at(82)) == web_at(82));
}

TEST_CASE("the owner's own write is no edit, even if its reply is lost", "[recipes][service]") {
    auto edits = edits_after(web_at(80));
    CHECK(edits.observe(edits.outgoing(web_at(81, false))));
    CHECK(edits.outgoing(web_at(81)) == web_at(81));
}

TEST_CASE("an edit is undone only if the node no longer leads to the instance", "[recipes][service]") {
    CHECK(edits_after(web_at(80)).observe(to_json({.name = "web", .id = "w1", .port = 80, .payload = "7"})));
    CHECK_FALSE(edits_after(web_at(80)).observe(web_at(81)));
    CHECK_FALSE(edits_after(web_at(80)).observe("no JSON"));

    auto edits = edits_after(web_at(80));
    CHECK_FALSE(edits.observe(R"({"enabled": false})"));
    CHECK(edits.outgoing(web_at(80)) == web_at(80, false));
}

}  // namespace zabd::recipes
