#include "recipes/tree_cache.hpp"

#include "recipes/attempts.hpp"
#include "recipes/subtree/requests.hpp"
#include "recipes/tree_copy.hpp"
#include "recipes/tree_source.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;
using client::Errc;

/// The background work: it runs the source that suits the server. Lives until that work has ended.
class TreeCache::Loader : public std::enable_shared_from_this<Loader> {
public:
    Loader(const client::Handle& client, std::string path, const TreeCacheOptions& options)
        : copy_(client, std::move(path), options), executor_(client.get_executor()) {}

    void start() {
        asio::co_spawn(executor_, run(shared_from_this(), copy_.follow_connection()), asio::detached);
        asio::co_spawn(executor_, run(shared_from_this(), load()), asio::detached);
    }
    void stop() {
        copy_.close();
        source_->close();
    }

    asio::awaitable<void> ready();
    asio::awaitable<TreeEvent> next();
    asio::awaitable<void> settled();
    [[nodiscard]] TreeCopy& copy() { return copy_; }

private:
    /// The error of the work stops the cache.
    static asio::awaitable<void> run(std::shared_ptr<Loader> self, asio::awaitable<void> work);
    asio::awaitable<void> load();
    /// Until it throws an error. It may then be called again.
    asio::awaitable<void> follow();
    asio::awaitable<bool> server_has_feeds();
    void change_source();

    TreeCopy copy_;
    asio::any_io_executor executor_;
    std::shared_ptr<TreeSource> source_ = tree_by_feed(copy_);
    bool by_feed_ = true;
};

// --- called by TreeCache ---

asio::awaitable<void> TreeCache::Loader::ready() {
    const auto self = shared_from_this();
    while (!copy_.is_marked_fresh()) {
        copy_.check();
        co_await copy_.wait();
    }
}

asio::awaitable<TreeEvent> TreeCache::Loader::next() {
    const auto self = shared_from_this();
    auto& events = copy_.events();
    while (events.empty()) {
        copy_.check();
        co_await copy_.wait();
    }
    auto event = std::move(events.front());
    events.pop_front();
    co_return event;
}

asio::awaitable<void> TreeCache::Loader::settled() {
    const auto self = shared_from_this();
    auto zxid = copy_.client().last_zxid();
    const auto is_settled = [&] {
        zxid = std::min(zxid, copy_.client().last_zxid());  // which goes back with Options::accept_older_state
        return source_->has_reached(zxid) && copy_.is_marked_fresh();
    };
    if (is_settled()) co_return;
    co_await asio::post(executor_, asio::use_awaitable);  // changes may be on their way to the source
    if (!is_settled()) source_->refresh();
    while (!is_settled()) {
        copy_.check();
        co_await copy_.wait();
    }
}

// --- in the background ---

asio::awaitable<void> TreeCache::Loader::run(std::shared_ptr<Loader> self, asio::awaitable<void> work) {
    try {
        co_await std::move(work);
    } catch (const boost::system::system_error& failure) {
        self->copy_.fail(failure);
        self->source_->close();
    }
}

asio::awaitable<void> TreeCache::Loader::load() {
    for (Backoff backoff;;) {
        try {
            co_await follow();
        } catch (const boost::system::system_error& failure) {
            if (copy_.options().strict || !is_retryable(failure.code())) throw;
        }
        if (copy_.is_marked_fresh()) backoff.reset();
        copy_.set_fresh(false);
        co_await copy_.pause_until(deadline_in(backoff.next()));
    }
}

asio::awaitable<void> TreeCache::Loader::follow() {
    for (;;) {
        copy_.check();
        try {
            co_await source_->follow();
            const bool has_feeds = co_await server_has_feeds();
            if (has_feeds) change_source();
        } catch (const boost::system::system_error& failure) {
            if (!by_feed_ || failure.code() != Errc::kUnimplemented) throw;
            change_source();
        }
    }
}

/// Closes a snapshot that does not exist, which costs the server nothing.
asio::awaitable<bool> TreeCache::Loader::server_has_feeds() {
    const wire::SubtreeRequest request{wire::SubtreeRequest::Action::kClose, subtree::new_request_id()};
    const auto [error, body] = co_await copy_.client().subtree(copy_.root(), request, {}, as_value);
    co_return !subtree::error_of_reply(error, body);
}

void TreeCache::Loader::change_source() {
    copy_.check();
    copy_.set_fresh(false);
    by_feed_ = !by_feed_;
    source_ = by_feed_ ? tree_by_feed(copy_) : tree_by_watch(copy_);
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
std::deque<TreeEvent> TreeCache::take_events() { return std::exchange(loader_->copy().events(), {}); }
asio::awaitable<void> TreeCache::settled() { return loader_->settled(); }
bool TreeCache::fresh() const { return loader_->copy().fresh(); }
const client::NodeData* TreeCache::find(std::string_view path) const { return loader_->copy().mirror().find(path); }
std::optional<client::NodeData> TreeCache::copy_of(std::string_view path) const {
    const auto lock = loader_->copy().lock_mirror();
    const auto* node = find(path);
    return node ? std::optional(*node) : std::nullopt;
}
std::vector<std::string> TreeCache::children(std::string_view path) const {
    const auto lock = loader_->copy().lock_mirror();
    return loader_->copy().mirror().children(path);
}
void TreeCache::throw_if_stopped() const {
    const auto& copy = loader_->copy();
    if (const auto* failure = copy.failure()) throw client::Failure(*failure);
    if (copy.client().state() == client::State::kClosed) fail(Errc::kClosed, copy.root());
}
std::size_t TreeCache::size() const { return loader_->copy().mirror().size(); }
error_code TreeCache::failure() const {
    const auto* failure = loader_->copy().failure();
    return failure ? failure->code() : error_code();
}
void TreeCache::close() { loader_->stop(); }

}  // namespace zabd::recipes
