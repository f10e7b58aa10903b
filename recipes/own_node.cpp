#include "recipes/own_node.hpp"

#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

/// Both go in one transaction, because a node without its twin looks unsafe to other contenders. That fails if one of
/// them is gone already.
asio::awaitable<error_code> try_remove(client::Handle client, std::string path, std::string twin) {
    if (!twin.empty()) {
        client::Multi both;
        both.remove(path).remove(twin);
        const auto [failed, results] = co_await client.multi(both, as_value);
        if (failed != client::Errc::kNoNode) co_return failed;
        const auto [error] = co_await client.remove(twin, as_value);
        if (error != client::Errc::kNoNode) co_return error;
    }
    const auto [error] = co_await client.remove(path, as_value);
    co_return error;
}

}  // namespace

OwnNode::OwnNode(const client::Handle& client, client::Created created, std::string twin)
    : created_(std::move(created)), twin_(std::move(twin)), executor_(client.get_executor()) {
    const auto attempt = [client, path = created_.path, twin = twin_] { return try_remove(client, path, twin); };
    removal_ = [path = created_.path, attempt] { return retry_in_session(path, attempt); };
}

OwnNode::OwnNode(OwnNode&& other) noexcept
    : created_(std::move(other.created_)),
      twin_(std::move(other.twin_)),
      executor_(std::move(other.executor_)),
      removal_(std::exchange(other.removal_, nullptr)) {}

OwnNode& OwnNode::operator=(OwnNode&& other) noexcept {
    if (this == &other) return *this;
    discard();
    created_ = std::move(other.created_);
    twin_ = std::move(other.twin_);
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
    if (removal) co_await see_through(executor_, removal());
}

}  // namespace zabd::recipes
