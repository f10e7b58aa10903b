// Grants, locks, the semaphore and the barriers. Each owns its recipe on the client's thread.
#include "recipes/barrier.hpp"
#include "recipes/double_barrier.hpp"
#include "recipes/lock.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/simple/access.hpp"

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
class Owned {
public:
    template <class... Arguments>
    explicit Owned(const Client& client, Arguments&&... arguments)
        : recipe_(Access::inner(client).thread(),
                  Recipe(Access::inner(client).async(), std::forward<Arguments>(arguments)...)),
          release_timeout_(Access::inner(client).operation_timeout) {}

    template <class... Arguments>
    auto call(auto function, Arguments... arguments) const {
        return translated(
            [&] { return recipe_.run([&](Recipe& recipe) { return (recipe.*function)(arguments...); }); });
    }
    [[nodiscard]] Grant outer(recipes::Grant grant) const {
        return Access::grant({recipe_.thread(), std::move(grant)}, release_timeout_);
    }
    [[nodiscard]] std::optional<Grant> outer(std::optional<recipes::Grant> grant) const {
        return grant ? std::optional(outer(*std::move(grant))) : std::nullopt;
    }

private:
    client::OnClientThread<Recipe> recipe_;
    Millis release_timeout_;
};

}  // namespace

// --- Grant -----------------------------------------------------------------------------------------------------------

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

void Grant::release() {
    try {
        if (translated([&] { return impl_->release(impl_->release_timeout); })) return;
    } catch (const Error& error) {
        if (error.code() == Errc::kClosed) return;
        throw;
    }
    throw Error(Errc::kOperationTimeout, "release " + path() + ": not deleted yet; the client keeps retrying");
}

// --- locks -----------------------------------------------------------------------------------------------------------

struct Lock::Impl : Owned<recipes::Lock> {
    using Owned::Owned;
};

Lock Access::lock(const Client& client, std::string path, const LockOptions& options, recipes::Purpose purpose) {
    return Lock(std::make_shared<Lock::Impl>(client, std::move(path), inner_lock_options(options), purpose));
}

Lock::Lock(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Lock::Lock(const Client& client, std::string path, const LockOptions& options)
    : Lock(Access::lock(client, std::move(path), options, recipes::Purpose::kLock)) {}

Grant Lock::acquire() { return impl_->outer(impl_->call(&recipes::Lock::acquire)); }

std::optional<Grant> Lock::acquire(Millis limit) {
    return impl_->outer(impl_->call(&recipes::Lock::acquire_within, clamped(limit)));
}

std::optional<Grant> Lock::try_acquire() { return impl_->outer(impl_->call(&recipes::Lock::try_acquire)); }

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

// --- Semaphore -------------------------------------------------------------------------------------------------------

struct Semaphore::Impl : Owned<recipes::Semaphore> {
    using Owned::Owned;
};

Semaphore::Semaphore(const Client& client, const std::string& path, std::size_t leases_max,
                     const LockOptions& options) {
    if (leases_max == 0) throw Error(Errc::kBadArguments, path + ": a semaphore needs at least one lease");
    impl_ = std::make_shared<Impl>(client, path, leases_max, inner_lock_options(options));
}

Grant Semaphore::acquire() { return impl_->outer(impl_->call(&recipes::Semaphore::acquire)); }

std::optional<Grant> Semaphore::acquire(Millis limit) {
    return impl_->outer(impl_->call(&recipes::Semaphore::acquire_within, clamped(limit)));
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

struct DoubleBarrier::Impl : Owned<recipes::DoubleBarrier> {
    using Owned::Owned;

    /// Throws on misuse, for which the recipe itself would abort with an assertion.
    bool pass(bool enters, Millis limit) {
        using Recipe = recipes::DoubleBarrier;
        const std::unique_lock alone(passing, std::try_to_lock);
        if (!alone) throw Error(Errc::kBadArguments, "another thread is entering or leaving as this member");
        if (call(&Recipe::inside) == enters)
            throw Error(Errc::kBadArguments, enters ? "the member is inside already" : "the member is not inside");
        return call(enters ? &Recipe::enter_for : &Recipe::leave_for, clamped(limit));
    }

    std::mutex passing;
};

DoubleBarrier::DoubleBarrier(const Client& client, std::string path, std::size_t members, const std::vector<Acl>& acl) {
    if (members == 0) throw Error(Errc::kBadArguments, path + ": a double barrier needs at least one member");
    impl_ = std::make_shared<Impl>(client, std::move(path), members, inner_acl(acl));
}

void DoubleBarrier::enter() { impl_->pass(true, kLimitMax); }

bool DoubleBarrier::enter(Millis limit) { return impl_->pass(true, limit); }

void DoubleBarrier::leave() { impl_->pass(false, kLimitMax); }

bool DoubleBarrier::leave(Millis limit) { return impl_->pass(false, limit); }

}  // namespace zabd::simple
