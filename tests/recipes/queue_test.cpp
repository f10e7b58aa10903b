#include "recipes/queue.hpp"

#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <random>
#include <set>
#include <vector>

namespace zabd::recipes::tests {

using client::Errc;
using std::chrono::system_clock;

namespace {

using Tally = std::map<std::string, int>;  // how often each message came

std::string message_of(int producer, int number) { return fmt::format("{}:{}", producer, number); }

asio::awaitable<void> produce(Client& client, int producer, int count) {
    QueueProducer queue(client, "/queue");
    for (int i = 0; i < count; ++i) {
        const Messages messages{message_of(producer, i)};
        co_await queue.put(messages);
    }
}

asio::awaitable<void> take_all(Client& client, Tally& tally, std::size_t all) {
    QueueConsumer queue(client, "/queue");
    while (tally.size() < all) {
        const auto messages = co_await queue.take_for(100ms);
        if (messages) ++tally[messages->front()];
    }
}

/// As one whose connection is bad, and who tries again whatever fails.
asio::awaitable<void> claim_all(Client& client, Tally& tally, std::size_t all) {
    QueueConsumer queue(client, "/queue");
    for (int round = 1; tally.size() < all; ++round) {
        auto claim = co_await queue.claim_for(100ms);
        if (!claim) continue;
        if (round % 4 == 0) client.drop_connection();
        if (round % 7 == 0) continue;  // given back
        const auto message = claim->messages().front();
        if (co_await claim->done()) ++tally[message];
    }
}

asio::awaitable<std::string> take_one(QueueConsumer& queue) {
    const auto messages = co_await queue.take();
    REQUIRE(messages.size() == 1);
    co_return messages.front();
}

asio::awaitable<std::string> finish_one(QueueConsumer& queue, bool claims) {
    if (!claims) co_return co_await take_one(queue);
    auto claim = co_await queue.claim();
    co_await expect(claim.done(), true);
    co_return claim.messages().front();
}

/// Entries "0", "1", ... in one transaction.
asio::awaitable<void> fill_queue(Client& client, int count, QueueForm form = QueueForm::kPlain) {
    co_await client.ensure_path("/queue");
    client::Multi entries;
    for (int i = 0; i < count; ++i)
        entries.create("/queue/" + entry_base(form, 1), std::to_string(i),
                       {.mode = client::CreateMode::kPersistentSequential});
    co_await client.multi(entries);
}

/// A client that waits in the line, and does nothing in its turn.
asio::awaitable<void> hang_in_line(Client& client) {
    co_await client.ensure_path("/queue-waiters");
    co_await client.create_protected("/queue-waiters/lock-", "", {.mode = client::CreateMode::kEphemeralSequential});
}

/// Ends after the message "stop".
asio::awaitable<void> work_until_stopped(Client& client, QueueForm form, bool claims, Tally& tally) {
    QueueConsumer queue(client, "/queue", {.form = form});
    for (std::string message; message != "stop"; ++tally[message]) message = co_await finish_one(queue, claims);
}

}  // namespace

TEST_CASE("a plain queue gives entries in order", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueConsumer queue(client, "/queue");
        co_await expect(queue.take_for(50ms), std::nullopt);
        co_await produce(client, 1, 20);
        for (int i = 0; i < 20; ++i) co_await expect(take_one(queue), message_of(1, i));
        co_await QueueProducer(client, "/queue").put("one message");
        co_await expect(take_one(queue), std::string("one message"));
        const auto left = co_await client.children("/queue");
        CHECK(left.names.empty());
    });
}

TEST_CASE("an entry looks as Curator's do", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueProducer queue(client, "/queue");
        const Messages messages{"ab", ""};
        co_await expect(queue.put(messages), "queue-0000000000");
        co_await expect(queue.put_with_priority(messages, -2), "queue-0FFFFFFFE0000000001");
        const system_clock::time_point due{Millis{0x18bcfe56800}};
        co_await expect(queue.put_delayed(messages, due), "queue-|18BCFE56800|0000000002");
        const auto node = co_await client.get("/queue/queue-0000000000");
        const std::string form(
            "\0\1\0\1"
            "\1\0\0\0\2ab"
            "\1\0\0\0\0"
            "\2",
            17);
        CHECK(node.data == form);

        co_await client.create("/queue/queue-0000000009", "not ours");
        QueueConsumer consumer(client, "/queue");
        co_await expect(consumer.take(), messages);
        co_await expect(take_one(consumer), "not ours");
        co_await expect(consumer.take_for(20ms), std::nullopt);
    });
}

TEST_CASE("each of many entries is taken once by one of many consumers", "[queue]") {
    constexpr int kProducers = 4;
    constexpr int kEach = 50;
    const Site site;
    run([&]() -> asio::awaitable<void> {
        std::vector<std::unique_ptr<Client>> clients;
        for (int i = 0; i < 3; ++i) {
            auto client = co_await site.connect();
            clients.push_back(std::make_unique<Client>(std::move(client)));
        }
        Tally tally;
        Tasks tasks(co_await asio::this_coro::executor);
        for (int i = 0; i < 6; ++i) tasks.start(take_all(*clients[i % 3], tally, kProducers * kEach));
        for (int i = 0; i < kProducers; ++i) tasks.start(produce(*clients[i % 3], i, kEach));
        co_await tasks.join();
        CHECK(tally.size() == kProducers * kEach);
        for (const auto& [message, times] : tally) CHECK(times == 1);
    });
}

TEST_CASE("an idle consumer misses no entry", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        QueueConsumer queue(client, "/queue");
        QueueProducer producer(other, "/queue");
        Tasks tasks(co_await asio::this_coro::executor);
        for (int round = 0; round < 30; ++round) {
            CAPTURE(round);
            std::string got;
            tasks.start([&]() -> asio::awaitable<void> { got = co_await take_one(queue); });
            if (round % 3 == 1) co_await until_idle(client);
            if (round % 10 == 9) client.drop_connection();
            if (round == 20) co_await site.expire(client);
            const Messages messages{std::to_string(round)};
            co_await producer.put(messages);
            co_await tasks.join();
            CHECK(got == std::to_string(round));
        }
    });
}

TEST_CASE("lower priorities come first, equal ones in order", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueProducer producer(client, "/queue");
        for (const int priority : {5, -1, 5, 0, 2'000'000'000, -2'000'000'000}) {
            const Messages messages{std::to_string(priority)};
            co_await producer.put_with_priority(messages, priority);
        }
        QueueConsumer queue(client, "/queue", {.form = QueueForm::kPriority});
        co_await expect(take_one(queue), "-2000000000");
        const Messages urgent{"urgent"};
        co_await producer.put_with_priority(urgent, -7);
        co_await expect(take_one(queue), "urgent");
        for (const auto* expected : {"-1", "0", "5", "5", "2000000000"}) co_await expect(take_one(queue), expected);
    });
}

TEST_CASE("no entry is taken before it is due", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueProducer producer(client, "/queue");
        QueueConsumer queue(client, "/queue", {.form = QueueForm::kDelay});
        const auto now = system_clock::now();
        const Messages late{"late"};
        const Messages soon{"soon"};
        const Messages distant{"distant"};
        co_await producer.put_delayed(distant, now + kOutOfReach);
        co_await expect(queue.take_for(20ms), std::nullopt);
        co_await producer.put_delayed(late, now + 300ms);
        co_await producer.put_delayed(soon, now + 150ms);
        co_await expect(take_one(queue), "soon");
        CHECK(system_clock::now() >= now + 150ms);
        co_await expect(take_one(queue), "late");
        CHECK(system_clock::now() >= now + 300ms);
        for (int i = 0; i < 10; ++i) {  // not by a part of a millisecond either
            const auto due = system_clock::now() + 5ms;
            co_await producer.put_delayed(soon, due);
            co_await expect(take_one(queue), "soon");
            CHECK(system_clock::now() >= due);
        }
    });
}

TEST_CASE("a claimed entry is nobody else's until it is given back", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        co_await produce(client, 1, 1);
        QueueConsumer queue(client, "/queue");
        QueueConsumer same_session(client, "/queue");
        QueueConsumer another(other, "/queue");
        auto claim = co_await queue.claim();
        co_await expect(same_session.claim_for(30ms), std::nullopt);
        co_await expect(another.claim_for(30ms), std::nullopt);

        // The one who waits is woken although the entries have not changed.
        Tasks tasks(co_await asio::this_coro::executor);
        bool done = false;
        tasks.start([&]() -> asio::awaitable<void> {
            auto second = co_await another.claim();
            CHECK(second.messages().front() == message_of(1, 0));
            done = co_await second.done();
        });
        co_await until_idle(other);
        co_await claim.give_back();
        co_await tasks.join();
        CHECK(done);
        const auto entries = co_await client.children("/queue");
        CHECK(entries.names.empty());
        const auto locks = co_await client.children("/queue-locks");
        CHECK(locks.names.empty());
    });
}

TEST_CASE("a claim whose session ends goes to another, and says so", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto doomed = co_await site.connect();
        auto client = co_await site.connect();
        co_await produce(client, 1, 1);
        QueueConsumer queue(doomed, "/queue");
        QueueConsumer another(client, "/queue");
        auto lost = co_await queue.claim();
        Tasks tasks(co_await asio::this_coro::executor);
        bool done = false;
        tasks.start([&]() -> asio::awaitable<void> {
            auto claim = co_await another.claim();
            co_await expect(lost.done(), false);
            done = co_await claim.done();
        });
        co_await until_idle(client);
        co_await site.expire(doomed);
        co_await doomed.connected();
        co_await tasks.join();
        CHECK(done);
    });
}

TEST_CASE("claims lose nothing over bad connections", "[queue]") {
    constexpr int kEntries = 60;
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto producer = co_await site.connect();
        const client::Options hasty{.backoff_min = 1ms, .backoff_max = 20ms};
        auto one = co_await site.connect(hasty);
        auto two = co_await site.connect(hasty);
        Tally tally;
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(claim_all(one, tally, kEntries));
        tasks.start(claim_all(two, tally, kEntries));
        tasks.start(produce(producer, 1, kEntries));
        co_await tasks.join();
        CHECK(tally.size() == kEntries);
        for (const auto& [message, times] : tally) CHECK(times == 1);  // no session has ended
    });
}

void check_few_requests(QueueForm form, bool claims) {
    constexpr int kConsumers = 30;
    constexpr int kEntries = 150;
    const bool backlog = GENERATE(false, true);
    CAPTURE(backlog);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto producer = co_await site.connect();
        std::vector<Client> clients;
        for (int i = 0; i < kConsumers; ++i) clients.push_back(co_await site.connect());
        Tally tally;
        Tasks tasks(co_await asio::this_coro::executor);
        for (auto& client : clients) tasks.start(work_until_stopped(client, form, claims, tally));
        for (auto& client : clients) co_await until_idle(client);
        for (int put = 0; put < kEntries;) {
            const int count = backlog ? kEntries : 1;
            co_await fill_queue(producer, count, form);
            put += count;
            co_await until_children(producer, "/queue", 0);
        }
        const auto base = "/queue/" + entry_base(form, 1);
        for (int i = 0; i < kConsumers; ++i)
            co_await producer.create(base, "stop", {.mode = client::CreateMode::kPersistentSequential});
        co_await tasks.join();

        int finished = 0;
        for (const auto& [message, times] : tally) finished += times;
        CHECK(finished == kEntries + kConsumers);
        std::uint64_t requests = 0;
        for (const auto& client : clients) requests += client.counters().requests;
        CHECK(requests / finished < 25);  // a race takes at least one of each consumer
    });
}

TEST_CASE("to take an entry needs few requests, however many consumers wait or work", "[queue]") {
    check_few_requests(QueueForm::kPlain, false);
}

TEST_CASE("to claim an entry needs few requests, however many consumers wait or work", "[queue]") {
    check_few_requests(QueueForm::kPlain, true);
}

TEST_CASE("to take an entry by priority needs few requests, however many consumers wait or work", "[queue]") {
    check_few_requests(QueueForm::kPriority, false);
}

TEST_CASE("to claim an entry by priority needs few requests, however many consumers wait or work", "[queue]") {
    check_few_requests(QueueForm::kPriority, true);
}

TEST_CASE("a claim does not finish the entry that has its name in a new queue", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueProducer producer(client, "/queue");
        QueueConsumer consumer(client, "/queue");
        co_await producer.put("old");
        auto claim = co_await consumer.claim();
        const bool ignores_czxids = co_await is_zookeeper(client);
        co_await client.remove(claim.entry_path());
        if (!ignores_czxids) co_await client.remove("/queue");
        co_await producer.put("new");
        co_await expect(claim.done(), false);
        co_await expect(finish_one(consumer, true), "new");
    });
}

TEST_CASE("a consumer lists a long queue once, although new entries arrive", "[queue]") {
    const auto form = GENERATE(QueueForm::kPlain, QueueForm::kPriority);
    const bool claims = GENERATE(false, true);
    CAPTURE(static_cast<int>(form), claims);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        constexpr int kRounds = 50;
        auto client = co_await site.connect();
        co_await fill_queue(client, 2'000, form);
        QueueConsumer queue(client, "/queue", {.form = form});
        co_await expect(finish_one(queue, claims), "0");
        const auto before = client.counters().bytes_received;
        for (int i = 1; i <= kRounds; ++i) {
            co_await fill_queue(client, 1, form);
            co_await expect(finish_one(queue, claims), std::to_string(i));
        }
        CHECK((client.counters().bytes_received - before) / kRounds < 4'000);  // a listing has 40,000
    });
}

TEST_CASE("a single consumer keeps the order although entries were deleted", "[queue]") {
    const bool claims = GENERATE(false, true);
    const bool began_before = GENERATE(false, true);
    CAPTURE(claims, began_before);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueConsumer queue(client, "/queue");
        if (began_before) {
            auto first_call = claims ? got(queue.claim_for(0ms)) : got(queue.take_for(0ms));
            co_await expect(std::move(first_call), false);
        }
        co_await fill_queue(client, 12);
        for (const int number : {0, 2, 3, 6, 7, 8, 10}) co_await client.remove("/queue/" + plain_entry_name(number));
        for (const auto* expected : {"1", "4", "5", "9", "11"}) co_await expect(finish_one(queue, claims), expected);
    });
}

TEST_CASE("an entry that is always given back comes again, and holds up no other", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await fill_queue(client, 20);
        QueueConsumer queue(client, "/queue");
        auto poison = co_await queue.claim();
        co_await poison.give_back();
        for (int i = 1; i < 20; ++i) co_await expect(finish_one(queue, true), std::to_string(i));
        co_await produce(client, 1, 20);
        co_await expect(finish_one(queue, true), "0");
        co_await expect(finish_one(queue, true), message_of(1, 0));
    });
}

TEST_CASE("a consumer finds each free entry among claims of any library", "[queue]") {
    constexpr int kEntries = 60;
    const auto seed = GENERATE(range(1u, 5u));
    CAPTURE(seed);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await fill_queue(client, kEntries);
        std::minstd_rand random(seed);
        std::set<std::string> free;
        client::Multi rivals;
        rivals.create("/queue-locks");
        for (int i = 0; i < kEntries; ++i) {
            const auto fate = random() % 4;
            const auto name = plain_entry_name(i);
            if (fate == 0) free.insert(std::to_string(i));
            if (fate == 1) rivals.remove("/queue/" + name);
            if (fate >= 2) rivals.create("/queue-locks/" + name);
            if (fate == 3) rivals.create("/queue-locks/_c_" + name);  // Curator's claims have no mark
        }
        co_await client.multi(rivals);
        QueueConsumer queue(client, "/queue");
        while (!free.empty()) {
            const auto message = co_await finish_one(queue, true);
            REQUIRE(free.erase(message) == 1);
        }
        co_await expect(got(queue.claim_for(20ms)), false);
    });
}

TEST_CASE("a consumer that hangs in its turn is overtaken", "[queue]") {
    const auto limit = GENERATE(as<Millis>(), 0ms, kOutOfReach);
    CAPTURE(limit.count());
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto hanging = co_await site.connect();
        auto client = co_await site.connect();
        co_await hang_in_line(hanging);
        co_await fill_queue(client, 1);
        QueueConsumer queue(client, "/queue");
        co_await expect(got(queue.claim_for(limit)), true);
        co_await until_children(client, "/queue-waiters", 0);
    });
}

TEST_CASE("a consumer whose time is up leaves the line", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await hang_in_line(client);
        QueueConsumer queue(client, "/queue");
        co_await expect(got(queue.claim_for(100ms)), false);
        co_await until_children(client, "/queue-waiters", 1);
    });
}

TEST_CASE("a consumer that may not line up gets entries all the same", "[queue]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await hang_in_line(client);
        co_await client.set_acl("/queue-waiters", client::read_acl());
        co_await fill_queue(client, 2);
        QueueConsumer queue(client, "/queue");
        for (const auto* expected : {"0", "1"}) co_await expect(take_one(queue), expected);
    });
}

}  // namespace zabd::recipes::tests
