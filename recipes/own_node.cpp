#include "recipes/own_node.hpp"

#include "base/assert.hpp"
#include "recipes/attempts.hpp"
#include "recipes/lock_algorithm.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/this_coro.hpp>

#include <utility>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

/// Both go in one transaction, because a node without its twin looks unsafe to other contenders. That fails if one of
/// them is gone already. Then the node goes first.
asio::awaitable<error_code> try_remove(client::Handle client, const std::vector<std::string>& paths) {
    if (paths.size() > 1) {
        client::Multi both;
        both.remove(paths[0]).remove(paths[1]);
        const auto [failed, results] = co_await client.multi(both, as_value);
        if (failed != client::Errc::kNoNode) co_return failed;
    }
    for (const auto& path : paths) {
        const auto [error] = co_await client.remove(path, as_value);
        if (error == client::Errc::kNoAuth) {  // the server checks the parent's ACL first
            const auto [unknown, stat] = co_await client.exists(path, as_value);
            if (!unknown && !stat) continue;
        }
        if (error && error != client::Errc::kNoNode) co_return error;
    }
    co_return error_code();
}

asio::awaitable<void> remove_nodes(client::Handle client, std::vector<std::string> paths, client::Watch watch) {
    const auto attempt = [&] { return try_remove(client, paths); };
    co_await retry_in_session(paths.front(), attempt);
    watch.close();
}

}  // namespace

OwnNode::OwnNode(const client::Handle& client, client::Created created, std::string twin)
    : created_(std::move(created)), twin_(std::move(twin)), executor_(client.get_executor()), client_(client) {}

OwnNode::OwnNode(OwnNode&& other) noexcept
    : created_(std::move(other.created_)),
      twin_(std::move(other.twin_)),
      former_twin_(std::move(other.former_twin_)),
      executor_(std::move(other.executor_)),
      client_(std::exchange(other.client_, std::nullopt)) {}

OwnNode& OwnNode::operator=(OwnNode&& other) noexcept {
    if (this == &other) return *this;
    discard();
    created_ = std::move(other.created_);
    twin_ = std::move(other.twin_);
    former_twin_ = std::move(other.former_twin_);
    executor_ = std::move(other.executor_);
    client_ = std::exchange(other.client_, std::nullopt);
    return *this;
}

std::string_view OwnNode::name() const {
    const std::string_view whole = created_.path;
    return whole.substr(whole.rfind('/') + 1);
}

asio::awaitable<void> OwnNode::replace_twin(std::string twin, std::string data, client::AclList acl) {
    ZABD_ASSERT(client_ && !twin_.empty());
    former_twin_ = std::exchange(twin_, twin);
    co_await recipes::replace_twin(*client_, former_twin_, twin, std::move(data), std::move(acl));
    former_twin_.clear();
}

asio::awaitable<void> OwnNode::set_data(std::string data) {
    if (!client_) fail(client::Errc::kNoNode, path());
    const auto client = *client_;
    client::Multi both;
    both.set(path(), data);
    if (!twin_.empty()) both.set(twin_, data);
    for (;;) {
        const auto [error, results] = co_await client.multi(both, as_value);
        if (error != client::Errc::kConnectionLoss) co_return throw_if(error, path());
    }
}

// co_spawn() throws only when memory is exhausted, and then the process may end.
void OwnNode::discard(client::Watch watch) noexcept {  // NOLINT(bugprone-exception-escape)
    if (const auto client = client_) run_reported(*client, executor_, removal(std::move(watch)));
}

asio::awaitable<void> OwnNode::remove(client::Watch watch) {
    const auto cancellation = co_await asio::this_coro::cancellation_state;
    if (!client_) co_return;
    auto work = removal(std::move(watch));
    auto wait = cancellation.slot().is_connected() ? run_shielded(executor_, std::move(work)) : std::move(work);
    co_await std::move(wait);
}

asio::awaitable<void> OwnNode::removal(client::Watch watch) {
    std::vector paths{path()};
    for (const auto& twin : {twin_, former_twin_})
        if (!twin.empty()) paths.push_back(twin);
    return remove_nodes(*std::exchange(client_, std::nullopt), std::move(paths), std::move(watch));
}

}  // namespace zabd::recipes
