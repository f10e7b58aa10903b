#include "wire/acl_text.hpp"

#include "tests/catch.hpp"

namespace zabd::wire {

TEST_CASE("permissions are letters", "[wire][acl]") {
    CHECK(permission_letters(kAllPermissions) == "cdrwa");
    CHECK(permission_letters(kRead | kAdmin) == "ra");
    CHECK(permission_letters(0).empty());
    CHECK(permission_letters(64 | kRead) == "r");
    CHECK(parse_permissions("arwr") == (kRead | kWrite | kAdmin));
    CHECK(parse_permissions("c") == kCreate);
    CHECK(parse_permissions("") == 0);
    CHECK_FALSE(parse_permissions("x"));
    CHECK_FALSE(parse_permissions("R"));
}

TEST_CASE("the id in an ACL's word may contain colons", "[wire][acl]") {
    const Acl entry{kDelete | kWrite, {"digest", "bob:hash"}};
    CHECK(acl_word(entry) == "digest:bob:hash:dw");
    const auto word = split_acl_word(acl_word(entry));
    REQUIRE(word);
    CHECK(word->id == entry.id);
    CHECK(word->letters == "dw");
    CHECK(split_acl_word("auth::r")->id == Id{"auth", ""});
    CHECK_FALSE(split_acl_word("world:r"));
    CHECK_FALSE(split_acl_word("r"));
}

}  // namespace zabd::wire
