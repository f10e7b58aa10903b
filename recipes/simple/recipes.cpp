// Grants, locks, the semaphore and the barriers. Each owns its recipe on the client's thread.
#include "recipes/barrier.hpp"
#include "recipes/double_barrier.hpp"
#include "recipes/leader_watch.hpp"
#include "recipes/lock.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/simple/watch.hpp"

#include <mutex>
#include <utility>

namespace zabd::simple {
namespace {

recipes::LockOptions inner_lock_options(const LockOptions& options) {
    static_assert(std::to_underlying(Flavor::kBoth) == std::to_underlying(recipes::Flavor::kBoth));
    return {.identifier = options.identifier,
            .flavor = static_cast<recipes::Flavor>(options.flavor),
            .acl = inner_acl(options.acl),
            .container_parents = options.container_parents};
}

GrantState outer_grant_state(recipes::GrantState state) {
    static_assert(std::to_underlying(GrantState::kLost) == std::to_underlying(recipes::GrantState::kLost));
    return static_cast<GrantState>(state);
}

template <class Recipe>
std::optional<Grant> acquire_from(const Owned<Recipe>& recipe, const Cancellation& cancellation,
                                  std::optional<Millis> limit) {
    using Result = std::optional<recipes::Grant>;
    auto grant = limit ? recipe.template wait<Result>(cancellation, &Recipe::acquire_within, clamped(*limit))
                       : recipe.template wait<Result>(cancellation, &Recipe::acquire);
    return grant ? std::optional(Access::grant(recipe.origin(), *std::move(grant))) : std::nullopt;
}

/// Without a Cancellation, no request has to be made cancellable.
template <class Recipe>
Grant acquire_from(const Owned<Recipe>& recipe) {
    return Access::grant(recipe.origin(), recipe.call(&Recipe::acquire));
}

}  // namespace

// --- Grant -----------------------------------------------------------------------------------------------------------

struct Grant::Impl : recipes::BlockingGrant {
    Impl(const Origin& client, recipes::GrantWatch watch, recipes::Grant grant)
        : BlockingGrant(client.thread, std::move(grant)), origin(client), states(std::move(watch)) {}

    Origin origin;
    recipes::GrantWatch states;  // each Watch gets a copy
};

Grant Access::grant(const Origin& origin, recipes::Grant grant) {
    auto states = grant.watch();
    return Grant(std::make_unique<Grant::Impl>(origin, std::move(states), std::move(grant)));
}

Grant::Grant(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Grant::Grant(Grant&&) noexcept = default;
Grant& Grant::operator=(Grant&&) noexcept = default;
Grant::~Grant() = default;

std::uint64_t Grant::token() const { return impl_->token().value; }

const std::string& Grant::path() const { return impl_->path(); }

GrantState Grant::state() const {
    return outer_grant_state(translated([&] { return impl_->state(); }));
}

GrantState Grant::changed(GrantState seen, Millis limit) const {
    const auto inner = static_cast<recipes::GrantState>(seen);
    return outer_grant_state(translated([&] { return impl_->changed(inner, clamped(limit)); }));
}

Watch Grant::watch(std::function<void(GrantState)> callback) const {
    require_callback(callback, path());
    const auto shared = std::make_shared<decltype(callback)>(std::move(callback));
    auto delivery = delivery_of(impl_->origin, impl_->states, [shared](recipes::GrantState state) {
        if (state != recipes::GrantState::kLost) (*shared)(outer_grant_state(state));
    });
    delivery.priority = CallbackPool::Priority::kUrgent;
    delivery.callbacks.ended = [shared] { (*shared)(GrantState::kLost); };  // also if the client is gone
    return start_watch(impl_->origin, path(), std::move(delivery));
}

void Grant::set_identifier(std::string identifier) {
    translated([&] { impl_->set_identifier(std::move(identifier)); });
}

void Grant::release() {
    const auto release_in_time = [this] { return impl_->release(impl_->origin.operation_timeout); };
    if (unless_closed(true, [&] { return translated(release_in_time); })) return;
    throw Error(Errc::kOperationTimeout, "release " + path() + ": not deleted yet; the client keeps retrying");
}

// --- locks -----------------------------------------------------------------------------------------------------------

struct Lock::Impl : Owned<recipes::Lock> {
    Impl(const Client& client, std::string queue, const LockOptions& options, recipes::Purpose purpose)
        : Owned(client, queue, inner_lock_options(options), purpose), path(std::move(queue)) {}

    std::string path;
};

Lock Access::lock(const Client& client, std::string path, const LockOptions& options, recipes::Purpose purpose) {
    return Lock(std::make_shared<Lock::Impl>(client, std::move(path), options, purpose));
}

Lock::Lock(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Lock::Lock(const Client& client, std::string path, const LockOptions& options)
    : Lock(Access::lock(client, std::move(path), options, recipes::Purpose::kLock)) {}

Grant Lock::acquire() { return acquire_from(*impl_); }

std::optional<Grant> Lock::acquire(Millis limit) { return acquire_from(*impl_, {}, limit); }

std::optional<Grant> Lock::acquire(Cancellation& cancellation, std::optional<Millis> limit) {
    return acquire_from(*impl_, cancellation, limit);
}

std::optional<Grant> Lock::try_acquire() { return acquire(Millis(0)); }

std::vector<std::string> Lock::contenders() {
    std::vector<std::string> identifiers;
    for (auto& one : impl_->call(&recipes::Lock::contenders)) identifiers.push_back(std::move(one.identifier));
    return identifiers;
}

ReadWriteLock::ReadWriteLock(const Client& client, const std::string& path, const LockOptions& options)
    : read_(Access::lock(client, path, options, recipes::Purpose::kRead)),
      write_(Access::lock(client, path, options, recipes::Purpose::kWrite)) {}

Election::Election(const Client& client, std::string path, const LockOptions& options)
    : queue_(Access::lock(client, std::move(path), options, recipes::Purpose::kLatch)) {}

Watch Election::watch(std::function<void(const std::optional<Leader>&)> callback) const {
    const auto& origin = queue_.impl_->origin();
    const auto& path = queue_.impl_->path;
    require_callback(callback, path);
    auto call = [callback = std::move(callback)](const std::optional<recipes::Leader>& leader) {
        callback(leader ? std::optional(Leader{leader->identifier, leader->token.value}) : std::nullopt);
    };
    return start_with_current(origin, path,
                              delivery_of(origin, recipes::LeaderWatch(origin.handle, path), std::move(call)));
}

// --- Semaphore -------------------------------------------------------------------------------------------------------

struct Semaphore::Impl : Owned<recipes::Semaphore> {
    using Owned::Owned;
};

Semaphore::Semaphore(const Client& client, const std::string& path, std::size_t leases_max,
                     const LockOptions& options) {
    if (leases_max == 0) throw Error(Errc::kBadArguments, path + ": a semaphore needs at least one lease");
    impl_ = std::make_shared<Impl>(client, path, leases_max, inner_lock_options(options));
}

Grant Semaphore::acquire() { return acquire_from(*impl_); }

std::optional<Grant> Semaphore::acquire(Millis limit) { return acquire_from(*impl_, {}, limit); }

std::optional<Grant> Semaphore::acquire(Cancellation& cancellation, std::optional<Millis> limit) {
    return acquire_from(*impl_, cancellation, limit);
}

// --- barriers --------------------------------------------------------------------------------------------------------

struct Barrier::Impl : Owned<recipes::Barrier> {
    using Owned::Owned;
};

Barrier::Barrier(const Client& client, std::string path, const std::vector<Acl>& acl)
    : impl_(std::make_shared<Impl>(client, std::move(path), inner_acl(acl))) {}

bool Barrier::set() { return impl_->call(&recipes::Barrier::set); }

bool Barrier::remove() { return impl_->call(&recipes::Barrier::remove); }

void Barrier::wait() { impl_->call(&recipes::Barrier::wait); }

bool Barrier::wait(Millis limit) { return impl_->call(&recipes::Barrier::wait_for, clamped(limit)); }

bool Barrier::wait(Cancellation& cancellation, std::optional<Millis> limit) {
    return impl_->wait<bool>(cancellation, &recipes::Barrier::wait_for, clamped(limit.value_or(kLimitMax)));
}

struct DoubleBarrier::Impl : Owned<recipes::DoubleBarrier> {
    using Owned::Owned;

    /// Throws on misuse, for which the recipe itself would abort with an assertion.
    bool pass(bool enters, Millis limit, const Cancellation& cancellation = {}) {
        using Recipe = recipes::DoubleBarrier;
        const std::unique_lock alone(passing, std::try_to_lock);
        if (!alone) throw Error(Errc::kBadArguments, "another thread is entering or leaving as this member");
        if (local().inside() == enters)  // it changes only during calls, which `passing` excludes
            throw Error(Errc::kBadArguments, enters ? "the member is inside already" : "the member is not inside");
        if (enters) return wait<bool>(cancellation, &Recipe::enter_for, clamped(limit));
        if (wait<bool>(cancellation, &Recipe::leave_for, clamped(limit))) return true;
        return local().inside() && call(&Recipe::leave_for, Millis(0));  // it was cancelled before it began
    }

    std::mutex passing;
};

DoubleBarrier::DoubleBarrier(const Client& client, std::string path, std::size_t members, const std::vector<Acl>& acl) {
    if (members == 0) throw Error(Errc::kBadArguments, path + ": a double barrier needs at least one member");
    impl_ = std::make_shared<Impl>(client, std::move(path), members, inner_acl(acl));
}

void DoubleBarrier::enter() { impl_->pass(true, kLimitMax); }

bool DoubleBarrier::enter(Millis limit) { return impl_->pass(true, limit); }

bool DoubleBarrier::enter(Cancellation& cancellation, std::optional<Millis> limit) {
    return impl_->pass(true, limit.value_or(kLimitMax), cancellation);
}

void DoubleBarrier::leave() { impl_->pass(false, kLimitMax); }

bool DoubleBarrier::leave(Millis limit) { return impl_->pass(false, limit); }

bool DoubleBarrier::leave(Cancellation& cancellation, std::optional<Millis> limit) {
    return impl_->pass(false, limit.value_or(kLimitMax), cancellation);
}

}  // namespace zabd::simple
