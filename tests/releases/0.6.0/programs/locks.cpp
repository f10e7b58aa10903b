// Locks, leases and leadership, the grants that they give, and the fences that heed them.
#include "program.hpp"

#include <zabd/recipes/fence.hpp>
#include <zabd/recipes/leader_latch.hpp>
#include <zabd/recipes/leader_selector.hpp>
#include <zabd/recipes/lock.hpp>
#include <zabd/recipes/multi_lock.hpp>
#include <zabd/recipes/reentrant_lock.hpp>
#include <zabd/recipes/rw_lock.hpp>
#include <zabd/recipes/semaphore.hpp>

#include <algorithm>

using namespace zabd::recipes;
using zabd::client::Errc;

namespace {

void errors() {
    for (const auto code : {LockErrc::kMixedContenders, LockErrc::kContenderGone, LockErrc::kOwnerBusy,
                            LockErrc::kLimitDiffers, LockErrc::kFenced}) {
        const std::error_code error = code;
        check(error == make_error_code(code) && error.category() == lock_category(), error.message());
    }
    for (const auto state : {GrantState::kHeld, GrantState::kUncertain, GrantState::kLost}) {
        check(*name_of(state) != '\0', std::string("grant ") + name_of(state));
    }
}

asio::awaitable<void> locks(Client& client) {
    const LockOptions me{.identifier = "me", .flavor = Flavor::kCurator};
    Lock lock(client, "/lock", me);
    Grant grant = co_await lock.acquire();
    check(grant.held() && grant.perhaps_held() && grant.state() == GrantState::kHeld, "a lock is acquired");
    const auto busy = co_await lock.try_acquire();
    const auto still_busy = co_await lock.acquire_within(10ms);
    check(!busy && !still_busy, "nobody else gets it");
    const std::vector<Participant> contenders = co_await lock.contenders();
    check(contenders.at(0).identifier == "me" && "/lock/" + contenders[0].name == grant.path(), "its holder is known");

    check(!grant.revocation_requested() && kRevocation == "__REVOKE__", "nobody asks for it");
    co_await request_revocation(client, grant.path());
    const bool asked = co_await grant.revocation();
    check(asked && grant.revocation_requested(), "somebody asks for it");
    co_await grant.release();
    const GrantState state = co_await grant.changed(GrantState::kHeld);
    check(state == GrantState::kLost, "a released grant is lost");

    const LockOptions as_kazoo{.identifier = "me", .flavor = Flavor::kKazoo};
    Lock kazoo(client, "/kazoo", as_kazoo, Purpose::kLock);
    const std::optional<Grant> at_once = co_await kazoo.try_acquire();
    check(at_once && at_once->path().find("__lock__") != std::string::npos, "a lock that kazoo shares");
    grant = Grant();
    check(!grant.perhaps_held(), "a grant of nothing is lost");
}

asio::awaitable<void> fences(Client& client) {
    co_await client.create("/account", "0");
    Lock lock(client, "/fenced");
    auto early = co_await lock.acquire();
    const auto changed = co_await fenced_set(client, early, "/account", "1");
    co_await fenced_set(client, early, "/account", "2", {.version = changed.version});
    auto writes = fenced(early);
    co_await client.multi(writes.set("/account", "3"));
    co_await early.release();
    const auto refused = co_await error_of(fenced_set(client, early, "/account", "4"));
    check(refused == LockErrc::kFenced, "a write under a grant that is over is refused");

    auto late = co_await lock.acquire();
    Fence fence;
    check(fence.admit(late.token()) && !fence.admit(early.token()) && fence.highest() == late.token(),
          "a fence turns earlier grants away");
    co_await late.release();
}

asio::awaitable<void> other_locks(Client& client) {
    ReadWriteLock table(client, "/table");
    auto reader = co_await table.read().acquire();
    auto other_reader = co_await table.read().acquire_within(10s);
    auto writer = co_await table.write().try_acquire();
    check(reader.held() && other_reader && !writer, "readers share a lock, writers do not");

    ReentrantLock lock(client, "/reentrant");
    const ReentrantLock::Owner me;
    const ReentrantLock::Owner other;
    ReentrantLock::Hold outer = co_await lock.acquire(me);
    auto inner = co_await lock.acquire_within(me, 10s);
    const auto refused = co_await lock.acquire_within(other, 10ms);
    check(inner && !refused && outer.grant().token() == inner->grant().token(), "an owner acquires a lock again");
    co_await inner->release();
    co_await outer.release();

    const std::vector<std::string> paths{"/account-b", "/account-a"};
    MultiLock both(client, paths);
    MultiGrant grant = co_await both.acquire();
    const auto none = co_await both.acquire_within(10ms);
    check(grant.held() && !none && grant.grants().size() == 2, "several locks are held as one");
    co_await grant.release();
    const auto state = co_await grant.changed(GrantState::kHeld);
    check(state == GrantState::kLost && MultiGrant().state() == GrantState::kLost, "and released");
}

asio::awaitable<void> semaphores(Client& client) {
    const LockOptions me{.identifier = "me"};
    Semaphore semaphore(client, "/semaphore", 2, me);
    auto first = co_await semaphore.acquire();
    auto second = co_await semaphore.acquire_within(10s);
    const std::vector<Participant> holders = co_await semaphore.holders();
    check(second && holders.size() == 2 && holders[0].identifier == "me", "a semaphore gives two leases");
    const auto third = co_await semaphore.acquire_within(50ms);
    check(!third, "and no third");
    co_await second->release();
    co_await first.release();
}

asio::awaitable<void> leaders(Client& client) {
    const LockOptions first_name{.identifier = "first"};
    LeaderLatch first(client, "/leader", first_name);
    LeaderLatch second(client, "/leader");
    auto leadership = co_await first.lead();
    const auto refused = co_await second.lead_within(10ms);
    const auto participants = co_await second.participants();
    check(!refused && participants.at(0).identifier == "first", "one leads");
    co_await leadership.release();
    leadership = co_await second.lead();
    check(leadership.held(), "then the next one");

    int started = 0;
    int stopped = 0;
    LeaderCallbacks callbacks{
        .on_started = [&](const Grant& grant) -> asio::awaitable<void> {
            started += grant.held() ? 1 : 0;
            co_await sleep_for(1ms);
        },
        .on_stopped = [&] { ++stopped; },
        .stop_when_uncertain = true,
    };
    LeaderSelector selector(client, "/selector", callbacks, first_name);
    co_await selector.run_once();
    check(started == 1 && stopped == 1, "a selector leads for one turn");
    const auto nobody = co_await selector.participants();
    check(nobody.empty(), "and leaves");

    callbacks.on_started = [](const Grant&) -> asio::awaitable<void> {
        co_await sleep_for(1ms);
        throw std::runtime_error("enough");
    };
    LeaderSelector failing(client, "/selector", callbacks);
    try {
        co_await failing.run();
    } catch (const std::runtime_error& error) {
        check(error.what() == std::string("enough") && stopped == 2, "run() ends with what the callback throws");
    }
}

asio::awaitable<void> program(std::string servers) {
    errors();
    auto client = co_await Client::connect(servers);
    co_await locks(client);
    co_await fences(client);
    co_await other_locks(client);
    co_await semaphores(client);
    co_await leaders(client);
    co_await client.close();
}

}  // namespace

int main(int argc, char** argv) { return run_program(argc, argv, program); }
