#include "recipes/semaphore.hpp"

#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"
#include "recipes/within.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using client::Handle;

namespace {

constexpr std::string_view kLeaseBase = "lease-";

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
    if (options_.flavor == Flavor::kKazoo) co_await check_limit();
    const auto lock = co_await lock_.win(Purpose::kLock);
    auto lease = co_await create_lease();
    co_await while_session_lasts(client_, lease, wait_for_lease(lease));
    co_return Grant(client_, std::move(lease));
}

asio::awaitable<std::optional<Grant>> Semaphore::acquire_within(client::Millis limit) {
    return limit > client::Millis(0) ? within(limit, acquire()) : try_acquire();
}

asio::awaitable<std::optional<Grant>> Semaphore::try_acquire() {
    if (options_.flavor == Flavor::kKazoo) co_await check_limit();
    const auto lock = co_await lock_.try_win(Purpose::kLock);
    if (!lock) co_return std::nullopt;
    auto lease = co_await create_lease();
    if (!co_await is_within_limit(lease, nullptr)) co_return std::nullopt;
    co_return Grant(client_, std::move(lease));
}

asio::awaitable<std::vector<Participant>> Semaphore::holders() {
    auto [error, children] = co_await client_.children(leases_path_, {}, as_value);
    if (error && error != Errc::kNoNode) fail(error, leases_path_);
    std::erase_if(children.names, [&](const auto& name) { return !is_lease(name); });
    co_return co_await read_participants(client_, leases_path_, std::move(children.names));
}

/// kazoo counts every node below its path as a lease, so this does too. With Curator's layout other nodes are ignored.
bool Semaphore::is_lease(std::string_view name) const {
    return options_.flavor == Flavor::kKazoo || name.find(kLeaseBase) != std::string_view::npos;
}

asio::awaitable<OwnNode> Semaphore::create_lease() {
    const bool kazoo = options_.flavor == Flavor::kKazoo;
    const auto mode = kazoo ? CreateMode::kEphemeral : CreateMode::kEphemeralSequential;
    return create_own(client_, leases_path_, kazoo ? "" : kLeaseBase, options_, mode);
}

/// Whether there are at most leases_max_ leases. `lease` exists already, so that other clients count it.
asio::awaitable<bool> Semaphore::is_within_limit(const OwnNode& lease, client::Watch* watch) {
    const client::ReadOptions options{.watch = watch};
    const auto [error, children] = co_await client_.children(leases_path_, options, as_value);
    if (error != Errc::kNoNode) throw_if(error, leases_path_);
    if (std::ranges::find(children.names, lease.name()) == children.names.end()) {
        fail(LockErrc::kContenderGone, leases_path_);
    }
    const auto leases = std::ranges::count_if(children.names, [&](const auto& name) { return is_lease(name); });
    co_return std::cmp_less_equal(leases, leases_max_);
}

asio::awaitable<void> Semaphore::wait_for_lease(const OwnNode& lease) {
    for (;;) {
        auto watch = client_.make_watch();
        if (co_await is_within_limit(lease, &watch)) co_return;
        co_await wait_until_stale(watch, kNever);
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
