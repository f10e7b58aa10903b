// Positions, subtrees and feeds in <zabd/zabd.hpp>.
#include "tests/recipes/simple_support.hpp"

#include <future>

namespace zabd::simple::tests {
namespace {

/// The first change, after any new positions.
Change first_change_of(Feed& feed, Millis limit) {
    for (;;)
        if (auto changes = feed.next(limit); changes && !changes->list.empty()) return changes->list.front();
}

TEST_CASE("simple: a program reads a subtree, stores a position, and resumes there", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.create_with_parents("/app/a", "one");
    client.create("/app/secret", "", Mode::kPersistent, {{2, "world", "anyone"}});
    if (refusal_of([&] { return read_subtree(client, "/app"); }) == Errc::kUnimplemented) {
        CHECK(refusal_of([&] { return Feed(client, "/app", {}).next(); }) == Errc::kUnimplemented);
        return;
    }
    const auto subtree = read_subtree(client, "/app");
    CHECK(subtree.nodes.size() == 2);
    CHECK(subtree.nodes.at("/app/a").data == "one");
    const auto stat = client.set("/app/a", "two");

    std::optional<Client> other(std::in_place, site.connection_string());
    Feed feed(*other, "/app", Position::parse(subtree.position.text()));
    const auto change = first_change_of(feed, GENERATE(Millis(0), Millis(kTimeMax)));
    CHECK((change.type == Change::Type::kChanged && change.path == "/app/a" && change.data == "two"));
    CHECK((change.zxid == stat.mzxid && change.time == stat.mtime && change.version == 1));

    Cancellation stop;
    auto cancelled = std::async(std::launch::async, [&] {
        while (const auto changes = feed.next(stop))
            if (!changes->list.empty()) return false;
        return true;
    });
    stop.cancel();
    CHECK(cancelled.get());
    client.remove("/app/a");
    CHECK(first_change_of(feed, kTimeMax).type == Change::Type::kDeleted);
    other.reset();
    CHECK(refusal_of([&] { return feed.next(); }) == Errc::kClosed);

    const Position foreign{subtree.position.history ^ 2, subtree.position.zxid};
    CHECK(refusal_of([&] { return Feed(client, "/app", foreign).next(); }) == Errc::kOtherHistory);
    CHECK(refusal_of([&] { return Feed(client, "app", subtree.position).next(); }) == Errc::kBadArguments);
    CHECK(refusal_of([&] { return read_subtree(client, "/app/secret"); }) == Errc::kNoAuth);
}

TEST_CASE("simple: a text that is no position is refused", "[simple]") {
    const char* text = GENERATE("", "now", "-0x1", "2f3a9c0d11e84b76-", "2f3a9c0d11e84b76-0x1 ");
    CHECK(refusal_of([&] { return Position::parse(text); }) == Errc::kBadArguments);
    CHECK(Position::parse("ff3a9c0d11e84b76-0x200000007").text() == "ff3a9c0d11e84b76-0x200000007");
}

}  // namespace
}  // namespace zabd::simple::tests
