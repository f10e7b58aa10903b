#include "server/hot_restart/handover.hpp"

#include "tests/catch.hpp"

#include <fcntl.h>

#include <string>
#include <utility>
#include <vector>

namespace zabd::server::hot_restart {
namespace {

Descriptor any_file() { return Descriptor(::open("/dev/null", O_RDONLY | O_CLOEXEC)); }

std::vector<Descriptor> files(std::size_t count) {
    std::vector<Descriptor> descriptors;
    for (std::size_t n = 0; n < count; ++n) descriptors.push_back(any_file());
    return descriptors;
}

Handover example() {
    Handover handover{.listening = files(1), .zxid = Zxid::of(2, 7), .clients = {}};
    HandedClient client;
    client.connection = {.socket = any_file(), .ipv6 = true, .received = "abc", .unsent = "defg"};
    client.client = {.address = "10.0.0.1",
                     .port = 4711,
                     .established_ms = 1'700'000'000'000,
                     .session = SessionId{0x1000000000000007},
                     .timeout_ms = 30'000,
                     .has_read_only_flag = true,
                     .accepts_read_only = false,
                     .keyed_password = true,
                     .identities = {{"ip", "10.0.0.1"}, {"digest", "ann:hash"}},
                     .watches = {{"/a", 0}, {"/b", 3}}};
    handover.clients.push_back(std::move(client));
    return handover;
}

/// What example() was in the first release that could hand over.
std::string format_1() {
    std::string bytes;
    const std::string_view hex =
        "00000001000000020000000700000001010000000361626300000004646566670000000831302e302e302e31000012670000"
        "018bcfe56800100000000000000700007530010001000000020000000269700000000831302e302e302e3100000006646967"
        "65737400000008616e6e3a6861736800000002000000022f6100000000000000022f6200000003";
    for (std::size_t i = 0; i + 1 < hex.size(); i += 2)
        bytes.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
    return bytes;
}

TEST_CASE("format 1 of a handover is written and read as ever", "[server][hot_restart]") {
    CHECK(encoded_handover(example()) == format_1());
    REQUIRE(handed_descriptors(format_1()) == 2);
    const auto read = decode_handover(format_1(), files(2));
    REQUIRE(read);
    REQUIRE(read->listening.size() == 1);
    CHECK(read->listening.front().valid());
    CHECK(read->zxid == Zxid::of(2, 7));
    REQUIRE(read->clients.size() == 1);
    CHECK(encoded_handover(*read) == format_1());
}

TEST_CASE("the recorded epochs follow format 1", "[server][hot_restart]") {
    auto handover = example();
    handover.recorded = {3, 5};
    const auto bytes = encoded_handover(handover);
    CHECK(bytes.starts_with(format_1()));
    CHECK(decode_handover(bytes, files(2))->recorded == handover.recorded);
    CHECK(decode_handover(format_1(), files(2))->recorded == wire::RecordedEpochs{});
}

TEST_CASE("more listening sockets are announced in an optional tail", "[server][hot_restart]") {
    auto handover = example();
    handover.recorded = GENERATE(wire::RecordedEpochs{}, wire::RecordedEpochs{3, 5});
    const auto with_one = encoded_handover(handover);
    handover.listening = files(3);
    const auto bytes = encoded_handover(handover);
    CHECK(bytes.starts_with(with_one));
    CHECK(descriptors_of(handover).size() == 2);
    const auto read = decode_handover(bytes, files(2)).value();
    CHECK(read.listening.size() == 3);
    CHECK(read.recorded == handover.recorded);
}

TEST_CASE("what clients use of Keeper's protocol is handed over in an optional tail", "[server][hot_restart]") {
    using Keeper = core::ClientImage::Keeper;
    auto handover = example();
    const auto keeper = GENERATE(Keeper{}, Keeper{.wide_xids = true}, Keeper{.expected = true});
    handover.clients.front().client.keeper = keeper;
    const auto bytes = encoded_handover(handover);
    CHECK(bytes.starts_with(format_1()));
    CHECK(decode_handover(bytes, files(2))->clients.front().client.keeper == keeper);
}

TEST_CASE("ticket keys are handed over in an optional tail", "[server][hot_restart]") {
    auto handover = example();
    handover.ticket_keys = "keys";
    const auto bytes = encoded_handover(handover);
    CHECK(bytes.starts_with(format_1()));
    const auto read = decode_handover(bytes, files(2)).value();
    CHECK(read.ticket_keys == "keys");
    CHECK(read.listening.size() == 1);
    CHECK(read.recorded == wire::RecordedEpochs{});
}

TEST_CASE("a handover that is cut off, or of a later format, is an error", "[server][hot_restart]") {
    const auto whole = format_1();
    for (std::size_t size = 0; size < whole.size(); ++size)
        CHECK_FALSE(decode_handover(whole.substr(0, size), files(2)));
    auto later = whole;
    later[3] = 2;
    CHECK(handed_descriptors(later) == 0);
    CHECK_FALSE(decode_handover(later, {}));
    const auto refused = decode_handover(std::string("\0\0\0\2\0\0\0\x11zabd 1.4 or later...", 28), {});
    REQUIRE_FALSE(refused);
    CHECK_THAT(refused.error().where, Catch::Matchers::ContainsSubstring("does not know: use zabd 1.4 or later"));
    CHECK_FALSE(decode_handover(whole, files(1)));
}

}  // namespace
}  // namespace zabd::server::hot_restart
