// The tree cache, the counter and the queue of <zabd/zabd.hpp>, and its size limits.
#include "tests/recipes/simple_support.hpp"

#include <cstdint>
#include <future>
#include <set>

namespace zabd::simple::tests {
namespace {

TEST_CASE("simple: a cache follows its tree up to its limit", "[simple]") {
    const Site site;
    Heard heard;
    Client client(site.connection_string(), {.on_callback_error = [&](const auto&) { heard.add("error"); }});
    client.create("/app");
    TreeCache cache(client, "/app", {.nodes_max = 2});
    const auto watch = cache.watch([&](const TreeEvent& event) {
        if (event.type == TreeEvent::Type::kAdded) heard.add(event.path);
    });
    CHECK(refusal_of([&] { return cache.watch([](const auto&) {}); }) == Errc::kBadArguments);
    Client(site.connection_string()).create("/app/a", "one");
    cache.sync();
    CHECK(cache.find("/app/a").value_or(Node()).data == "one");
    CHECK(cache.children("/app") == std::vector<std::string>{"a"});
    client.create("/app/b");
    CHECK(heard.await(4) == std::vector<std::string>{"/app", "/app/a", "/app/b", "error"});
    CHECK(refusal_of([&] { return cache.find("/app"); }) == Errc::kOutOfRange);
    CHECK_FALSE(cache.fresh());
}

TEST_CASE("simple: a counter counts within its range", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Counter counter(client, "/a/counter");
    CHECK(counter.add(2) == 2);
    CHECK_FALSE(counter.compare_and_set(1, 5));
    CHECK(counter.compare_and_set(2, 5));
    CHECK(counter.get() == 5);
    counter.set(INT64_MAX);
    CHECK(refusal_of([&] { counter.add(1); }) == Errc::kOutOfRange);
    client.set("/a/counter", "text");
    CHECK(refusal_of([&] { counter.get(); }) == Errc::kMarshallingError);
    CHECK_THROWS_WITH(counter.get(),
                      "/a/counter: its data are not a number in the counter's form: 8 bytes, big-endian");
}

TEST_CASE("simple: threads share a queue, and an entry stays until it is done", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Queue queue(client, "/jobs");
    CHECK(refusal_of([&] { return Queue(client, "/jobs/"); }) == Errc::kBadArguments);
    queue.put("one");
    CHECK(queue.claim(kTimeMax));
    Cancellation stop;
    const auto work = [&] {
        auto claim = queue.claim(stop);
        return claim && claim->done() ? claim->messages().at(0) : "none";
    };
    auto first = std::async(std::launch::async, work), second = std::async(std::launch::async, work);
    queue.put("two");
    CHECK(std::set{first.get(), second.get()} == std::set<std::string>{"one", "two"});
    auto third = std::async(std::launch::async, work);
    CHECK_FALSE(queue.claim(1ms));
    stop.cancel();
    CHECK(third.get() == "none");
}

TEST_CASE("simple: the size limits are options", "[simple]") {
    const Site site;
    Client client(site.connection_string(), {.request_bytes_max = 1000, .queued_bytes_max = 500});
    CHECK(refusal_of([&] { client.create("/a", std::string(1000, 'x')); }) == Errc::kRequestTooLarge);
    CHECK(refusal_of([&] { client.create("/a", std::string(500, 'x')); }) == Errc::kTooManyRequests);
}

}  // namespace
}  // namespace zabd::simple::tests
