#include "recipes/tree_cache.hpp"

#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/tree_mirror.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <shared_mutex>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;
using client::Errc;
using client::Event;
using client::EventType;
using client::State;

namespace {

constexpr std::size_t kNodesPerRead = 32;  // nodes; a node has at most 1 MB, so the reply stays below reply_bytes_max
constexpr std::uint64_t kRoundsToSettle = 4;  // two cover all earlier events; the others wait for a quiet moment

/// A std::shared_mutex prefers readers. A few busy ones would keep the client's thread waiting until its session expires.
class WriterFirstMutex {
public:
    WriterFirstMutex() {
        pthread_rwlockattr_t attributes;
        ::pthread_rwlockattr_init(&attributes);
#ifdef __GLIBC__
        ::pthread_rwlockattr_setkind_np(&attributes, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
#endif
        ::pthread_rwlock_init(&lock_, &attributes);
        ::pthread_rwlockattr_destroy(&attributes);
    }
    WriterFirstMutex(const WriterFirstMutex&) = delete;
    WriterFirstMutex& operator=(const WriterFirstMutex&) = delete;
    ~WriterFirstMutex() { ::pthread_rwlock_destroy(&lock_); }

    void lock() { ::pthread_rwlock_wrlock(&lock_); }
    void unlock() { ::pthread_rwlock_unlock(&lock_); }
    void lock_shared() { ::pthread_rwlock_rdlock(&lock_); }
    void unlock_shared() { ::pthread_rwlock_unlock(&lock_); }

private:
    pthread_rwlock_t lock_{};
};

TreeEvent event_of(TreeChange change) {
    switch (change.type) {
        case TreeChange::Type::kAdded: return {TreeEvent::Type::kAdded, std::move(change.path)};
        case TreeChange::Type::kChanged: return {TreeEvent::Type::kChanged, std::move(change.path)};
        case TreeChange::Type::kRemoved: break;
    }
    return {TreeEvent::Type::kRemoved, std::move(change.path)};
}

}  // namespace

/// The background work. Lives until load() has ended. After stop() load() does not use the client any more, which may
/// be destroyed.
class TreeCache::Loader : public std::enable_shared_from_this<Loader> {
public:
    Loader(const client::Handle& client, std::string path, const TreeCacheOptions& options)
        : client_(client),
          path_(std::move(path)),
          options_(options),
          watch_(client.make_watch()),
          changed_(client.get_executor()),
          pause_(client.get_executor()) {}

    void start() {
        auto loading = [self = shared_from_this()] { return self->load(); };
        asio::co_spawn(client_.get_executor(), std::move(loading), asio::detached);
    }
    void stop();

    asio::awaitable<void> ready();
    asio::awaitable<TreeEvent> next();
    asio::awaitable<void> settled();
    [[nodiscard]] std::deque<TreeEvent> take_events() { return std::exchange(events_, {}); }

    [[nodiscard]] const TreeMirror& mirror() const { return mirror_; }

    // For any thread:
    [[nodiscard]] std::shared_lock<WriterFirstMutex> lock_mirror() const { return std::shared_lock(mirror_mutex_); }
    [[nodiscard]] bool fresh() const {
        const auto state = client_.state();
        return fresh_ && (state == State::kConnected || state == State::kConnectedReadOnly);
    }
    [[nodiscard]] error_code failure() const { return failed_ ? failure_->code() : error_code(); }
    void throw_if_stopped() const {
        if (failed_) throw client::Failure(*failure_);
        if (client_.state() == State::kClosed) fail(Errc::kClosed, path_);
    }

private:
    enum class Depth : std::uint8_t { kNode, kAllBelow };
    using Paths = std::map<std::string, Depth>;

    asio::awaitable<void> load();
    asio::awaitable<void> follow();
    asio::awaitable<void> read_some();
    void handle_replies(const Paths& asked, std::vector<client::MultiReadResult> answers);
    void read_all_again();
    void handle_events();
    void handle_event(const Event& event);
    void set_fresh(bool fresh);
    void add_event(TreeEvent event);
    void add_events(TreeChanges changes);

    /// Called after each co_await with its error. Throws kClosed after stop(), or the error if there is one.
    void check(const error_code& error = {}) const {
        if (stopping_) fail(Errc::kClosed, path_);
        if (failure_) throw client::Failure(*failure_);
        throw_if(error, path_);
    }
    /// Whether only this node cannot be read. It is then treated as missing.
    [[nodiscard]] bool hides_node(const std::error_code& error) const {
        return error == Errc::kNoNode || (error == Errc::kNoAuth && !options_.strict);
    }

    client::Handle client_;
    std::string path_;
    TreeCacheOptions options_;
    client::Watch watch_;
    Signal changed_;            // notified when one of the members below changes
    asio::steady_timer pause_;  // between attempts
    TreeMirror mirror_;
    mutable WriterFirstMutex mirror_mutex_;  // for changes of mirror_, and for reads by other threads
    Paths to_read_;                          // in this round
    Paths changed_since_;                    // for the next round, so that busy nodes do not starve the others
    std::uint64_t rounds_ = 0;               // finished so far
    bool idle_ = false;                      // nothing is left to read
    std::uint64_t reloads_ = 0;  // number of reloads so far; replies to requests from before a reload are ignored
    std::deque<TreeEvent> events_;
    bool connected_ = false;
    std::atomic<bool> fresh_ = false;
    bool stopping_ = false;
    std::optional<client::Failure> failure_;
    std::atomic<bool> failed_ = false;  // failure_ is set, and no longer changes
};

// --- called by TreeCache ---

void TreeCache::Loader::stop() {
    stopping_ = true;
    fresh_ = false;
    events_.clear();
    watch_.close();
    changed_.notify();
    pause_.cancel();
}

asio::awaitable<void> TreeCache::Loader::ready() {
    const auto self = shared_from_this();
    while (!fresh_) {
        check();
        co_await changed_.wait();
    }
}

asio::awaitable<TreeEvent> TreeCache::Loader::next() {
    const auto self = shared_from_this();
    while (events_.empty()) {
        check();
        co_await changed_.wait();
    }
    auto event = std::move(events_.front());
    events_.pop_front();
    co_return event;
}

asio::awaitable<void> TreeCache::Loader::settled() {
    const auto self = shared_from_this();
    co_await asio::post(pause_.get_executor(), asio::use_awaitable);  // an event may be on its way to follow()
    for (const auto enough = rounds_ + kRoundsToSettle; !fresh_ || (!idle_ && rounds_ < enough);) {
        check();
        co_await changed_.wait();
    }
}

// --- in the background ---

asio::awaitable<void> TreeCache::Loader::load() {
    Backoff backoff;
    while (!stopping_) {
        try {
            co_await follow();
        } catch (const boost::system::system_error& failure) {
            if (stopping_) co_return;
            if (options_.strict || !is_retryable(failure.code())) failure_.emplace(failure.code(), failure.what());
        }
        set_fresh(false);
        failed_ = failure_.has_value();
        if (failure_) co_return changed_.notify();
        pause_.expires_after(backoff.next());
        co_await pause_.async_wait(as_value);
    }
}

/// Loads the tree and follows its changes, until it throws an error. It may then be called again.
asio::awaitable<void> TreeCache::Loader::follow() {
    const auto [error] = co_await client_.arm(watch_, path_, true, {}, as_value);
    check(error);
    connected_ = true;
    read_all_again();
    for (;;) {
        handle_events();
        idle_ = false;
        to_read_.merge(std::exchange(changed_since_, {}));
        while (!to_read_.empty()) co_await read_some();
        ++rounds_;
        idle_ = changed_since_.empty();
        set_fresh(connected_);
        changed_.notify();
        if (!idle_) continue;
        const auto [closed, event] = co_await watch_.next(as_value);
        check(closed);
        handle_event(event);
    }
}

asio::awaitable<void> TreeCache::Loader::read_some() {
    Paths asked;
    client::MultiRead reads;
    while (!to_read_.empty() && asked.size() < kNodesPerRead) {
        const auto next = asked.insert(to_read_.extract(to_read_.begin())).position;
        reads.get(next->first);
        if (next->second == Depth::kAllBelow) reads.children(next->first);
    }
    const auto reloads = reloads_;
    auto [error, answers] = co_await client_.multi_read(reads, {}, as_value);
    check(error);
    handle_events();
    if (reloads == reloads_) handle_replies(asked, std::move(answers));
}

void TreeCache::Loader::handle_replies(const Paths& asked, std::vector<client::MultiReadResult> answers) {
    const std::scoped_lock lock(mirror_mutex_);
    auto answer = answers.begin();
    for (const auto& [path, depth] : asked) {
        auto& node = *answer++;
        const auto* children = depth == Depth::kAllBelow ? &*answer++ : nullptr;
        const auto error = node.error || !children ? node.error : children->error;
        if (hides_node(error)) {
            // If it was deleted during this round, its replacement may be known only to the next one.
            if (!changed_since_.contains(path)) add_events(mirror_.remove_node(path));
            continue;
        }
        throw_if(error, path);
        add_events(mirror_.update_node(path, {.data = std::move(node.data), .stat = node.stat}));
        if (!children) continue;
        const std::set<std::string> names(children->names.begin(), children->names.end());
        add_events(mirror_.update_children(path, names));
        const auto below = options_.children_only ? Depth::kNode : Depth::kAllBelow;
        for (const auto& name : names) to_read_.insert_or_assign(child_of(path, name), below);
    }
    if (mirror_.size() > options_.nodes_max || mirror_.bytes() > options_.bytes_max) {
        throw client::Failure(std::make_error_code(std::errc::no_buffer_space),
                              path_ + ": the tree exceeds the cache's nodes_max or bytes_max");
    }
}

void TreeCache::Loader::read_all_again() {
    set_fresh(false);
    ++reloads_;
    to_read_.clear();
    changed_since_.clear();
    to_read_.emplace(path_, Depth::kAllBelow);
}

void TreeCache::Loader::handle_events() {
    while (const auto event = watch_.poll()) handle_event(*event);
}

void TreeCache::Loader::handle_event(const Event& event) {
    if (event.type == EventType::kLagged) {
        read_all_again();
    } else if (event.type != EventType::kState) {
        if (options_.children_only && event.path != path_ && parent_of(event.path) != path_) return;
        changed_since_.try_emplace(event.path, Depth::kNode);  // the nodes below it have their own events
    } else if (event.state == State::kConnected || event.state == State::kConnectedReadOnly) {
        connected_ = true;
        read_all_again();
    } else {
        connected_ = false;
        set_fresh(false);
    }
}

void TreeCache::Loader::set_fresh(bool fresh) {
    if (fresh_.exchange(fresh) != fresh) add_event({fresh ? TreeEvent::Type::kFresh : TreeEvent::Type::kStale});
}

void TreeCache::Loader::add_event(TreeEvent event) {
    if (events_.size() >= options_.events_max) {
        events_.clear();
        events_.push_back({TreeEvent::Type::kLagged});
    }
    events_.push_back(std::move(event));
    changed_.notify();
}

void TreeCache::Loader::add_events(TreeChanges changes) {
    for (auto& change : changes) add_event(event_of(std::move(change)));
}

// --- the handle ---

TreeCache::TreeCache(const client::Handle& client, std::string path, const TreeCacheOptions& options)
    : loader_(std::make_shared<Loader>(client, std::move(path), options)) {
    loader_->start();
}

TreeCache::TreeCache(TreeCache&&) noexcept = default;

TreeCache& TreeCache::operator=(TreeCache&& other) noexcept {
    std::swap(loader_, other.loader_);
    return *this;
}

TreeCache::~TreeCache() {
    if (loader_) loader_->stop();
}

asio::awaitable<void> TreeCache::ready() { return loader_->ready(); }
asio::awaitable<TreeEvent> TreeCache::next() { return loader_->next(); }
std::deque<TreeEvent> TreeCache::take_events() { return loader_->take_events(); }
asio::awaitable<void> TreeCache::settled() { return loader_->settled(); }
bool TreeCache::fresh() const { return loader_->fresh(); }
const client::NodeData* TreeCache::find(std::string_view path) const { return loader_->mirror().find(path); }
std::optional<client::NodeData> TreeCache::copy_of(std::string_view path) const {
    const auto lock = loader_->lock_mirror();
    const auto* node = find(path);
    return node ? std::optional(*node) : std::nullopt;
}
std::vector<std::string> TreeCache::children(std::string_view path) const {
    const auto lock = loader_->lock_mirror();
    return loader_->mirror().children(path);
}
void TreeCache::throw_if_stopped() const { loader_->throw_if_stopped(); }
std::size_t TreeCache::size() const { return loader_->mirror().size(); }
error_code TreeCache::failure() const { return loader_->failure(); }
void TreeCache::close() { loader_->stop(); }

}  // namespace zabd::recipes
