// `find`: searches a subtree by name, data and kind. It walks the tree as a client, so it works with ZooKeeper too.
#include "client/as_value.hpp"
#include "ops/zabctl/command.hpp"
#include "ops/zabctl/concurrently.hpp"
#include "ops/zabctl/skipped_nodes.hpp"
#include "recipes/subtree/walk.hpp"
#include "znode/path.hpp"

#include <fnmatch.h>

#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::subtree::Unreadable;
using recipes::subtree::Walk;

class Find : public Command {
    std::string path_ = "/";
    std::string pattern_;
    std::string data_;
    bool ephemeral_ = false;
    std::size_t depth_ = Walk::kNoLimit;
    SkippedNodes skipped_;

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_);
        app.add_option("pattern,--name", pattern_,
                       "Substring of the name, or a glob with * ? [a-z]; case-insensitive. A pattern with a slash is "
                       "matched against the path")
            ->type_name("PATTERN");
        app.add_option("--data", data_, "Only nodes whose data contains this text")->type_name("TEXT");
        app.add_flag("-e,--ephemeral", ephemeral_, "Only ephemeral nodes");
        app.add_option("-d,--depth", depth_, "Search at most N levels below the node")->type_name("N");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        Walk walk(*client, path_, Unreadable::kSkip, depth_);
        ListOutput list(context.output);
        for (bool more = true; more;) {
            std::vector<asio::awaitable<std::string>> batch;
            while (more && batch.size() < kConcurrent) {
                const auto visit = co_await walk.next();
                more = visit.has_value();
                if (visit && !visit->readable) skipped_.add(visit->path);
                if (visit && name_matches(visit->path)) batch.push_back(if_content_matches(*client, visit->path));
            }
            for (const auto& path : co_await all(std::move(batch)))
                if (!path.empty()) list.add(path, path);
        }
        list.end();
        skipped_.report();
    }

    [[nodiscard]] bool name_matches(const std::string& path) const {
        const auto glob = pattern_.find_first_of("*?[") == std::string::npos ? "*" + pattern_ + "*" : pattern_;
        const auto text = pattern_.contains('/') ? path : std::string(znode::base_name(path));
        return ::fnmatch(glob.c_str(), text.c_str(), FNM_CASEFOLD) == 0;
    }

    /// Returns the path if the node matches --data and --ephemeral, otherwise an empty string.
    asio::awaitable<std::string> if_content_matches(client::Client& client, std::string path) const {
        if (data_.empty() && !ephemeral_) co_return path;
        const client::ReadOptions options;
        const auto [error, node] = co_await client.get(path, options, client::kAsValue);
        if (error && error != client::Errc::kNoNode && error != client::Errc::kNoAuth) throw failure_of(error, path);
        if (error || !node.data.contains(data_) || (ephemeral_ && node.stat.ephemeral_owner == 0)) path.clear();
        co_return path;
    }
};

}  // namespace

CommandEntry find_command() { return entry<Find>("find", "Lists the nodes of a subtree that match a pattern"); }

}  // namespace zabd::zabctl
