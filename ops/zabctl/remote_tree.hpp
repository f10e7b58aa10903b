// The tree for ops/subtree, read over the client protocol.
//
// ZooKeeper and 0.3.0 do not show containers and TTLs, so there these nodes read as persistent.
#pragma once

#include "ops/subtree/subtree.hpp"
#include "ops/zabctl/command_failure.hpp"
#include "ops/zabctl/context.hpp"

namespace zabd::zabctl {

class RemoteTree : public ops::subtree::Tree {
public:
    using Nodes = std::vector<ops::subtree::FoundNode>;

    /// `batch`: the most nodes in one transaction.
    RemoteTree(Context& context, client::Client& client, std::size_t batch = SIZE_MAX)
        : context_(context), client_(client), chroot_(context.chroot()), batch_(batch) {}

    boost::asio::awaitable<Nodes> look_up(std::vector<std::string> paths) override {
        return fetch(std::move(paths), nullptr);
    }
    /// The same, with data and kinds.
    boost::asio::awaitable<Nodes> read_each(std::vector<std::string> paths);
    boost::asio::awaitable<Nodes> read(std::string root) override;
    boost::asio::awaitable<std::vector<std::string>> list(std::string root) override;
    client::Client& writer() override { return client_; }
    [[nodiscard]] ops::subtree::Bounds bounds() const override {
        return {.steps = batch_, .chroot_bytes = chroot_.size()};
    }

private:
    /// With `root_client`, which has no chroot, these also read data and kinds.
    boost::asio::awaitable<Nodes> fetch(std::vector<std::string> paths, client::Client* root_client);
    boost::asio::awaitable<void> fill(ops::subtree::FoundNode& node, client::Client* root_client);

    Context& context_;
    client::Client& client_;
    std::string chroot_;
    std::size_t batch_;
};

[[nodiscard]] Failure failure_of(const ops::subtree::Failure& stopped, std::string_view verb);

/// Awaits a function of ops/subtree, and throws its error as a Failure. `verb` completes "nothing was".
template <class T>
boost::asio::awaitable<T> reported_as(const char* verb, boost::asio::awaitable<T> operation) {
    try {
        co_return co_await std::move(operation);
    } catch (const ops::subtree::Failure& stopped) {
        throw failure_of(stopped, verb);
    }
}

}  // namespace zabd::zabctl
