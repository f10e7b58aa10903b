#include "net/dns/lookup.hpp"

#include "tests/catch.hpp"
#include "tests/unit/net/mock_name.hpp"
#include "tests/waiting.hpp"

namespace zabd::net {
namespace {

dns::Addresses only_address(const char* address) { return {boost::asio::ip::make_address(address)}; }

dns::Answer answer_at_once(const MockName& name) { return dns::Lookup(name.text, {}).wait(); }
dns::Answer answer_in_time(const MockName& name) { return dns::Lookup(name.text, waiting::kTimeMax).wait(); }

}  // namespace

TEST_CASE("a silent name times out, takes one query, and delays no other name", "[net][dns]") {
    const MockName silent("silent"), other("127.0.0.2 127.0.0.2");
    for (int i = 0; i < 10; ++i) CHECK(answer_at_once(silent).message() == "the name server does not answer");
    CHECK(answer_in_time(other).addresses == only_address("127.0.0.2"));

    silent.set("127.0.0.3");  // nobody waits for this answer any more
    boost::asio::io_context io;
    REQUIRE(waiting::run_until(io, [&] { return !dns::last_good_answer(silent.text).empty(); }));
    CHECK(silent.queries() == 1);
}

TEST_CASE("a lookup falls back on the last good answer, until there is a new one", "[net][dns]") {
    const auto trouble = GENERATE(as<std::string>(), "silent", "failing", "");
    const MockName name("127.0.0.2");
    name.resolve_then_set(trouble);
    boost::asio::io_context io;
    dns::Answer answer;
    REQUIRE(waiting::run_until(io, [&] {
        answer = answer_in_time(name);
        return trouble == "silent" || answer.error != boost::asio::error::timed_out;
    }));
    CHECK(answer.error);
    CHECK(answer.addresses == only_address("127.0.0.2"));
    CHECK(answer.withdrawn == trouble.empty());

    name.set("127.0.0.3");
    REQUIRE(waiting::run_until(io, [&] { return answer_in_time(name).addresses == only_address("127.0.0.3"); }));
    name.set("failing");
    CHECK_FALSE(answer_in_time(name).withdrawn);
}

TEST_CASE("beyond the limit of queries a lookup waits", "[net][dns]") {
    const MockName silent("silent"), other("127.0.0.2");
    CHECK(answer_at_once(silent).error);
    dns::limit_queries(1);
    CHECK(dns::Lookup(other.text, std::chrono::milliseconds(20)).wait().error);
    CHECK(other.queries() == 0);
    silent.set("");
    CHECK(answer_in_time(other).addresses == only_address("127.0.0.2"));
    dns::limit_queries(256);
}

}  // namespace zabd::net
