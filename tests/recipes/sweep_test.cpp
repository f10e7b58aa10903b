// Disturbs every recipe at each point where it waits, and checks how it ends and what it leaves behind.
//
// The recipe's client runs one handler at a time. A point is a request that it has made, or a wait in which nothing
// happens; the seed adds a few handlers to that. There the client stands still, and a second one disturbs it.
// Another sweep strikes each request on its way: it is lost, its reply is lost, or it is refused as by an ACL.
// tests/e2e/test_recipe_sweeps.py runs this, on a server that nothing else disturbs.
#include "client/blocking.hpp"
#include "recipes/barrier.hpp"
#include "recipes/blocking.hpp"
#include "recipes/config_watch.hpp"
#include "recipes/counter.hpp"
#include "recipes/double_barrier.hpp"
#include "recipes/fence.hpp"
#include "recipes/group_membership.hpp"
#include "recipes/leader_selector.hpp"
#include "recipes/leader_watch.hpp"
#include "recipes/multi_lock.hpp"
#include "recipes/reentrant_lock.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/service_registry.hpp"
#include "tests/recipes/cable.hpp"
#include "tests/recipes/support.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>

#include <cstdlib>
#include <functional>
#include <random>

namespace zabd::recipes::tests::sweep {
namespace {

using client::BlockingClient;
using client::Errc;
using client::Handle;
using Work = asio::awaitable<void>;

constexpr const char* kPath = "/sweep/recipe";
constexpr const char* kRivalLock = "_c_00000000-0000-0000-0000-000000000000-lock-";

// --- what the recipes are used for -----------------------------------------------------------------------------------

Work work_under(Handle client, asio::awaitable<Grant> acquiring) {
    auto grant = co_await std::move(acquiring);
    co_await fenced_set(client, grant, "/work", "x");
    co_await grant.release();
}

template <Flavor kFlavor, Purpose kPurpose>
Work use_lock(Handle client) {
    Lock lock(client, kPath, {.flavor = kFlavor}, kPurpose);
    co_await work_under(client, lock.acquire());
}

Work use_lock_with_limit(Handle client) {
    Lock lock(client, kPath);
    auto grant = co_await lock.acquire_within(1h);
    co_await grant.value().release();
}

Work use_reentrant_lock(Handle client) {
    ReentrantLock lock(client, kPath);
    const ReentrantLock::Owner owner;
    auto hold = co_await lock.acquire(owner);
    co_await hold.release();
}

Work use_multi_lock(Handle client) {
    MultiLock lock(client, {"/sweep/first", kPath});
    auto grant = co_await lock.acquire();
    co_await grant.release();
}

template <Flavor kFlavor>
Work use_semaphore(Handle client) {
    Semaphore semaphore(client, "/sweep/semaphore", 1, {.flavor = kFlavor});
    co_await work_under(client, semaphore.acquire());
}

struct LedEnough {};

Work use_selector(Handle client) {
    const auto lead = [&](const Grant& grant) -> Work {
        for (int i = 0; i < 2; ++i) co_await fenced_set(client, grant, "/work", "x");
        throw LedEnough{};
    };
    LeaderCallbacks callbacks;
    callbacks.on_started = lead;
    LeaderSelector selector(client, kPath, callbacks);
    try {
        co_await selector.run();
    } catch (const LedEnough&) {
    }
}

Work use_barrier(Handle client) {
    Barrier barrier(client, "/sweep/barrier");
    co_await barrier.wait();
}

Work use_double_barrier(Handle client) {
    DoubleBarrier barrier(client, "/sweep/round", 1);
    co_await barrier.enter();
    co_await barrier.leave();
}

Work use_queue_take(Handle client) {
    QueueConsumer consumer(client, "/sweep/queue");
    co_await consumer.take();
}

Work use_queue_claim(Handle client) {
    QueueConsumer consumer(client, "/sweep/queue");
    auto claim = co_await consumer.claim();
    co_await claim.done();
}

Work use_queue_in_line(Handle client) {
    QueueConsumer consumer(client, "/sweep/busy");
    auto claim = co_await consumer.claim();
    co_await claim.done();
}

Work use_queue_put(Handle client) {
    QueueProducer producer(client, "/sweep/other-queue");
    co_await producer.put("x");
}

template <bool kTraced>
Work use_counter(Handle client) {
    Counter counter(client, "/sweep/counter", {.traced = kTraced});
    co_await counter.add(1);
}

Work use_config_watch(Handle client) {
    ConfigWatch config(client, "/sweep/group/rival");
    for (bool there = false; !there;) {
        const auto node = co_await config.next();
        there = node.has_value();
    }
}

Work use_group(Handle client) {
    auto member = join_group(client, "/sweep/group", "own");
    co_await member.established();
    Group group(client, "/sweep/group");
    for (Group::Members members; members.size() < 2;) members = co_await group.next();
    co_await member.close();
}

Work use_registry(Handle client) {
    ServiceRegistry registry(client, "/sweep/services");
    auto instance = registry.announce({.name = "thumbnails"});
    co_await instance.established();
    auto watch = registry.watch("thumbnails");
    for (ServiceInstances found; found.empty();) found = co_await watch.next();
    co_await instance.close();
}

Work use_tree_cache(Handle client) {
    TreeCache cache(client, "/sweep");
    co_await cache.ready();
    while (cache.find("/sweep/group/rival") == nullptr) co_await cache.next();
}

Work use_dropped_grant(Handle client) {
    Lock lock(client, kPath);
    auto grant = co_await lock.acquire();
    co_await grant.set_identifier("moved");
}

Work use_dropped_claim(Handle client) {
    QueueConsumer consumer(client, "/sweep/queue");
    co_await consumer.claim();
}

Work use_leader_watch(Handle client) {
    LeaderWatch watch(client, kPath);
    for (std::optional leader = Leader(); leader;) leader = co_await watch.next();
}

Work use_barrier_setting(Handle client) {
    Barrier barrier(client, "/sweep/own/barrier");
    co_await barrier.set();
    co_await barrier.remove();
}

Work use_shared_value(Handle client) {
    SharedValue value(client, "/sweep/own/value");
    const auto before = co_await value.get();
    co_await value.try_set(before, "x");
}

Work use_registry_updates(Handle client) {
    ServiceRegistry registry(client, "/sweep/services");
    ServiceInstance instance{.name = "thumbnails", .id = "one", .port = 1};
    auto announced = registry.announce(instance);
    co_await announced.established();
    instance.port = 2;
    announced = registry.announce(instance);
    co_await announced.established();
    instance.port = 3;
    co_await registry.update(announced, instance);
    auto watch = registry.watch("thumbnails", Follow::kData);
    ServiceInstances found;
    while (found.empty()) found = co_await watch.next();
    CHECK(found.front().port == 3);
}

struct Use {
    const char* name;
    Work (*work)(Handle);
    bool outlasts;                                  // deletions and an expired session do not make it fail
    bool (*has_effect)(BlockingClient&) = nullptr;  // what it leaves if it succeeds
};

bool counted_once(BlockingClient& tree) {
    return decode_number(NumberForm::kLong, tree.get("/sweep/counter").data) == 1;
}
bool put_once(BlockingClient& tree) { return tree.children("/sweep/other-queue").names.size() == 1; }
bool has_value(BlockingClient& tree) { return tree.get("/sweep/own/value").data == "x"; }
bool has_no_barrier(BlockingClient& tree) { return tree.children("/sweep/own").names.empty(); }
template <std::size_t kCount>
bool has_entries(BlockingClient& tree) {
    return tree.children("/sweep/queue").names.size() == kCount;
}

const std::vector<Use> kUses{
    {"lock", use_lock<Flavor::kBoth, Purpose::kLock>, false},
    {"read lock", use_lock<Flavor::kBoth, Purpose::kRead>, false},
    {"latch", use_lock<Flavor::kCurator, Purpose::kLatch>, false},
    {"lock with a limit", use_lock_with_limit, false},
    {"re-entrant lock", use_reentrant_lock, false},
    {"several locks", use_multi_lock, false},
    {"semaphore", use_semaphore<Flavor::kCurator>, false},
    {"kazoo's semaphore", use_semaphore<Flavor::kKazoo>, false},
    {"selector", use_selector, true},
    {"barrier", use_barrier, true},
    {"double barrier", use_double_barrier, false},
    {"queue: take", use_queue_take, false, has_entries<0>},
    {"queue: claim", use_queue_claim, false, has_entries<0>},
    {"queue: claim in line", use_queue_in_line, false},
    {"queue: put", use_queue_put, false, put_once},
    {"counter", use_counter<false>, false, counted_once},
    {"traced counter", use_counter<true>, false, counted_once},
    {"configuration", use_config_watch, true},
    {"group", use_group, true},
    {"registry", use_registry, true},
    {"tree cache", use_tree_cache, true},
    {"dropped grant", use_dropped_grant, false},
    {"dropped claim", use_dropped_claim, false, has_entries<1>},
    {"leader watch", use_leader_watch, true},
    {"setting a barrier", use_barrier_setting, false, has_no_barrier},
    {"shared value", use_shared_value, false, has_value},
    {"registry with updates", use_registry_updates, true},
};

// --- the second client -----------------------------------------------------------------------------------------------

class Rival {
public:
    explicit Rival(const Site& site) : servers_(site.connection_string()), client_(servers_) {
        client_.ensure_path("/work");
    }

    /// Stands in the way of all recipes that can wait for another client.
    void block() {
        remove_tree("/sweep");
        const client::CreateOptions numbered{.mode = client::CreateMode::kEphemeralSequential};
        client::Multi obstacles;
        for (const auto* path : {"/sweep", kPath, "/sweep/semaphore", "/sweep/semaphore/leases", "/sweep/barrier"})
            obstacles.create(path);
        obstacles.create(std::string(kPath) + "/" + kRivalLock, "", numbered);
        obstacles.create("/sweep/semaphore/leases/lease-", "", numbered);
        obstacles.create("/sweep/busy-waiters").create(std::string("/sweep/busy-waiters/") + kRivalLock, "", numbered);
        client_.multi(obstacles);
    }
    void give_way() {
        for (const auto& path : client_.ephemerals()) remove_tree(path);
        for (const auto* path : {"/sweep/semaphore/leases", "/sweep/barrier"})
            client_.run(failure_of(client_.async().remove(path)));  // unless it has children
        client_.ensure_path("/sweep/group/rival");
        QueueProducer producer(client_.async(), "/sweep/queue");
        client_.run(producer.put("x"));
        QueueProducer of_busy(client_.async(), "/sweep/busy");
        client_.run(of_busy.put("x"));
    }

    [[nodiscard]] std::vector<std::string> nodes_of(SessionId session) {
        auto paths = below("/sweep");
        std::erase_if(paths, [&](const std::string& path) {
            const auto stat = client_.exists(path);
            return !stat || SessionId{stat->ephemeral_owner} != session;
        });
        return paths;
    }
    void remove_tree(const std::string& top) {
        for (auto paths = below(top); !paths.empty(); paths = below(top)) {
            client::Multi removal;
            for (const auto& path : paths) removal.remove(path);
            client_.run(failure_of(client_.async().multi(removal)));  // a request in flight may have changed the tree
        }
    }
    [[nodiscard]] bool sees_effect_of(const Use& use) { return !use.has_effect || use.has_effect(client_); }
    void expire(const client::Session& session) { BlockingClient(servers_, {.session = session}).close(); }

private:
    /// Children before their parents.
    std::vector<std::string> below(const std::string& path) {
        const auto [error, children] = client_.run(client_.async().children(path, as_value));
        std::vector<std::string> paths;
        for (const auto& name : children.names) std::ranges::move(below(path + "/" + name), std::back_inserter(paths));
        if (!error) paths.push_back(path);
        return paths;
    }

    std::string servers_;
    BlockingClient client_;
};

// --- one run ---------------------------------------------------------------------------------------------------------

enum class Disturbance : std::uint8_t { kDeleteOwnNodes, kDeleteAll, kExpire, kCancel, kClose };

bool is_expected(const boost::system::error_code& error, const Use& use, Disturbance disturbance) {
    if (!error) return true;
    if (disturbance == Disturbance::kCancel) return error == asio::error::operation_aborted;
    if (disturbance == Disturbance::kClose) return error == Errc::kClosed;
    if (use.outlasts) return false;
    if (error == LockErrc::kContenderGone || error == LockErrc::kFenced) return true;
    if (disturbance == Disturbance::kExpire) return client::is_retryable(error);
    return error == Errc::kSessionExpired || (disturbance == Disturbance::kDeleteAll && error == Errc::kNoNode);
}

class Trial {
public:
    Trial(const Site& site, Rival& rival, bool with_cable = false)
        : rival_(rival),
          cable_(with_cable ? std::make_unique<Cable>(context_.get_executor()) : nullptr),
          client_(context_, cable_ ? site.connection_string_at(cable_->address()) : site.connection_string(),
                  {.on_background_error = [this](const auto& failure) { reported_ = failure.code(); }}) {
        run_until([&] { return client_.state() == client::State::kConnected; });
        rival_.block();
    }
    Trial(const Trial&) = delete;
    Trial& operator=(const Trial&) = delete;
    ~Trial() {
        client_.close([this](boost::system::error_code) { cable_.reset(); });
        CHECK(run_out(context_, kTimeMax));
    }

    /// False: the work has ended before that point.
    bool start_and_run_to(const Use& use, std::uint64_t point, unsigned handlers_more) {
        start(use);
        for (std::uint64_t waits = 0; !outcome_ && client_.counters().requests + waits < point;) {
            if (context_.run_one_for(kIdle) != 0) continue;
            if (client_.counters().answers < client_.counters().requests) continue;  // the server is slow
            if (client_.counters().requests + ++waits < point) rival_.give_way();
        }
        while (handlers_more-- > 0 && !outcome_) context_.poll_one();
        return !outcome_;
    }

    void disturb(Disturbance disturbance) {
        switch (disturbance) {
            case Disturbance::kDeleteAll: return rival_.remove_tree("/sweep");
            case Disturbance::kExpire: return rival_.expire(client_.session());
            case Disturbance::kCancel: return signal_.emit(asio::cancellation_type::terminal);
            case Disturbance::kClose: return client_.close([](boost::system::error_code) {});
            case Disturbance::kDeleteOwnNodes:
                for (const auto& path : rival_.nodes_of(client_.session_id())) rival_.remove_tree(path);
        }
    }

    /// A cancelled recipe, and one whose client is closed, must end without the rival's help.
    boost::system::error_code finish(Disturbance disturbance) {
        if (disturbance != Disturbance::kCancel && disturbance != Disturbance::kClose) rival_.give_way();
        return await_outcome();
    }

    /// Returns the error that the work has thrown, once the work in the background has ended too.
    boost::system::error_code run_through(const Use& use, int request, Cable::Fault fault) {
        cable_->strike(request, fault);
        start(use);
        run_while_busy();
        rival_.give_way();
        const auto error = await_outcome();
        run_while_busy();
        return error;
    }
    [[nodiscard]] bool was_struck() const { return cable_->has_struck(); }
    [[nodiscard]] boost::system::error_code reported() const { return reported_; }

    /// Unless the program is told why one stays.
    void await_no_nodes_left() {
        run_until([&] {
            context_.run_for(1ms);
            return reported_ || rival_.nodes_of(client_.session_id()).empty();
        });
    }

private:
    static constexpr Millis kIdle{10};

    void start(const Use& use) {
        const auto ended = [this](const std::exception_ptr& failure) { outcome_ = failure; };
        asio::co_spawn(client_.get_executor(), use.work(client_), asio::bind_cancellation_slot(signal_.slot(), ended));
    }

    boost::system::error_code await_outcome() {
        run_until([&] { return outcome_.has_value(); });
        try {
            if (*outcome_) std::rethrow_exception(*outcome_);
        } catch (const boost::system::system_error& failure) {
            return failure.code();
        }
        return {};
    }

    void run_while_busy() {
        const auto awaits_server = [this] {
            return !was_struck() && client_.counters().answers < client_.counters().requests;
        };
        while (context_.run_one_for(kIdle) != 0 || awaits_server()) {
        }
    }

    void run_until(const std::function<bool()>& holds) { REQUIRE(waiting::run_until(context_, holds)); }

    Rival& rival_;
    std::optional<std::exception_ptr> outcome_;
    asio::io_context context_{1};
    asio::cancellation_signal signal_;  // its handler keeps the client's strand, which must go before the context
    boost::system::error_code reported_;
    std::unique_ptr<Cable> cable_;
    Client client_;
};

TEST_CASE("a recipe that is disturbed where it waits ends as promised and leaves no node", "[.][sweep]") {
    using enum Disturbance;
    const auto use = GENERATE(from_range(kUses));
    const auto disturbance = GENERATE(kDeleteOwnNodes, kDeleteAll, kExpire, kCancel, kClose);
    const char* const seed = std::getenv("ZABD_SEED");
    std::minstd_rand random(seed ? std::stoul(seed) : 1);
    const Site site;
    Rival rival(site);
    for (std::uint64_t point = 1;; ++point) {
        const auto handlers_more = static_cast<unsigned>(random() % 5);
        CAPTURE(use.name, static_cast<int>(disturbance), point, handlers_more);
        Trial trial(site, rival);
        const bool waits = trial.start_and_run_to(use, point, handlers_more);
        if (waits) trial.disturb(disturbance);
        const auto error = trial.finish(disturbance);
        CAPTURE(error.message());
        CHECK((waits ? is_expected(error, use, disturbance) : !error));
        trial.await_no_nodes_left();
        CHECK(!trial.reported());
        if (!waits) break;
    }
}

TEST_CASE("if a request fails, the tree ends up as the program wanted, or the program is told", "[.][sweep]") {
    using enum Cable::Fault;
    const auto use = GENERATE(from_range(kUses));
    const auto fault = GENERATE(kLoseRequest, kLoseReply, kRefuseByAcl);
    const Site site;
    Rival rival(site);
    for (int request = 1;; ++request) {
        CAPTURE(use.name, static_cast<int>(fault), request);
        Trial trial(site, rival, true);
        const auto error = trial.run_through(use, request, fault);
        CAPTURE(error.message());
        const bool refused = fault == kRefuseByAcl && trial.was_struck();
        if (!error) CHECK(rival.sees_effect_of(use));
        if (error)
            CHECK((refused ? error == Errc::kNoAuth
                           : trial.was_struck() && !use.outlasts && error == Errc::kConnectionLoss));
        if (error != Errc::kNoAuth) trial.await_no_nodes_left();
        if (trial.reported()) CHECK((fault == kRefuseByAcl && trial.reported() == Errc::kNoAuth));
        if (!trial.was_struck()) break;
    }
}

}  // namespace
}  // namespace zabd::recipes::tests::sweep
