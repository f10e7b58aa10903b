#include "recipes/semaphore.hpp"

#include "recipes/lock_algorithm.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using client::Handle;

namespace {

std::string leases_path(const std::string& path, Flavor flavor) {
    return flavor == Flavor::kKazoo ? path : path + "/leases";
}

std::string lock_path(const std::string& path, Flavor flavor) {
    return path + (flavor == Flavor::kKazoo ? "-__lock__" : "/locks");
}

/// kazoo's semaphore has other paths than Curator's, so twins would exclude nobody.
LockOptions without_twins(LockOptions options) {
    if (options.flavor == Flavor::kBoth) options.flavor = Flavor::kCurator;
    return options;
}

}  // namespace

Semaphore::Semaphore(const Handle& client, const std::string& path, std::size_t leases_max, const LockOptions& options)
    : client_(client),
      options_(options),
      leases_max_(leases_max),
      leases_path_(leases_path(path, options.flavor)),
      lock_(client, lock_path(path, options.flavor), without_twins(options)) {}

asio::awaitable<Grant> Semaphore::acquire() {
    return until_granted(client_, [this] { return acquire_until(kNever); });
}

asio::awaitable<std::optional<Grant>> Semaphore::acquire_within(client::Millis limit) {
    return acquire_with_limit(client_, limit, [this](Deadline end) { return acquire_until(end); });
}

asio::awaitable<std::optional<Grant>> Semaphore::try_acquire() { return acquire_until(kNoWait); }

asio::awaitable<std::optional<Grant>> Semaphore::acquire_until(Deadline deadline) {
    const bool kazoo = options_.flavor == Flavor::kKazoo;
    if (kazoo) co_await check_limit();
    std::optional<Grant> lock;
    if (!has_passed(deadline)) lock = co_await lock_.win_until(Purpose::kLock, deadline);
    if (!lock) {
        // Curator's waiting client counts later leases too, so do not create one in vain.
        const bool free = co_await has_free_lease();
        if (!free) co_return std::nullopt;
        if (kazoo) lock = co_await lock_.win_until(Purpose::kLock, deadline_in(kReplyGrace));
        if (kazoo && !lock) co_return std::nullopt;
    }
    auto lease = co_await create_lease(deadline);
    if (!lease) co_return std::nullopt;
    auto waiting = kazoo ? wait_for_kazoo_lease(*lease, deadline) : wait_for_lease(*lease, deadline);
    const bool valid = co_await while_session_lasts(client_, *lease, std::move(waiting));
    if (!valid) co_return std::nullopt;
    co_return Grant(client_, *std::move(lease));
}

asio::awaitable<std::vector<Participant>> Semaphore::holders() {
    auto names = co_await list_leases();
    co_return co_await read_participants(client_, leases_path_, std::move(names));
}

asio::awaitable<bool> Semaphore::has_free_lease() {
    const auto [error, stat] = co_await client_.exists(leases_path_, {.linearizable = true}, as_value);
    throw_if(error, leases_path_);
    if (std::cmp_less(stat ? stat->num_children : 0, leases_max_)) co_return true;
    const auto names = co_await list_leases();
    for (const auto& name : names)
        if (const auto lease = wire::parse_lease(name); lease && lease->limit && lease->limit != leases_max_)
            fail(LockErrc::kLimitDiffers, leases_path_);
    co_return names.size() < leases_max_;
}

asio::awaitable<std::vector<std::string>> Semaphore::list_leases() {
    auto [error, children] = co_await client_.children(leases_path_, {.linearizable = true}, as_value);
    if (error && error != Errc::kNoNode) fail(error, leases_path_);
    // kazoo counts every node below its path as a lease.
    if (options_.flavor != Flavor::kKazoo)
        std::erase_if(children.names, [](const auto& name) { return !wire::parse_lease(name); });
    co_return std::move(children.names);
}

asio::awaitable<std::optional<OwnNode>> Semaphore::create_lease(Deadline deadline) {
    const bool kazoo = options_.flavor == Flavor::kKazoo;
    const auto mode = kazoo ? CreateMode::kEphemeral : CreateMode::kEphemeralSequential;
    return create_own(client_, leases_path_, kazoo ? "" : wire::lease_base(leases_max_), options_, mode, deadline);
}

/// `lease` exists already, so that other clients count it.
asio::awaitable<bool> Semaphore::wait_for_lease(const OwnNode& lease, Deadline deadline) {
    const auto place = co_await await_turn(client_, lease.path(), deadline);
    if (place.state == wire::Place::State::kGone) fail(LockErrc::kContenderGone, leases_path_);
    if (place.state == wire::Place::State::kOtherLimit) fail(LockErrc::kLimitDiffers, leases_path_);
    co_return place.state == wire::Place::State::kGranted;
}

/// kazoo's leases have no order, so all of them count.
asio::awaitable<bool> Semaphore::wait_for_kazoo_lease(const OwnNode& lease, Deadline deadline) {
    auto watch = client_.make_watch();
    for (;;) {
        const client::ReadOptions options{.watch = has_passed(deadline) ? nullptr : &watch};
        const auto [error, children] = co_await client_.children(leases_path_, options, as_value);
        if (error != Errc::kNoNode) throw_if(error, leases_path_);
        if (std::ranges::count(children.names, lease.name()) == 0) fail(LockErrc::kContenderGone, leases_path_);
        if (children.names.size() <= leases_max_) co_return true;
        const bool stale = co_await wait_until_stale(watch, deadline);
        if (!stale) co_return false;
    }
}

asio::awaitable<void> Semaphore::check_limit() {
    const auto limit = std::to_string(leases_max_);
    co_await client_.ensure_path(leases_path_, with_acl(options_.acl));
    for (;;) {
        const auto node = co_await client_.get(leases_path_);
        if (node.data == limit) co_return;
        if (!node.data.empty()) fail(LockErrc::kLimitDiffers, leases_path_);
        const client::VersionOptions unchanged{.version = node.stat.version};
        const auto [error, stat] = co_await client_.set(leases_path_, limit, unchanged, as_value);
        if (error && error != Errc::kBadVersion && !client::may_have_been_applied(error)) fail(error, leases_path_);
    }
}

}  // namespace zabd::recipes
