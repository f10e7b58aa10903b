#include "recipes/own_node.hpp"

#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>

#include <exception>
#include <memory>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;

OwnNode::OwnNode(const client::Handle& client, client::Created created)
    : created_(std::move(created)), executor_(client.get_executor()) {
    // A deferred operation is a value. It can be started several times, even after the Client is destroyed.
    const auto attempt = [remove = client.remove(created_.path, {}, asio::deferred)]() -> asio::awaitable<error_code> {
        const auto [error] = co_await remove(as_value);
        co_return error;
    };
    removal_ = [attempt] { return retry_in_session(attempt); };
}

OwnNode::OwnNode(OwnNode&& other) noexcept
    : created_(std::move(other.created_)),
      executor_(std::move(other.executor_)),
      removal_(std::exchange(other.removal_, nullptr)) {}

OwnNode& OwnNode::operator=(OwnNode&& other) noexcept {
    if (this == &other) return *this;
    discard();
    created_ = std::move(other.created_);
    executor_ = std::move(other.executor_);
    removal_ = std::exchange(other.removal_, nullptr);
    return *this;
}

std::string_view OwnNode::name() const {
    const std::string_view whole = created_.path;
    return whole.substr(whole.rfind('/') + 1);
}

// co_spawn() throws only when memory is exhausted, and then the process may end.
void OwnNode::discard() noexcept {  // NOLINT(bugprone-exception-escape)
    if (const auto removal = std::exchange(removal_, nullptr)) asio::co_spawn(executor_, removal(), asio::detached);
}

asio::awaitable<void> OwnNode::remove() {
    const auto removal = std::exchange(removal_, nullptr);
    if (!removal) co_return;
    // Spawned, not awaited: the caller may be cancelled, even before the first step, but the node must be deleted.
    const auto gone = std::make_shared<asio::steady_timer>(executor_, asio::steady_timer::time_point::max());
    asio::co_spawn(executor_, removal(), [gone](const std::exception_ptr&) { gone->expires_after(client::Millis{0}); });
    co_await gone->async_wait(as_value);
}

}  // namespace zabd::recipes
