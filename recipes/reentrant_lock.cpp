#include "recipes/reentrant_lock.hpp"

#include "recipes/waiting.hpp"

#include <atomic>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

/// Marks the owner as waiting as long as this object lives. Fails with kOwnerBusy if the owner already waits.
class Waiting {
public:
    Waiting(std::set<std::uint64_t>& waiting, std::uint64_t owner) : waiting_(waiting), owner_(owner) {
        const bool fresh = waiting_.insert(owner_).second;
        if (!fresh) fail(LockErrc::kOwnerBusy);
    }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;
    ~Waiting() { waiting_.erase(owner_); }

private:
    std::set<std::uint64_t>& waiting_;
    std::uint64_t owner_;
};

std::uint64_t next_owner() {
    static std::atomic<std::uint64_t> last = 0;
    return ++last;
}

}  // namespace

ReentrantLock::Owner::Owner() : id_(next_owner()) {}

asio::awaitable<void> ReentrantLock::Hold::release() {
    const auto grant = std::exchange(grant_, nullptr);
    if (grant.use_count() == 1) co_await grant->release();
}

ReentrantLock::ReentrantLock(const client::Handle& client, std::string path, LockOptions options)
    : lock_(client, std::move(path), std::move(options)) {}

asio::awaitable<ReentrantLock::Hold> ReentrantLock::acquire(Owner owner) {
    if (auto hold = reenter(owner)) co_return *std::move(hold);
    const Waiting waiting(waiting_, owner.id_);
    auto grant = co_await lock_.acquire();
    co_return keep(owner, std::move(grant));
}

asio::awaitable<std::optional<ReentrantLock::Hold>> ReentrantLock::acquire_within(Owner owner, client::Millis limit) {
    if (auto hold = reenter(owner)) co_return hold;
    const Waiting waiting(waiting_, owner.id_);
    auto grant = co_await lock_.acquire_within(limit);
    if (!grant) co_return std::nullopt;
    co_return keep(owner, *std::move(grant));
}

std::optional<ReentrantLock::Hold> ReentrantLock::reenter(Owner owner) {
    std::erase_if(held_, [](const auto& entry) { return entry.second.expired(); });
    const auto found = held_.find(owner.id_);
    if (found == held_.end()) return std::nullopt;
    auto grant = found->second.lock();
    return grant->perhaps_held() ? std::optional(Hold(std::move(grant))) : std::nullopt;
}

ReentrantLock::Hold ReentrantLock::keep(Owner owner, Grant grant) {
    auto shared = std::make_shared<Grant>(std::move(grant));
    held_[owner.id_] = shared;
    return Hold(std::move(shared));
}

}  // namespace zabd::recipes
