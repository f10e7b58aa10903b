#include "ops/zabctl/remote_tree.hpp"

#include "base/number.hpp"
#include "client/as_value.hpp"
#include "client/completion.hpp"
#include "ops/zabctl/concurrently.hpp"
#include "recipes/subtree/walk.hpp"
#include "wire/owner_query.hpp"

#include <fmt/format.h>

namespace zabd::zabctl {

namespace asio = boost::asio;

asio::awaitable<RemoteTree::Nodes> RemoteTree::read_each(std::vector<std::string> paths) {
    auto* root_client = co_await context_.root_client();
    if (root_client != &client_) co_await root_client->sync("/", client::kAsValue);  // its server may lag
    co_return co_await fetch(std::move(paths), root_client);
}

asio::awaitable<RemoteTree::Nodes> RemoteTree::read(std::string root) {
    auto paths = co_await list(std::move(root));
    co_return co_await read_each(std::move(paths));
}

asio::awaitable<std::vector<std::string>> RemoteTree::list(std::string root) {
    try {
        co_return co_await recipes::subtree::all_paths(client_, std::move(root));
    } catch (const ops::subtree::Failure& unread) {
        throw failure_of(client::for_handler(unread.error), unread.path);
    }
}

asio::awaitable<RemoteTree::Nodes> RemoteTree::fetch(std::vector<std::string> paths, client::Client* root_client) {
    Nodes nodes(paths.size());
    std::error_code broken;  // then the other nodes need not wait for their own timeouts
    for (std::size_t done = 0; done < paths.size();) {
        std::vector<asio::awaitable<void>> batch;
        for (; done < paths.size() && batch.size() < kConcurrent; ++done) {
            nodes[done].path = std::move(paths[done]);
            nodes[done].error = broken;
            if (!broken) batch.push_back(fill(nodes[done], root_client));
        }
        co_await all(std::move(batch));
        if (client::is_retryable(nodes[done - 1].error)) broken = nodes[done - 1].error;
    }
    co_return nodes;
}

asio::awaitable<void> RemoteTree::fill(ops::subtree::FoundNode& node, client::Client* root_client) {
    // The stat is that of the first read, so a move notices a write between the reads.
    const auto [acl_error, access] = co_await client_.get_acl(node.path, client::kAsValue);
    node.error = acl_error;
    node.acl = access.acl;
    node.stat = access.stat;
    if (node.error || root_client == nullptr) co_return;
    const client::ReadOptions options;
    const auto [data_error, content] = co_await client_.get_nullable(node.path, options, client::kAsValue);
    node.error = data_error;
    node.data = content.data;
    if (node.stat.ephemeral_owner != 0) node.kind = znode::Kind::kEphemeral;
    if (node.error || node.stat.ephemeral_owner != 0) co_return;
    const auto query = fmt::format("{}{}{}", wire::kOwnerPrefix, chroot_, node.path == "/" ? "" : node.path);
    const auto [error, reported] = co_await root_client->get(query, client::kAsValue);
    if (error && error != client::Errc::kNoNode) node.error = error;
    if (error || reported.stat.czxid != node.stat.czxid) co_return;
    const auto owner = parse_number<std::int64_t>(reported.data).value_or(znode::kPersistentOwner);
    node.kind = znode::kind_of(owner);
    node.ttl_ms = znode::ttl_of(owner);
}

Failure failure_of(const ops::subtree::Failure& stopped, std::string_view verb) {
    const auto usual = failure_of(stopped.error, stopped.path);
    auto why = stopped.why.empty() ? usual.what() : stopped.why;
    if (stopped.error == client::Errc::kNoNode && verb == "imported")
        why =
            "the parent of " + stopped.path + R"( is missing; parents come first, beginning with the root {"path":""})";
    if (stopped.error == client::Errc::kNotEmpty) why = stopped.path + " got a new child meanwhile";
    if (stopped.error == client::Errc::kRequestTooLarge && !stopped.why.empty()) why += ": add --in-parts";
    return usual.reworded(why + "; " + (stopped.effect.empty() ? fmt::format("nothing was {}", verb) : stopped.effect));
}

}  // namespace zabd::zabctl
