#include "recipes/persistent_ephemeral.hpp"

#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;
using client::CreateMode;
using client::Errc;
using client::EventType;
using client::State;

/// The background work. Lives until run() has ended. After stop() run() does not use the client any more, which may be
/// destroyed.
class PersistentEphemeral::Keeper : public std::enable_shared_from_this<Keeper> {
public:
    Keeper(const client::Handle& client, std::string path, std::string data, Leftover leftover, client::AclList acl)
        : client_(client),
          path_(std::move(path)),
          data_(std::move(data)),
          leftover_(leftover),
          acl_(std::move(acl)),
          watch_(client.make_watch()),
          changed_(client.get_executor()),
          pause_(client.get_executor()) {}

    void start() {
        auto running = [self = shared_from_this()] { return self->run(); };
        asio::co_spawn(client_.get_executor(), std::move(running), asio::detached);
    }
    void stop();
    void close_in_background();

    asio::awaitable<void> established();
    asio::awaitable<void> set_data(std::string data);
    asio::awaitable<void> close();

    [[nodiscard]] bool present() const { return present_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] error_code failure() const { return failure_; }

private:
    asio::awaitable<void> run();
    asio::awaitable<void> establish();
    asio::awaitable<void> create();
    asio::awaitable<void> replace(std::int32_t version);
    asio::awaitable<void> write_data();
    asio::awaitable<void> wait_for_change();
    asio::awaitable<void> remove(std::shared_ptr<Keeper> alive);

    [[nodiscard]] bool owns(const client::Stat& stat) const {
        return SessionId{stat.ephemeral_owner} == client_.session_id();
    }
    /// Called after each co_await with its error. Throws kClosed after stop(), or the error if there is one.
    void check(const error_code& error = {}) const {
        if (stopping_) fail(Errc::kClosed, path_);
        throw_if(error, path_);
    }

    client::Handle client_;
    std::string path_;
    std::string data_;
    Leftover leftover_;
    client::AclList acl_;
    client::Watch watch_;                   // of the node
    Signal changed_;                        // notified when one of the members below changes
    asio::steady_timer pause_;              // between attempts
    SessionId session_ = SessionId::kNone;  // the last session in which this object owned the node
    bool creating_ = false;                 // a create has no reply yet
    bool written_ = false;                  // the node has the data of data_
    bool present_ = false;
    bool stopping_ = false;
    bool ended_ = false;
    error_code failure_;
};

// --- called by PersistentEphemeral ---

void PersistentEphemeral::Keeper::stop() {
    stopping_ = true;
    present_ = false;
    watch_.close();
    changed_.notify();
    pause_.cancel();
}

void PersistentEphemeral::Keeper::close_in_background() {
    if (stopping_) return;
    const bool was_ours = session_ != SessionId::kNone && session_ == client_.session_id() && !failure_;
    const bool is_ours = was_ours && present_;
    stop();
    if (is_ours) {
        client_.remove(path_, {}, asio::detached);
    } else if (was_ours || creating_) {  // another session may own the node
        asio::co_spawn(pause_.get_executor(), remove(shared_from_this()), asio::detached);
    }
}

asio::awaitable<void> PersistentEphemeral::Keeper::established() {
    const auto self = shared_from_this();
    while (!(present_ && written_)) {
        if (stopping_) fail(Errc::kClosed, path_);
        throw_if(failure_, path_);
        co_await changed_.wait();
    }
}

asio::awaitable<void> PersistentEphemeral::Keeper::set_data(std::string data) {
    const auto self = shared_from_this();
    auto former = std::exchange(data_, std::move(data));
    written_ = false;
    Backoff backoff;
    while (present_ && !written_) {
        const auto error = co_await outcome_of(write_data());
        if (!error || error == Errc::kNoNode) break;  // run() creates a missing node with the new data
        if (!is_retryable(error)) {
            if (!client::may_have_been_applied(error)) {  // a new node must not get data that are refused
                data_ = std::move(former);
                written_ = true;
            }
            fail(error, path_);
        }
        co_await pause_for(backoff.next());
    }
    co_await established();
}

asio::awaitable<void> PersistentEphemeral::Keeper::close() {
    if (stopping_) co_return;
    stop();
    co_await run_shielded(pause_.get_executor(), remove(shared_from_this()));
}

asio::awaitable<void> PersistentEphemeral::Keeper::remove([[maybe_unused]] std::shared_ptr<Keeper> alive) {
    while (!ended_) co_await changed_.wait();
    Backoff backoff;
    for (;;) {
        const auto [unknown, stat] = co_await client_.exists(path_, {.linearizable = true}, as_value);
        if (!unknown && (!stat || !owns(*stat))) co_return;
        auto error = unknown;
        if (!unknown) std::tie(error) = co_await client_.remove(path_, {.version = stat->version}, as_value);
        if (!error) co_return;
        if (error == Errc::kNoNode || error == Errc::kBadVersion) continue;
        if (!is_retryable(error)) co_return;
        co_await pause_for(backoff.next());
    }
}

// --- in the background ---

asio::awaitable<void> PersistentEphemeral::Keeper::run() {
    Backoff backoff;
    while (!stopping_) {
        const auto error = co_await outcome_of(establish());
        if (stopping_) break;
        if (!error) {
            backoff.reset();
            co_await wait_for_change();
        } else if (is_retryable(error)) {
            pause_.expires_after(backoff.next());
            co_await pause_.async_wait(as_value);
        } else {
            failure_ = error;
            break;
        }
    }
    ended_ = true;
    changed_.notify();
}

/// Returns when the node exists, belongs to this session, and is watched.
asio::awaitable<void> PersistentEphemeral::Keeper::establish() {
    for (;;) {
        co_await create();
        const auto [error, stat] = co_await client_.exists(path_, {.watch = &watch_}, as_value);
        check(error);
        if (!stat) continue;
        if (owns(*stat)) break;
        const bool replaced = session_ == client_.session_id();
        if (stat->ephemeral_owner == 0 || replaced) fail(Errc::kNodeExists, path_);
        const bool of_successor = session_ != SessionId::kNone && session_ != SessionId{stat->ephemeral_owner};
        if (leftover_ == Leftover::kReplace && !of_successor) {
            co_await replace(stat->version);
        } else {
            co_await wait_until_stale(watch_, kNever);
            check();
        }
    }
    session_ = client_.session_id();
    if (!written_) co_await write_data();
    present_ = true;
    changed_.notify();
}

asio::awaitable<void> PersistentEphemeral::Keeper::create() {
    for (;;) {
        const auto data = data_;
        creating_ = true;
        const auto [error, created] =
            co_await client_.create(path_, data, with_acl(acl_, CreateMode::kEphemeral), as_value);
        creating_ = false;
        check();
        if (!error) {
            session_ = client_.session_id();
            written_ = data == data_;
        }
        if (!error || error == Errc::kNodeExists) co_return;
        if (error != Errc::kNoNode) throw_if(error, path_);
        co_await ensure_parent(client_, path_, acl_);
        check();
    }
}

/// Ignores errors that another client's change can cause: establish() reads the node again.
asio::awaitable<void> PersistentEphemeral::Keeper::replace(std::int32_t version) {
    const auto data = data_;
    client::Multi multi;
    multi.remove(path_, version).create(path_, data, with_acl(acl_, CreateMode::kEphemeral));
    creating_ = true;
    const auto [error, results] = co_await client_.multi(multi, {}, as_value);
    creating_ = false;
    check();
    if (error == Errc::kNoNode || error == Errc::kBadVersion || error == Errc::kNodeExists) co_return;
    throw_if(error, path_);
    written_ = data == data_;
}

asio::awaitable<void> PersistentEphemeral::Keeper::write_data() {
    while (!written_) {
        const auto data = data_;
        const auto [error, stat] = co_await client_.set(path_, data, {}, as_value);
        check(error);
        written_ = data == data_;
    }
    changed_.notify();
}

asio::awaitable<void> PersistentEphemeral::Keeper::wait_for_change() {
    for (;;) {
        const auto [closed, event] = co_await watch_.next(as_value);
        if (closed || stopping_) co_return;
        const bool lost = event.type == EventType::kState && event.state == State::kSuspended;
        if (lost || makes_stale(event)) present_ = false;
        if (makes_stale(event)) co_return;
    }
}

// --- the handle ---

PersistentEphemeral::PersistentEphemeral(const client::Handle& client, std::string path, std::string data,
                                         Leftover leftover, client::AclList acl)
    : keeper_(std::make_shared<Keeper>(client, std::move(path), std::move(data), leftover, std::move(acl))) {
    keeper_->start();
}

PersistentEphemeral::PersistentEphemeral(PersistentEphemeral&&) noexcept = default;

PersistentEphemeral& PersistentEphemeral::operator=(PersistentEphemeral&& other) noexcept {
    std::swap(keeper_, other.keeper_);
    return *this;
}

PersistentEphemeral::~PersistentEphemeral() {  // NOLINT(bugprone-exception-escape)
    if (keeper_) keeper_->close_in_background();
}

asio::awaitable<void> PersistentEphemeral::established() { return keeper_->established(); }
bool PersistentEphemeral::present() const { return keeper_->present(); }
asio::awaitable<void> PersistentEphemeral::set_data(std::string data) { return keeper_->set_data(std::move(data)); }
asio::awaitable<void> PersistentEphemeral::close() { return keeper_->close(); }
const std::string& PersistentEphemeral::path() const { return keeper_->path(); }
error_code PersistentEphemeral::failure() const { return keeper_->failure(); }

}  // namespace zabd::recipes
