#include "recipes/tree_copy.hpp"

#include <mutex>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using client::State;

namespace {

TreeEvent event_of(TreeChange change) {
    switch (change.type) {
        case TreeChange::Type::kAdded: return {TreeEvent::Type::kAdded, std::move(change.path)};
        case TreeChange::Type::kChanged: return {TreeEvent::Type::kChanged, std::move(change.path)};
        case TreeChange::Type::kRemoved: break;
    }
    return {TreeEvent::Type::kRemoved, std::move(change.path)};
}

}  // namespace

WriterFirstMutex::WriterFirstMutex() {
    pthread_rwlockattr_t attributes;
    ::pthread_rwlockattr_init(&attributes);
#ifdef __GLIBC__
    ::pthread_rwlockattr_setkind_np(&attributes, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
#endif
    ::pthread_rwlock_init(&lock_, &attributes);
    ::pthread_rwlockattr_destroy(&attributes);
}

TreeCopy::TreeCopy(const client::Handle& client, std::string root, const TreeCacheOptions& options)
    : client_(client),
      root_(std::move(root)),
      options_(options),
      states_(client.make_watch()),
      changed_(client.get_executor()),
      pause_(client.get_executor()) {}

void TreeCopy::update(const std::function<TreeChanges(TreeMirror&)>& edit) {
    std::unique_lock lock(mirror_mutex_);
    auto changes = edit(mirror_);
    lock.unlock();
    for (auto& change : changes) add_event(event_of(std::move(change)));
    changed_.notify();
    check_limits(mirror_);
}

/// Comparing the nodes and freeing the old ones take long, so both happen outside the lock.
void TreeCopy::replace(TreeMirror mirror) {
    auto changes = mirror_.changes_to(mirror);
    update([&](TreeMirror& own) {
        std::swap(own, mirror);
        return std::move(changes);
    });
}

void TreeCopy::check_limits(const TreeMirror& mirror) const {
    if (mirror.size() <= options_.nodes_max && mirror.bytes() <= options_.bytes_max) return;
    throw client::Failure(std::make_error_code(std::errc::no_buffer_space),
                          root_ + ": the tree exceeds the cache's nodes_max or bytes_max");
}

void TreeCopy::set_fresh(bool fresh) {
    fresh = fresh && !closed_ && !failure_ && connected();
    if (fresh_.exchange(fresh) != fresh) add_event({fresh ? TreeEvent::Type::kFresh : TreeEvent::Type::kStale});
    changed_.notify();
}

void TreeCopy::check(const boost::system::error_code& error) const {
    if (closed_) recipes::fail(Errc::kClosed, root_);
    if (failure_) throw client::Failure(*failure_);
    throw_if(error, root_);
}

asio::awaitable<void> TreeCopy::pause_until(Deadline deadline) {
    check();
    pause_.expires_at(deadline);
    co_await pause_.async_wait(as_value);
    check();
}

asio::awaitable<void> TreeCopy::follow_connection() {
    for (;;) {
        const auto [error, event] = co_await states_.next(as_value);
        check(error);
        if (!connected()) set_fresh(false);
    }
}

void TreeCopy::fail(const boost::system::system_error& failure) {
    if (closed_ || failure_) return;
    failure_.emplace(failure.code(), failure.what());
    set_fresh(false);
    failed_ = true;
    states_.close();
    pause_.cancel();
}

void TreeCopy::close() {
    closed_ = true;
    fresh_ = false;
    events_.clear();
    states_.close();
    pause_.cancel();
    changed_.notify();
}

bool TreeCopy::connected() const {
    const auto state = client_.state();
    return state == State::kConnected || state == State::kConnectedReadOnly;
}

void TreeCopy::add_event(TreeEvent event) {
    if (events_.size() >= options_.events_max) {
        events_.clear();
        events_.push_back({TreeEvent::Type::kLagged});
    }
    events_.push_back(std::move(event));
}

}  // namespace zabd::recipes
