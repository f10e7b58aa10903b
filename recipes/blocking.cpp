#include "recipes/blocking.hpp"

#include "recipes/within.hpp"

#include <boost/system/system_error.hpp>

#include <utility>

namespace zabd::recipes {
namespace {

using client::BlockingClient;
using client::Millis;

/// The result of `ask`, or `otherwise` if the client's thread has ended.
template <class Answer>
Answer unless_closed(Answer otherwise, auto ask) {
    try {
        return ask();
    } catch (const boost::system::system_error& failure) {
        if (failure.code() != client::Errc::kClosed) throw;
        return otherwise;
    }
}

template <class Held, class Value>
std::optional<Held> held_by(const std::shared_ptr<client::ClientThread>& thread, std::optional<Value> value) {
    if (!value) return std::nullopt;
    return std::optional<Held>(std::in_place, thread, *std::move(value));
}

}  // namespace

// --- BlockingGrant ---------------------------------------------------------------------------------------------------

BlockingGrant::BlockingGrant(std::shared_ptr<client::ClientThread> thread, Grant grant)
    : token_(grant.token()), path_(grant.path()), grant_(std::move(thread), std::move(grant)) {}

GrantState BlockingGrant::state() const { return grant_.thread()->gone() ? GrantState::kLost : grant_.value().state(); }

GrantState BlockingGrant::changed(GrantState seen, Millis limit) const {
    if (const auto now = state(); now != seen || limit <= Millis(0)) return now;
    return unless_closed(GrantState::kLost, [&] {
        const auto changed = grant_.run([seen, limit](Grant& grant) { return within(limit, grant.changed(seen)); });
        return changed.value_or(seen);
    });
}

bool BlockingGrant::revocation_requested() const {
    return !grant_.thread()->gone() && grant_.value().revocation_requested();
}

void BlockingGrant::set_identifier(std::string identifier) {
    grant_.run([&](Grant& grant) { return grant.set_identifier(std::move(identifier)); });
}

void BlockingGrant::release() {
    grant_.run([](Grant& grant) { return grant.release(); });
}

bool BlockingGrant::release(Millis limit) {
    return grant_.thread()->run_for(limit, grant_.local().release());  // which may outlive the grant
}

// --- BlockingLock ----------------------------------------------------------------------------------------------------

BlockingLock::BlockingLock(BlockingClient& client, std::string path, LockOptions options)
    : lock_(client.thread(), Lock(client.async(), std::move(path), std::move(options))) {}

BlockingGrant BlockingLock::acquire() {
    return {lock_.thread(), lock_.run([](Lock& lock) { return lock.acquire(); })};
}

std::optional<BlockingGrant> BlockingLock::acquire(Millis limit) {
    return held_by<BlockingGrant>(lock_.thread(),
                                  lock_.run([limit](Lock& lock) { return lock.acquire_within(limit); }));
}

std::optional<BlockingGrant> BlockingLock::try_acquire() {
    return held_by<BlockingGrant>(lock_.thread(), lock_.run([](Lock& lock) { return lock.try_acquire(); }));
}

std::vector<Participant> BlockingLock::contenders() {
    return lock_.run([](Lock& lock) { return lock.contenders(); });
}

// --- BlockingLeaderLatch ---------------------------------------------------------------------------------------------

BlockingLeaderLatch::BlockingLeaderLatch(BlockingClient& client, std::string path, LockOptions options)
    : latch_(client.thread(), LeaderLatch(client.async(), std::move(path), std::move(options))) {}

BlockingGrant BlockingLeaderLatch::lead() {
    return {latch_.thread(), latch_.run([](LeaderLatch& latch) { return latch.lead(); })};
}

std::optional<BlockingGrant> BlockingLeaderLatch::lead(Millis limit) {
    return held_by<BlockingGrant>(latch_.thread(),
                                  latch_.run([limit](LeaderLatch& latch) { return latch.lead_within(limit); }));
}

std::vector<Participant> BlockingLeaderLatch::participants() {
    return latch_.run([](LeaderLatch& latch) { return latch.participants(); });
}

// --- BlockingQueue ---------------------------------------------------------------------------------------------------

BlockingClaim::BlockingClaim(std::shared_ptr<client::ClientThread> thread, QueueClaim claim)
    : messages_(claim.messages()), claim_(std::move(thread), std::move(claim)) {}

bool BlockingClaim::done() {
    return claim_.run([](QueueClaim& claim) { return claim.done(); });
}

void BlockingClaim::give_back() {
    claim_.run([](QueueClaim& claim) { return claim.give_back(); });
}

BlockingQueue::BlockingQueue(BlockingClient& client, const std::string& path, QueueOptions options)
    : producer_(client.thread(), QueueProducer(client.async(), path, options.acl)),
      consumer_(client.thread(), QueueConsumer(client.async(), path, std::move(options))) {}

std::string BlockingQueue::put(Messages messages) {
    return producer_.run([&](QueueProducer& producer) { return producer.put(std::move(messages)); });
}

std::optional<Messages> BlockingQueue::take(Millis limit) {
    consumer_.thread()->refuse_forked_child();  // a thread of the parent may hold the mutex
    const std::scoped_lock one(taking_);
    return consumer_.run([limit](QueueConsumer& consumer) { return consumer.take_for(limit); });
}

std::optional<BlockingClaim> BlockingQueue::claim(Millis limit) {
    consumer_.thread()->refuse_forked_child();  // a thread of the parent may hold the mutex
    const std::scoped_lock one(taking_);
    return held_by<BlockingClaim>(
        consumer_.thread(), consumer_.run([limit](QueueConsumer& consumer) { return consumer.claim_for(limit); }));
}

// --- BlockingTreeCache -----------------------------------------------------------------------------------------------

BlockingTreeCache::BlockingTreeCache(BlockingClient& client, std::string path, const TreeCacheOptions& options)
    : cache_(client.thread(), TreeCache(client.async(), std::move(path), options)) {}

void BlockingTreeCache::ready() {
    cache_.run([](TreeCache& cache) { return cache.ready(); });
}

bool BlockingTreeCache::fresh() const { return !cache_.thread()->gone() && cache_.value().fresh(); }

std::optional<client::NodeData> BlockingTreeCache::find(std::string_view path) const {
    return cache_.local().copy_of(path);
}

std::vector<std::string> BlockingTreeCache::children(std::string_view path) const {
    return cache_.local().children(path);
}

std::optional<TreeEvent> BlockingTreeCache::next(Millis limit) {
    return cache_.run([limit](TreeCache& cache) { return within(limit, cache.next()); });
}

}  // namespace zabd::recipes
