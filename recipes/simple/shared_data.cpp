// The tree cache, the counter and the queue.
#include "recipes/counter.hpp"
#include "recipes/simple/watch.hpp"

#include <atomic>
#include <list>

namespace zabd::simple {

/// The cache, which its watch may outlive.
struct SharedCache {
    [[nodiscard]] boost::asio::awaitable<recipes::TreeEvent> next() const { return cache->next(); }

    std::shared_ptr<recipes::TreeCache> cache;
};

/// A consumer serves one call at a time, so each waiting thread borrows one.
class QueueEnds {
public:
    QueueEnds(const client::Handle& client, const std::string& path, const client::AclList& acl)
        : client_(client), path_(path), options_{.acl = acl}, producer_(client, path, acl) {}

    boost::asio::awaitable<std::string> put(const std::string& message) { return producer_.put(message); }
    boost::asio::awaitable<std::optional<recipes::QueueClaim>> claim(Millis limit) {
        if (idle_.empty()) idle_.emplace_back(client_, path_, options_);
        auto consumer = std::move(idle_.back());
        idle_.pop_back();
        auto claimed = co_await consumer.claim_for(limit);
        idle_.push_back(std::move(consumer));
        co_return claimed;
    }

private:
    client::Handle client_;
    std::string path_;
    recipes::QueueOptions options_;
    recipes::QueueProducer producer_;
    std::list<recipes::QueueConsumer> idle_;
};

// --- TreeCache -------------------------------------------------------------------------------------------------------

struct TreeCache::Impl {
    /// For lookups on the caller's thread. Throws if the cache has stopped.
    [[nodiscard]] const recipes::TreeCache& running() const {
        const auto& cache = *owned.local().cache;
        translated([&] { cache.throw_if_stopped(); });
        return cache;
    }

    Owned<SharedCache> owned;
    std::string path;
    std::atomic<bool> watched = false;
};

TreeCache::TreeCache(const Client& client, const std::string& path, const TreeCacheOptions& options) {
    const auto& origin = Access::origin(client);
    const recipes::TreeCacheOptions limits{.nodes_max = options.nodes_max, .bytes_max = options.bytes_max};
    auto cache = translated([&] { return std::make_shared<recipes::TreeCache>(origin.handle, path, limits); });
    impl_ = std::make_shared<Impl>(Owned(origin, SharedCache{std::move(cache)}), path);
    sync();
}

std::optional<Node> TreeCache::find(std::string_view path) const {
    auto node = impl_->running().copy_of(path);
    return node ? std::optional(outer_node(*std::move(node))) : std::nullopt;
}

std::vector<std::string> TreeCache::children(std::string_view path) const { return impl_->running().children(path); }

bool TreeCache::fresh() const { return !impl_->owned.origin().thread->gone() && impl_->owned.recipe().cache->fresh(); }

void TreeCache::sync() {
    impl_->owned.complete("load " + impl_->path, [this](SharedCache& shared) -> boost::asio::awaitable<void> {
        co_await impl_->owned.origin().handle.sync();
        co_await shared.cache->settled();
    });
}

Watch TreeCache::watch(std::function<void(const TreeEvent&)> callback) {
    static_assert(std::to_underlying(TreeEvent::Type::kLagged) ==
                  std::to_underlying(recipes::TreeEvent::Type::kLagged));
    require_callback(callback, impl_->path);
    if (impl_->watched.exchange(true))
        throw Error(Errc::kBadArguments, "the cache of " + impl_->path + " has had a watch already");
    auto call = [callback = std::move(callback)](recipes::TreeEvent event) {
        callback({static_cast<TreeEvent::Type>(event.type), std::move(event.path)});
    };
    const auto& origin = impl_->owned.origin();
    return start_watch(origin, impl_->path, delivery_of(origin, impl_->owned.recipe(), std::move(call)));
}

// --- Counter ---------------------------------------------------------------------------------------------------------

struct Counter::Impl : Owned<recipes::Counter> {
    using Owned::Owned;
};

Counter::Counter(const Client& client, std::string path, const std::vector<Acl>& acl)
    : impl_(std::make_shared<Impl>(client, std::move(path),
                                   recipes::CounterOptions{.traced = true, .acl = inner_acl(acl)})) {}

std::int64_t Counter::get() { return impl_->call(&recipes::Counter::get); }

std::int64_t Counter::add(std::int64_t amount) { return impl_->call(&recipes::Counter::add, amount).after; }

void Counter::set(std::int64_t number) { impl_->call(&recipes::Counter::set, number); }

bool Counter::compare_and_set(std::int64_t expected, std::int64_t number) {
    return impl_->call(&recipes::Counter::compare_and_set, expected, number);
}

// --- Queue -----------------------------------------------------------------------------------------------------------

struct QueueClaim::Impl : recipes::BlockingClaim {
    using BlockingClaim::BlockingClaim;
};

QueueClaim::QueueClaim(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
QueueClaim::QueueClaim(QueueClaim&&) noexcept = default;
QueueClaim& QueueClaim::operator=(QueueClaim&&) noexcept = default;
QueueClaim::~QueueClaim() = default;

const std::vector<std::string>& QueueClaim::messages() const { return impl_->messages(); }

bool QueueClaim::done() {
    return translated([this] { return impl_->done(); });
}

struct Queue::Impl {
    Owned<QueueEnds> ends;
};

Queue::Queue(const Client& client, const std::string& path, const std::vector<Acl>& acl)
    : impl_(std::make_shared<Impl>(Owned<QueueEnds>(client, path, inner_acl(acl)))) {
    if (path.ends_with('/')) throw Error(Errc::kBadArguments, path + ": the path of a queue cannot end with a slash");
}

void Queue::put(const std::string& message) { impl_->ends.call(&QueueEnds::put, message); }

std::optional<QueueClaim> Queue::claim(Millis limit) {
    Cancellation never;
    return claim(never, limit);
}

std::optional<QueueClaim> Queue::claim(Cancellation& cancellation, std::optional<Millis> limit) {
    auto claimed = impl_->ends.wait<std::optional<recipes::QueueClaim>>(cancellation, &QueueEnds::claim,
                                                                        clamped(limit.value_or(kLimitMax)));
    if (!claimed) return std::nullopt;
    return QueueClaim(std::make_unique<QueueClaim::Impl>(impl_->ends.origin().thread, *std::move(claimed)));
}

}  // namespace zabd::simple
