#include "config/key_table.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::config;

TEST_CASE("the most specific row is found for a key", "[config]") {
    KeyTable keys;
    keys.ignore("meaning", "reason", "a.* a.b.* a.b.c");
    CHECK(keys.find("a.x")->name == "a.*");
    CHECK(keys.find("a.b.x")->name == "a.b.*");
    CHECK(keys.find("a.b.c")->name == "a.b.c");
    CHECK(keys.find("a.") == nullptr);
}

TEST_CASE("a key has the traits of all rows and marks that match it", "[config]") {
    bool field = false;
    KeyTable keys;
    keys.add("a.b", as_flag(field), "meaning", {.restricts = true});
    keys.mark("a.*", {.controls_access = true});
    CHECK(keys.has("a.b", &KeyTraits::restricts));
    CHECK(keys.has("a.b", &KeyTraits::controls_access));
    CHECK(keys.has("a.c", &KeyTraits::controls_access));
    CHECK_FALSE(keys.has("a.c", &KeyTraits::restricts));
    CHECK(keys.find("a.c") == nullptr);
}

TEST_CASE("a key is suggested for a name that is at most two edits away", "[config]") {
    KeyTable keys;
    CHECK(keys.similar_to("tiktime").empty());
    keys.ignore("meaning", "reason", "dataDir tickTime");
    CHECK(keys.similar_to("tiktime") == "tickTime");
    CHECK(keys.similar_to("tkTim").empty());
}
