// `find`: searches a subtree by name, data and kind. It walks the tree as a client, so it works with ZooKeeper too.
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/listed_walk.hpp"
#include "znode/path.hpp"

#include <fnmatch.h>

#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::subtree::Detail;

class Find : public Command {
    std::string path_ = "/";
    std::string pattern_;
    std::string data_;
    bool ephemeral_ = false;
    std::size_t depth_ = SIZE_MAX;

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
        recipes::subtree::WalkOptions options{.depth_max = depth_};
        if (ephemeral_ || !data_.empty()) {
            options.detail = data_.empty() ? Detail::kStatAndAcl : Detail::kContents;
            options.detailed = [this](const std::string& path) { return name_matches(path); };
        }
        ListedWalk walk(context.output, *client, path_, std::move(options));
        while (const auto node = co_await walk.next())
            if (name_matches(node->path) && content_matches(*node)) walk.add(node->path, node->path);
        walk.end();
    }

    [[nodiscard]] bool name_matches(const std::string& path) const {
        const auto glob = pattern_.find_first_of("*?[") == std::string::npos ? "*" + pattern_ + "*" : pattern_;
        const auto text = pattern_.contains('/') ? path : std::string(znode::base_name(path));
        return ::fnmatch(glob.c_str(), text.c_str(), FNM_CASEFOLD) == 0;
    }

    [[nodiscard]] bool content_matches(const recipes::subtree::Visit& node) const {
        if (ephemeral_ && node.stat.ephemeral_owner == 0) return false;
        return data_.empty() || (node.data && node.data->contains(data_));
    }
};

}  // namespace

CommandEntry find_command() { return entry<Find>("find", "Lists the nodes of a subtree that match a pattern"); }

}  // namespace zabd::zabctl
