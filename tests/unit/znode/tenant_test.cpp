#include "znode/tenant.hpp"

#include "tests/catch.hpp"
#include "tests/unit/znode/leader.hpp"
#include "znode/tenants.hpp"

#include <algorithm>
#include <map>
#include <random>

namespace zabd::znode {
namespace {

TEST_CASE("a tenant's record reads the same however its lines end", "[tenant]") {
    static const std::string clean =
        "subtree=/a b\nmanage=x509:CN=Ann B,O=A=B\nread=ip:10.0.0.0/8\nrequests=5\nquota-bytes=0\n";
    const auto text =
        GENERATE(std::string(clean), "\xef\xbb\xbf" + clean,
                 std::string("# ours\r\nsubtree = /a b \r\n\r\nread=x509:CN=Ann B,O=A=B\r\nread=ip:10.0.0.0/8\r\n"
                             "manage=x509:CN=Ann B,O=A=B\r\nwatches=1\nwatches=none\nquota-bytes=0\nrequests=5"));
    const auto [tenant, fault] = parse_tenant("a", text);
    CHECK(fault == std::nullopt);
    CHECK(text_of(tenant) == clean);
}

TEST_CASE("a wrong record is refused with its cause", "[tenant]") {
    const auto [text, cause] = GENERATE(table<std::string, std::string>({
        {"", "subtree=PATH is missing"},
        {"subtree=a", "line 1: 'a' is not a path"},
        {"subtree=/", "cannot be / or in /zookeeper"},
        {"subtree=/zookeeper/quota", "cannot be / or in /zookeeper"},
        {"subtree=/a\nsubtree=/b", "line 2: a tenant has one subtree"},
        {"subtree=/a\nread=ann", "'ann' is none of x509:SUBJECT"},
        {"subtree=/a\nread=auth:", "is none of"},
        {"subtree=/a\nread=sasl:", "is none of"},
        {"subtree=/a\nread=token:operator", "is none of"},
        {"subtree=/a\nread=digest:ann:password", "with the hash and not the password"},
        {"subtree=/a\nrequests=0", "'requests=0' needs a number from 1"},
        {"subtree=/a\nreed=sasl:ann", "'reed' is none of"},
    }));
    CAPTURE(text);
    const auto fault = parse_tenant("a", text).fault.value_or("");
    CAPTURE(fault);
    CHECK(fault.contains(cause));
    CHECK_FALSE(fault.contains("ann:password"));
}

/// As a server without tenants would have let anybody store it.
void store_unchecked(Leader& leader, wire::OpCode type, const std::string& body) {
    ++leader.context.zxid.value;
    REQUIRE(apply({.zxid = leader.context.zxid, .type = type}, body, leader.state, leader.changes));
}

TEST_CASE("the tenants in force depend only on the stored records, also if these overlap", "[tenant]") {
    std::mt19937 random(GENERATE(range(1U, 20U)));
    const std::vector<std::string> paths{"/a", "/a/b", "/a/b/c", "/ab", "/b/c", "wrong"};
    Leader leader;
    store_unchecked(leader, wire::OpCode::kCreate, wire::encoded(wire::CreateTxn{kTenantsPath, "", kOpen, false, 1}));
    std::map<std::string, std::string> subtrees;
    std::int32_t creations = 0;
    for (int step = 1; step < 60; ++step) {
        const std::string name(1, static_cast<char>('p' + random() % 5));
        const auto path = record_path(name), subtree = paths.at(random() % paths.size());
        const auto record = "subtree=" + subtree + "\nread=sasl:" + name;
        if (subtrees.emplace(name, subtree).second) {
            store_unchecked(leader, wire::OpCode::kCreate,
                            wire::encoded(wire::CreateTxn{path, record, kOpen, false, ++creations}));
        } else if (random() % 2 == 0) {
            subtrees[name] = subtree;
            store_unchecked(leader, wire::OpCode::kSetData, wire::encoded(wire::SetDataTxn{path, record, step}));
        } else {
            subtrees.erase(name);
            store_unchecked(leader, wire::OpCode::kDelete, wire::encoded(wire::DeleteTxn{path}));
        }
        leader.state.check_invariants();
        for (const auto& asked : paths) {
            std::optional<std::pair<std::size_t, std::string>> first;
            for (const auto& [each, top] : subtrees)
                if (top != "wrong" && is_at_or_below(asked, top))
                    first = std::min(first.value_or(std::pair(SIZE_MAX, "")), std::pair(top.size(), each));
            const auto* found = leader.state.tenants.covering(asked);
            CHECK((found ? found->name : "") == (first ? first->second : ""));
        }
    }
}

}  // namespace
}  // namespace zabd::znode
