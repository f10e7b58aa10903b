#include "net/tls/ticket_keys.hpp"

#include "tests/catch.hpp"

namespace zabd::tls {
namespace {

using namespace std::chrono_literals;

constexpr TicketKeys::Clock::time_point kKeysBegin{500'000h};

TEST_CASE("a ticket key is rotated, and lasts as long as its last ticket", "[tls][tickets]") {
    TicketKeys keys(24h);
    const auto first = keys.rotate(kKeysBegin);
    CHECK(keys.rotate(kKeysBegin + 6h - 1s).bytes == first.bytes);
    CHECK(keys.rotate(kKeysBegin + 6h).name() != first.name());
    CHECK(keys.find(first.name(), kKeysBegin + 30h - 1s));
    CHECK_FALSE(keys.find(first.name(), kKeysBegin + 30h));
    keys.rotate(kKeysBegin + 30h);
    CHECK_FALSE(keys.encoded().contains(first.name()));
}

TEST_CASE("another server's ticket key only decrypts, and expires however often it is passed on", "[tls][tickets]") {
    TicketKeys removed(24h), second(24h), third(24h);
    const auto key = removed.rotate(kKeysBegin);
    second.merge(removed.encoded(), kKeysBegin);
    CHECK(removed.encoded(second.names()).empty());
    CHECK(second.rotate(kKeysBegin).name() != key.name());
    third.merge(second.encoded(), kKeysBegin + 29h);
    CHECK(third.find(key.name(), kKeysBegin + 29h).value_or(TicketKey()).bytes == key.bytes);
    third.merge(second.encoded(), kKeysBegin + 30h);
    CHECK_FALSE(third.find(key.name(), kKeysBegin + 30h));
}

TEST_CASE("a ticket key that is cut short or lasts too long is not taken", "[tls][tickets]") {
    TicketKeys keys(1h), same(1h), lax(24h);
    same.rotate(kKeysBegin);
    lax.rotate(kKeysBegin);
    keys.merge(same.encoded().substr(0, same.encoded().size() - 1), kKeysBegin);
    keys.merge(lax.encoded(), kKeysBegin);
    keys.merge(std::string(1000, '\x7f'), kKeysBegin);
    CHECK(keys.names().empty());
}

TEST_CASE("a member that restarts again and again does not fill the others with ticket keys", "[tls][tickets]") {
    TicketKeys keys(24h);
    for (auto now = kKeysBegin; now < kKeysBegin + 300s; now += 1s) {
        TicketKeys restarted(24h);
        const auto key = restarted.rotate(now);
        keys.merge(restarted.encoded(), now);
        REQUIRE(keys.find(key.name(), now));
        REQUIRE(keys.find(keys.rotate(now).name(), now));
    }
    CHECK(keys.names().size() == TicketKeys::kKeysMax * TicketKey::kNameBytes);
}

}  // namespace
}  // namespace zabd::tls
