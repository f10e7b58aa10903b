#include "wire/contender_queue.hpp"

#include "tests/catch.hpp"

#include <map>
#include <string>
#include <vector>

namespace zabd::wire::queue_test {
namespace {

using Children = std::vector<std::string>;

const std::string kUuid = "01234567-89ab-cdef-0123-456789abcdef";
const std::string kHex = "0123456789abcdef0123456789abcdef";
const std::string kOtherHex = "ffffffffffffffff0123456789abcdef";

std::string lock_name(const std::string& number) { return "_c_" + kUuid + "-lock-" + number; }

std::vector<std::string> names_of(const std::vector<Contender>& contenders) {
    std::vector<std::string> names;
    for (const auto& contender : contenders) names.push_back(contender.name);
    return names;
}

/// The name of whom `name` waits for among `children`; "-" for nobody.
std::string blocker_of(const std::vector<std::string>& children, const std::string& name) {
    const auto blocker = ContenderQueue(children).place_of(name).blocker;
    return blocker.empty() ? "-" : blocker;
}

std::vector<Contender> ordered(const Children& children) { return ContenderQueue(children).contenders(); }

TEST_CASE("contenders stand in the order of their numbers, whatever their names begin with", "[wire][contenders]") {
    const auto goes_last = "_c_" + kOtherHex + "-lock-0000000012";
    const auto contenders = ordered({lock_name("0000000010"), "stranger", "lock-0000000009", goes_last});
    CHECK(names_of(contenders) == std::vector<std::string>{"lock-0000000009", lock_name("0000000010"), goes_last});
}

TEST_CASE("numbers tell the order until the counter wraps", "[wire][contenders]") {
    struct Case {
        const char* what;
        std::vector<std::string> names;
        bool tell;
    };
    const auto c = GENERATE(values<Case>({
        {"nobody", {}, true},
        {"different numbers", {"lock-0000000001", "lock-2147483647"}, true},
        {"a read lock under its owner's write lock", {"__WRIT__0000000003", "__READ__0000000003"}, true},
        {"a negative number", {"lock--2147483648"}, false},
        {"a number met twice", {"lock-2147483647", lock_name("2147483647")}, false},
    }));
    CAPTURE(c.what);
    CHECK(ContenderQueue(c.names).numbers_tell_order() == c.tell);
}

TEST_CASE("after the counter has wrapped, the czxid tells who came first", "[wire][contenders]") {
    ContenderQueue queue({"lock--2147483648", "lock-2147483647", "lock--2147483647", "lock-0000000000"});
    const std::map<std::string, Zxid> czxids{
        {"lock-2147483647", Zxid{1}}, {"lock--2147483648", Zxid{2}}, {"lock--2147483647", Zxid{3}}};
    queue.order_by_czxid(
        [&](const auto& name) { return czxids.contains(name) ? std::optional(czxids.at(name)) : std::nullopt; });
    const auto contenders = queue.contenders();
    CHECK(names_of(contenders) == std::vector<std::string>{"lock-2147483647", "lock--2147483648", "lock--2147483647"});
}

TEST_CASE("each waits for the one in front, and who shares for the nearest that does not", "[wire][contenders]") {
    const std::string first = "__READ__0000000001";
    const std::string second = "__READ__0000000002";
    const std::string writer = "__WRIT__0000000003";
    const std::string behind = "__READ__0000000004";
    const std::string last = "__READ__0000000005";
    const std::string last_writer = "__WRIT__0000000006";
    const std::vector<std::string> children{last_writer, last, behind, writer, second, first};
    CHECK(blocker_of(children, first) == "-");
    CHECK(blocker_of(children, second) == "-");
    CHECK(blocker_of(children, writer) == second);
    CHECK(blocker_of(children, behind) == writer);
    CHECK(blocker_of(children, last) == writer);
    CHECK(blocker_of(children, last_writer) == last);
}

TEST_CASE("a writer waits for the read lock that another one holds under its write lock", "[wire][contenders]") {
    const std::vector<std::string> children{"__WRIT__0000000004", "__READ__0000000003", "__WRIT__0000000003"};
    CHECK(blocker_of(children, "__WRIT__0000000004") == "__READ__0000000003");
}

TEST_CASE("a path that Curator and kazoo share is unsafe", "[wire][contenders]") {
    struct Case {
        const char* what;
        std::vector<std::string> names;
        bool unsafe;
    };
    const auto kazoo = kHex + "__lock__0000000001";
    const auto c = GENERATE_COPY(values<Case>({
        {"Curator alone", {lock_name("0000000001"), lock_name("0000000002")}, false},
        {"Curator and go-zk", {lock_name("0000000001"), "_c_" + kHex + "-lock-0000000002"}, false},
        {"kazoo alone", {kazoo, kHex + "__rlock__0000000002"}, false},
        {"Curator and kazoo", {lock_name("0000000002"), kazoo}, true},
        {"go-zk and kazoo", {"_c_" + kHex + "-lock-0000000002", kazoo}, true},
    }));
    CAPTURE(c.what);
    CHECK(ContenderQueue(c.names).mixes_blind_dialects() == c.unsafe);
}

TEST_CASE("a contender with a twin may share a path with kazoo", "[wire][contenders]") {
    const auto own = "_c_" + kUuid + "-lock-0000000002";
    const auto twin = "twin_c_" + kUuid + "-__lock__0000000003";
    const auto kazoo = kHex + "__lock__0000000001";
    const auto queue = ordered({twin, own, kazoo});
    REQUIRE(queue.size() == 2);
    CHECK(queue[1].name == own);
    CHECK(queue[1].twin == twin);
    CHECK(queue[0].twin.empty());
    CHECK_FALSE(ContenderQueue({twin, own, kazoo}).mixes_blind_dialects());
    CHECK(ContenderQueue({twin, own, kazoo, "lock-0000000004"}).mixes_blind_dialects());
    for (const auto& name : {own, kazoo, std::string("twin"), "twin_c_" + kUuid + "-", "twin" + own})
        CHECK_FALSE(is_twin(name));
}

TEST_CASE("a twin claims the first place unless kazoo or Go is ahead", "[wire][contenders]") {
    const auto own = lock_name("0000000002");
    const auto prefix = "twin_c_" + kUuid + "-";
    const auto first = prefix + "__lock__-0000000000";
    const auto numbered = prefix + "__lock__0000000002";
    const auto fitting = [&](const std::string& twin, const std::string& other) {
        return ContenderQueue({own, twin, other}).place_of(own).better_twin.value_or(twin);
    };
    CHECK(fitting(first, "lock-0000000001") == first);
    CHECK(fitting(first, kHex + "__lock__0000000004") == first);
    CHECK(fitting(first, "_c_" + kHex + "-lock-0000000004") == first);
    CHECK(fitting(first, kHex + "__lock__0000000001") == numbered);
    CHECK(fitting(numbered, kHex + "__lock__0000000001") == numbered);
    CHECK(fitting(first, "_c_" + kHex + "-lock-0000000001").empty());
    const std::string other = "_c_00000000-0000-0000-0000-000000000000-";
    const ContenderQueue queue({other + "lock-0000000000", "twin" + other + "__lock__0000000000", own, first});
    CHECK(queue.place_of(own).better_twin == numbered);  // or kazoo would list it before the holder
}

TEST_CASE("ZooKeeper repeats the highest number, so it tells no order", "[wire][contenders]") {
    CHECK_FALSE(ContenderQueue(Children{"__READ__2147483647", "__WRIT__2147483647"}).numbers_tell_order());
}

TEST_CASE("a lease is granted while fewer than its limit are before it", "[wire][contenders]") {
    using enum Place::State;
    const auto lease = [](std::size_t limit, char digit) { return "x-" + lease_base(limit) + "000000000" + digit; };
    ContenderQueue queue({"lease-0000000001", lease(2, '2'), lease(2, '3'), lease(5, '4'), "lock-0000000000"});
    CHECK(queue.place_of(lease(2, '2')).state == kGranted);
    CHECK(queue.place_of(lease(2, '3')).state == kBlocked);
    CHECK(queue.place_of(lease(5, '4')).state == kOtherLimit);
    CHECK(queue.remove("lease-0000000001") == std::vector<std::string_view>{lease(2, '3')});
    CHECK(queue.place_of(lease(2, '3')).state == kGranted);
}

}  // namespace
}  // namespace zabd::wire::queue_test
