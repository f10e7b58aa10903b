#include "recipes/lock.hpp"

#include "recipes/multi_lock.hpp"
#include "recipes/reentrant_lock.hpp"
#include "recipes/semaphore.hpp"
#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"
#include "wire/contender_queue.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/detached.hpp>
#include <boost/system/system_error.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes::tests {
namespace {

using boost::system::error_code;
using boost::system::system_error;

/// What must never be two at once.
struct Room {
    int inside = 0;
    int turns = 0;
    bool crowded = false;
};

asio::awaitable<void> take_turns(Lock& lock, Room& room, int turns) {
    for (int i = 0; i < turns; ++i) {
        auto grant = co_await lock.acquire();
        room.crowded = room.crowded || ++room.inside > 1;
        co_await sleep_for(1ms);
        --room.inside;
        ++room.turns;
        co_await grant.release();
    }
}

/// A lock of a client of its own.
struct Contestant {
    Contestant(Client its_client, Flavor flavor)
        : client(std::make_unique<Client>(std::move(its_client))), lock(*client, "/lock", {.flavor = flavor}) {}

    std::unique_ptr<Client> client;
    Lock lock;
};

asio::awaitable<std::vector<std::unique_ptr<Contestant>>> make_contestants(const Site& site, int count,
                                                                           Flavor flavor = Flavor::kBoth) {
    std::vector<std::unique_ptr<Contestant>> contestants;
    client::Options options;
    options.session_timeout = 30s;
    for (int i = 0; i < count; ++i) {
        auto client = co_await site.connect(options);
        contestants.push_back(std::make_unique<Contestant>(std::move(client), flavor));
    }
    co_return contestants;
}

/// A twin whose node is gone counts too.
asio::awaitable<std::size_t> queue_length(Client& client) {
    const auto [error, children] = co_await client.children("/lock", {}, as_value);
    const auto has_twin = [](const wire::Contender& contender) { return !contender.twin.empty(); };
    co_return children.names.size() -
        std::ranges::count_if(wire::ContenderQueue(children.names).contenders(), has_twin);
}

asio::awaitable<void> await_queue_length(Client& client, std::size_t length) {
    co_await eventually([&] { return queue_length(client); }, [&](std::size_t found) { return found == length; });
}

TEST_CASE("a lock is held by one at a time, and everybody gets it", "[lock]") {
    const Site site;
    const auto flavor = GENERATE(Flavor::kCurator, Flavor::kKazoo, Flavor::kBoth);
    CAPTURE(static_cast<int>(flavor));
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 5, flavor);
        Room room;
        Tasks tasks(co_await asio::this_coro::executor);
        for (auto& contestant : contestants) {
            for (int i = 0; i < 4; ++i) tasks.start(take_turns(contestant->lock, room, 5));
        }
        co_await tasks.join();
        CHECK_FALSE(room.crowded);
        CHECK(room.turns == 100);
        co_await expect(queue_length(*contestants[0]->client), std::size_t{0});
    });
}

TEST_CASE("a lock stays exclusive, and nobody is forgotten, while connections break", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 4);
        Room room;
        Tasks tasks(co_await asio::this_coro::executor);
        for (auto& contestant : contestants) {
            for (int i = 0; i < 2; ++i) tasks.start(take_turns(contestant->lock, room, 10));
        }
        std::vector<client::Handle> clients;
        for (const auto& contestant : contestants) clients.push_back(*contestant->client);
        co_await break_connections(clients, tasks, room.turns, 7ms);
        co_await tasks.join();
        CHECK_FALSE(room.crowded);
        CHECK(room.turns == 80);
        co_await await_queue_length(*contestants[0]->client, 0);
    });
}

TEST_CASE("a lock is granted in the order in which it was asked for", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 8);
        auto first = co_await contestants[0]->lock.acquire();
        std::vector<std::size_t> order;
        Zxid last_token = first.token();
        const auto wait = [&](std::size_t number) -> asio::awaitable<void> {
            auto grant = co_await contestants[number]->lock.acquire();
            order.push_back(number);
            CHECK(grant.token() > last_token);
            last_token = grant.token();
        };
        Tasks tasks(co_await asio::this_coro::executor);
        for (std::size_t i = 1; i < contestants.size(); ++i) {
            tasks.start(wait(i));
            co_await await_queue_length(*contestants[0]->client, i + 1);
        }
        co_await first.release();
        co_await tasks.join();
        CHECK(order == std::vector<std::size_t>{1, 2, 3, 4, 5, 6, 7});
    });
}

TEST_CASE("a release wakes only the next in the queue", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 10);
        auto first = co_await contestants[0]->lock.acquire();
        std::vector<Grant> granted;
        const auto wait = [&](std::size_t number) -> asio::awaitable<void> {
            granted.push_back(co_await contestants[number]->lock.acquire());
        };
        Tasks tasks(co_await asio::this_coro::executor);
        for (std::size_t i = 1; i < contestants.size(); ++i) {
            tasks.start(wait(i));
            co_await await_queue_length(*contestants[0]->client, i + 1);
        }
        std::vector<client::Counters> before;
        for (const auto& contestant : contestants) {
            co_await until_idle(*contestant->client);
            before.push_back(contestant->client->counters());
        }
        co_await first.release();
        co_await eventually([&] { return granted.size() == 1; });
        for (std::size_t i = 2; i < contestants.size(); ++i) {
            auto& waiter = *contestants[i]->client;
            co_await waiter.sync("/");  // an event would come before the reply
            CHECK(waiter.counters().events == before[i].events);
            CHECK(waiter.counters().requests == before[i].requests + 1);
        }
        co_await eventually([&] {
            granted.clear();
            return tasks.running() == 0;
        });
        co_await tasks.join();
    });
}

TEST_CASE("no wake-up is lost between two that hand a lock to and fro", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        int turns = 0;
        const auto play = [&](Lock& lock) -> asio::awaitable<void> {
            for (int i = 0; i < 150; ++i) {
                const auto grant = co_await lock.acquire();
                ++turns;
            }
        };
        Tasks tasks(co_await asio::this_coro::executor);
        for (auto& contestant : contestants) tasks.start(play(contestant->lock));
        co_await tasks.join();
        CHECK(turns == 300);
    });
}

TEST_CASE("who waits for a lock gives up after its limit and leaves the queue", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto held = co_await contestants[0]->lock.acquire();
        const auto began = Clock::now();
        const auto waited = co_await contestants[1]->lock.acquire_within(200ms);
        CHECK_FALSE(waited.has_value());
        CHECK(Clock::now() - began >= 200ms);
        co_await await_queue_length(*contestants[0]->client, 1);
        CHECK(held.held());
        co_await held.release();
        const auto free = co_await contestants[1]->lock.acquire_within(kTimeMax);
        CHECK(free.has_value());
    });
}

TEST_CASE("trying for a lock does not wait", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto held = co_await contestants[0]->lock.try_acquire();
        REQUIRE(held.has_value());
        const auto refused = co_await contestants[1]->lock.try_acquire();
        CHECK_FALSE(refused.has_value());
        co_await held->release();
        co_await await_queue_length(*contestants[0]->client, 0);
        const auto free = co_await contestants[1]->lock.try_acquire();
        CHECK(free.has_value());
    });
}

TEST_CASE("who is cancelled leaves the queue, at whatever step", "[lock]") {
    const Site site;
    const auto delay = GENERATE(0ms, 1ms, 2ms, 5ms, 50ms);
    CAPTURE(delay.count());
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto held = co_await contestants[0]->lock.acquire();
        asio::cancellation_signal signal;
        std::exception_ptr outcome;
        bool ended = false;
        const auto executor = co_await asio::this_coro::executor;
        asio::co_spawn(executor, contestants[1]->lock.acquire(),
                       asio::bind_cancellation_slot(signal.slot(), [&](std::exception_ptr failure, const Grant&) {
                           outcome = failure;
                           ended = true;
                       }));
        co_await sleep_for(delay);
        signal.emit(asio::cancellation_type::terminal);
        co_await eventually([&] { return ended; });
        CHECK_THROWS_AS(std::rethrow_exception(outcome), system_error);
        co_await until_idle(*contestants[1]->client);  // a create that was under way may still arrive
        co_await await_queue_length(*contestants[0]->client, 1);
        CHECK(held.held());
    });
}

TEST_CASE("a wait that is bounded or under another lock fails when its session expires", "[lock]") {
    const bool bounded = GENERATE(true, false);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto held = co_await contestants[0]->lock.acquire();
        error_code outcome;
        const auto wait = [&]() -> asio::awaitable<void> {
            if (bounded) {
                outcome = co_await failure_of(contestants[1]->lock.acquire_within(1h));
            } else {
                Lock outer(*contestants[1]->client, "/outer");
                const auto first = co_await outer.acquire();
                outcome = co_await failure_of(contestants[1]->lock.acquire());
            }
        };
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(wait());
        co_await await_queue_length(*contestants[0]->client, 2);
        co_await until_idle(*contestants[1]->client);
        co_await site.expire(*contestants[1]->client);
        co_await tasks.join();
        CHECK(outcome == LockErrc::kContenderGone);
        CHECK(client::is_retryable(outcome));
        CHECK(outcome.value() == 2);
        co_await held.release();
        const auto grant = co_await contestants[1]->lock.acquire();
        CHECK(grant.held());
    });
}

/// `make` returns a recipe with one grant. Its waiter is the second child of `queue`.
template <class Make>
asio::awaitable<void> expect_requeue(const Site& site, std::string queue, Make make) {
    auto holder = co_await site.connect();
    auto waiter = co_await site.connect();
    auto first = make(holder);
    auto second = make(waiter);
    auto earlier = co_await second.acquire();
    co_await earlier.release();
    auto held = co_await first.acquire();
    Tasks tasks(co_await asio::this_coro::executor);
    const auto wait = [&]() -> asio::awaitable<void> {
        const auto grant = co_await second.acquire();
        CHECK(grant.held());
        CHECK_FALSE(held.held());
    };
    tasks.start(wait());
    co_await until_children(holder, queue, 2);
    co_await site.expire(waiter);
    co_await until_children(holder, queue, 2);
    co_await held.release();
    co_await tasks.join();
}

TEST_CASE("a waiter queues again when its session expires", "[lock]") {
    const Site site;
    const LockOptions options{.flavor = Flavor::kCurator};
    run(expect_requeue(site, "/lock", [&](Client& client) { return Lock(client, "/lock", options); }));
    run(expect_requeue(site, "/pool/leases", [](Client& client) { return Semaphore(client, "/pool", 1); }));
    std::vector<std::string> paths{"/b"};  // the waiter gets /a, and loses it with its session
    run(expect_requeue(site, "/b",
                       [&](Client& client) { return MultiLock(client, std::exchange(paths, {"/a", "/b"}), options); }));
}

TEST_CASE("a waiter keeps its place if a read of the queue times out", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        Cable cable(co_await asio::this_coro::executor);
        Client client(co_await asio::this_coro::executor, site.connection_string_at(cable.address()));
        cable.refuse(wire::OpCode::kGetChildren2, wire::ErrorCode{std::to_underlying(client::Errc::kOperationTimeout)},
                     2);
        Lock lock(client, "/lock");
        const auto grant = co_await lock.acquire();
        CHECK(grant.path().ends_with("-0000000000"));
        CHECK(cable.refusals_left() == 0);
    });
}

TEST_CASE("a lock passes on when its holder's session ends", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        const auto held = co_await contestants[0]->lock.acquire();
        Tasks tasks(co_await asio::this_coro::executor);
        const auto wait = [&]() -> asio::awaitable<void> {
            const auto grant = co_await contestants[1]->lock.acquire();
            CHECK(grant.token() > held.token());
        };
        tasks.start(wait());
        co_await await_queue_length(*contestants[1]->client, 2);
        co_await site.expire(*contestants[0]->client);
        co_await tasks.join();
        CHECK(held.state() == GrantState::kLost);
    });
}

TEST_CASE("who contends for a lock can be seen, in order", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock first(client, "/lock", {.identifier = "first"});
        Lock second(client, "/lock", {.identifier = "second"});
        const auto nobody = co_await first.contenders();
        CHECK(nobody.empty());
        auto held = co_await first.acquire();
        Tasks tasks(co_await asio::this_coro::executor);
        const auto wait = [&]() -> asio::awaitable<void> { const auto grant = co_await second.acquire(); };
        tasks.start(wait());
        co_await await_queue_length(client, 2);
        co_await client.create("/lock/somebody-elses-node");
        const auto contenders = co_await second.contenders();
        REQUIRE(contenders.size() == 2);
        CHECK(contenders[0].identifier == "first");
        CHECK("/lock/" + contenders[0].name == held.path());
        CHECK(contenders[1].identifier == "second");
        co_await held.release();
        co_await tasks.join();
    });
}

TEST_CASE("a holder hears that somebody wants its lock back", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto held = co_await contestants[0]->lock.acquire();
        const auto obey = [&]() -> asio::awaitable<void> {
            co_await expect(held.revocation(), true);
            co_await held.release();
        };
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(obey());
        CHECK_FALSE(held.revocation_requested());
        co_await request_revocation(*contestants[1]->client, held.path());
        const auto grant = co_await contestants[1]->lock.acquire();
        CHECK(grant.held());
        co_await tasks.join();
    });
}

TEST_CASE("once numbers have wrapped, the order is that in which nodes were made", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock lock(client, "/lock");
        auto first = co_await lock.acquire();
        co_await client.create("/lock/lock--000000005");  // behind the first, whatever its number says
        const auto contenders = co_await lock.contenders();
        CHECK("/lock/" + contenders.at(0).name == first.path());
        co_await first.release();
        co_await expect(got(lock.acquire_within(100ms)), false);
        co_await client.remove("/lock/lock--000000005");
        co_await expect(got(lock.acquire_within(kTimeMax)), true);
    });
}

TEST_CASE("a contender with a twin waits for either flavor, and either for it", "[lock]") {
    const auto flavor = GENERATE(Flavor::kCurator, Flavor::kKazoo);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock both(client, "/lock");
        Lock single(client, "/lock", {.flavor = flavor});
        auto held = co_await both.acquire();
        co_await expect(got(single.try_acquire()), false);
        co_await held.release();
        held = co_await single.acquire();
        co_await expect(got(both.try_acquire()), false);
        co_await await_queue_length(client, 1);
    });
}

TEST_CASE("a grant is lost with either of its two nodes, and the other one goes", "[lock]") {
    const bool of_twin = GENERATE(false, true);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock lock(client, "/lock");
        const auto grant = co_await lock.acquire();
        const auto children = co_await client.children("/lock");
        const auto contender = wire::ContenderQueue(children.names).contenders().at(0);
        const auto deleted = "/lock/" + (of_twin ? contender.twin : contender.name);
        co_await client.remove(deleted);
        co_await eventually([&] { return grant.state() == GrantState::kLost; });
        co_await await_queue_length(client, 0);
    });
}

TEST_CASE("a lock that Curator and kazoo would share is refused", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock curator(client, "/lock", {.flavor = Flavor::kCurator});
        Lock kazoo(client, "/lock", {.flavor = Flavor::kKazoo});
        auto held = co_await curator.acquire();
        co_await expect(failure_of(kazoo.acquire()), LockErrc::kMixedContenders);
        co_await await_queue_length(client, 1);
    });
}

TEST_CASE("a release that an ACL forbids says so", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const client::AclList no_deletion{{wire::kRead | wire::kCreate | wire::kAdmin, {"world", "anyone"}}};
        co_await client.create("/lock", "", {.acl = &no_deletion});
        Lock lock(client, "/lock");
        auto grant = co_await lock.acquire();
        co_await expect(failure_of(grant.release()), client::Errc::kNoAuth);
        const auto open = client::open_acl();
        co_await client.set_acl("/lock", open);
    });
}

TEST_CASE("with a limit of zero, each kind of lock is acquired if it is free", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock lock(client, "/lock");
        ReentrantLock reentrant(client, "/reentrant");
        MultiLock several(client, {"/one", "/two"});
        Semaphore semaphore(client, "/semaphore", 1);
        const auto of_lock = co_await lock.acquire_within(0ms);
        const auto of_reentrant = co_await reentrant.acquire_within({}, 0ms);
        const auto of_several = co_await several.acquire_within(0ms);
        const auto of_semaphore = co_await semaphore.acquire_within(0ms);
        CHECK((of_lock && of_reentrant && of_several && of_semaphore));
        co_await expect(got(lock.acquire_within(0ms)), false);
        co_await expect(got(reentrant.acquire_within({}, 0ms)), false);
        co_await expect(got(several.acquire_within(0ms)), false);
        co_await expect(got(semaphore.acquire_within(0ms)), false);
    });
}

TEST_CASE("a released lock's node goes, however often the server refuses to delete it at first", "[lock]") {
    const auto refusal = GENERATE(wire::ErrorCode::kNotReadOnly, wire::ErrorCode::kThrottledOp,
                                  wire::ErrorCode::kSessionMoved, wire::ErrorCode::kSystemError);
    const auto flavor = GENERATE(Flavor::kCurator, Flavor::kBoth);
    CAPTURE(static_cast<int>(refusal), static_cast<int>(flavor));
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Cable cable(executor);
        Client client(executor, site.connection_string_at(cable.address()));
        co_await client.connected();
        Lock lock(client, "/lock", {.flavor = flavor});
        auto grant = co_await lock.acquire();
        cable.refuse(flavor == Flavor::kBoth ? wire::OpCode::kMulti : wire::OpCode::kDelete, refusal, 3);
        co_await grant.release();
        CHECK(cable.refusals_left() == 0);
        const auto contenders = co_await lock.contenders();
        CHECK(contenders.empty());
        co_await client.close();
    });
}

TEST_CASE("a twin makes way for the contenders of kazoo and Go that are ahead of it", "[lock]") {
    const bool kazoo = GENERATE(true, false);
    const std::string id(32, 'a');
    const auto prefix = "/lock/" + (kazoo ? id + "__lock__" : "_c_" + id + "-lock-");
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await client.create("/lock");
        const auto ahead = co_await client.create(prefix, "", {.mode = client::CreateMode::kEphemeralSequential});
        Lock lock(client, "/lock");
        const auto wait = [&]() -> asio::awaitable<void> { const auto grant = co_await lock.acquire(); };
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(wait());
        co_await await_queue_length(client, 2);
        client.drop_connection();
        co_await until_idle(client);
        const auto children = co_await client.children("/lock");
        const auto own = wire::ContenderQueue(children.names).contenders().at(1);
        CHECK(own.number == 1);
        CHECK((kazoo ? own.twin.ends_with("__lock__0000000001") : own.twin.empty()));
        co_await client.remove(ahead.path);
        co_await tasks.join();
        co_await await_queue_length(client, 0);
    });
}

TEST_CASE("a contender needs two requests for its turn, or four if it lists, and three more until it has left",
          "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto first = co_await contestants[0]->lock.acquire();
        auto& waiter = *contestants[1]->client;
        client::Multi probe;
        const auto created = co_await waiter.multi(probe.create("/probe"));
        const unsigned for_stat = created.at(0).stat.czxid == Zxid{} ? 1 : 0;  // as with ZooKeeper 3.8.0
        const bool lists = co_await is_zookeeper(waiter);
        const unsigned for_turn = lists ? 4 : 2;
        const auto before = waiter.counters();
        const auto answers = [&] { return waiter.counters().answers - before.answers - for_stat; };
        Grant grant;
        const auto wait = [&]() -> asio::awaitable<void> {
            grant = co_await contestants[1]->lock.acquire();
            CHECK(waiter.counters().requests - before.requests - for_stat == for_turn);
        };
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(wait());
        co_await eventually([&] { return answers() == (lists ? 3 : 2); });
        co_await first.release();
        co_await tasks.join();
        co_await eventually([&] { return answers() == for_turn + 2; });  // to watch its nodes
        co_await grant.release();
        co_await waiter.sync();
        CHECK(answers() == for_turn + 3 + 1);
    });
}

TEST_CASE("a new holder accepts no server that lacks the writes of its predecessor", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto contestants = co_await make_contestants(site, 2);
        auto first = co_await contestants[0]->lock.acquire();
        auto& waiter = *contestants[1]->client;
        Zxid written;
        const auto wait = [&]() -> asio::awaitable<void> {
            const auto grant = co_await contestants[1]->lock.acquire();
            CHECK(waiter.last_zxid() > written);
        };
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(wait());
        co_await await_queue_length(waiter, 2);
        co_await until_idle(waiter);
        const auto work = co_await contestants[0]->client->create("/work");
        written = work.stat.czxid;
        co_await first.release();
        co_await tasks.join();
    });
}

TEST_CASE("the ancestors of a lock stay, unless they are to be containers", "[lock][expiry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock usual(client, "/kept/1/lock");
        Lock tidy(client, "/orders/1/lock", {.container_parents = true});
        co_await usual.acquire();
        co_await tidy.acquire();
        const bool keeps_path = co_await is_zookeeper(client);
        co_await until_children(client, "/kept/1", keeps_path ? 1 : 0);
        co_await until_children(client, "/", 1);
        co_await expect(got(client.exists("/kept/1")), true);
    });
}

}  // namespace
}  // namespace zabd::recipes::tests
