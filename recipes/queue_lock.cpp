#include "recipes/queue_lock.hpp"

#include "client/random_id.hpp"
#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/deferred.hpp>

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;
using client::CreateMode;
using client::Errc;

asio::awaitable<std::optional<QueueLock>> QueueLock::acquire(client::Handle client, std::string lock_path,
                                                             std::string entry, client::AclList acl,
                                                             client::Multi also) {
    const auto lock = child_of(lock_path, entry);
    const auto mark = child_of(lock_path, "_c_" + client::random_id());
    const auto options = with_acl(acl, CreateMode::kEphemeral);
    client::Multi multi;
    multi.create(lock, {}, options).create(mark, {}, options).append(also);
    QueueLock own(client, lock, mark);  // deletes the nodes if they are created and this function then throws
    for (;;) {
        const auto [error, results] = co_await client.multi(multi, {}, as_value);
        if (!error) break;
        if (!results.empty() && results.front().error == Errc::kNoNode) {
            co_await client.ensure_path(lock_path, with_acl(acl));
            continue;
        }
        if (error == Errc::kNodeExists || error == Errc::kNoNode || error == Errc::kBadVersion) {
            own.forget();
            co_return std::nullopt;
        }
        if (co_await retry_in_new_session(client, error)) continue;
        if (!client::may_have_been_applied(error)) {
            own.forget();
            fail(error, lock);
        }
        const auto [unknown, marked] = co_await client.exists(mark, {.linearizable = true}, as_value);
        if (!unknown && marked) break;
        if (co_await retry_in_new_session(client, unknown)) continue;
        throw_if(unknown, mark);
    }
    co_return own;
}

QueueLock::QueueLock(const client::Handle& client, std::string lock, std::string mark)
    : client_(client), executor_(client.get_executor()), lock_(std::move(lock)), mark_(std::move(mark)) {
    client::Multi multi;
    add_removal(multi);
    // A deferred operation is a value. It can be started several times, even after the Client is destroyed.
    removal_ = [remove = client.multi(multi, {}, asio::deferred)]() -> asio::awaitable<error_code> {
        const auto [error, results] = co_await remove(as_value);
        co_return error;
    };
}

QueueLock::QueueLock(QueueLock&& other) noexcept
    : client_(std::move(other.client_)),
      executor_(std::move(other.executor_)),
      lock_(std::move(other.lock_)),
      mark_(std::move(other.mark_)),
      removal_(std::exchange(other.removal_, nullptr)) {}

QueueLock& QueueLock::operator=(QueueLock&& other) noexcept {
    std::swap(client_, other.client_);
    std::swap(executor_, other.executor_);
    std::swap(lock_, other.lock_);
    std::swap(mark_, other.mark_);
    std::swap(removal_, other.removal_);
    return *this;
}

QueueLock::~QueueLock() {  // NOLINT(bugprone-exception-escape): throws only when memory is exhausted
    if (removal_) run_reported(client_, executor_, retry_in_session(lock_, std::move(removal_)));
}

void QueueLock::add_removal(client::Multi& multi) const { multi.remove(mark_).remove(lock_); }

asio::awaitable<void> QueueLock::remove() {
    auto removal = std::exchange(removal_, nullptr);
    if (removal) co_await run_shielded(executor_, retry_in_session(lock_, std::move(removal)));
}

}  // namespace zabd::recipes
