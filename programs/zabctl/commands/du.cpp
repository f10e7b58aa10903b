// `du`: ranks subtrees by their nodes or bytes.
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/skipped_nodes.hpp"
#include "recipes/subtree/walk.hpp"

#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

class Du : public Command {
    struct Usage {
        std::string path;
        std::int32_t children = 0;
        std::int64_t nodes = 1;
        std::int64_t bytes = 0;  // of paths and data
    };

    std::string path_ = "/";
    std::string by_ = "nodes";
    std::size_t depth_ = SIZE_MAX;
    std::size_t limit_ = 20;
    std::vector<Usage> open_;                                        // the current node and its ancestors, by depth
    std::map<std::pair<std::int64_t, std::string>, Usage> largest_;  // by the negated size, and the path

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_);
        app.add_option("--by", by_, "Rank by nodes, or by bytes of paths and data")
            ->check(CLI::IsMember({"nodes", "bytes"}).description(""))
            ->type_name("WHAT")
            ->capture_default_str();
        app.add_option("-d,--depth", depth_, "Rank only subtrees that begin at most N levels below the node")
            ->type_name("N");
        app.add_option("-n,--limit", limit_, "Show the N largest")
            ->type_name("N")
            ->check(above_zero())
            ->capture_default_str();
    }

    boost::asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        recipes::subtree::Walk walk(*client, path_, {.unreadable = recipes::subtree::Unreadable::kSkipBelowRoot});
        SkippedNodes skipped;
        Progress progress(context.output, "nodes read");
        while (auto node = co_await walk.next()) {
            progress.add(1);
            if (!node->readable) skipped.add(node->path);
            close_down_to(node->depth);
            const auto bytes = std::ssize(node->path) + node->stat.data_length;
            open_.push_back({.path = std::move(node->path), .children = node->stat.num_children, .bytes = bytes});
        }
        close_down_to(0);
        progress.pause();
        show(context.output);
        skipped.report();
    }

    void close_down_to(std::size_t depth) {
        while (open_.size() > depth) {
            const auto closed = std::move(open_.back());
            open_.pop_back();
            if (open_.size() <= depth_) rank(closed);
            if (open_.empty()) return;
            open_.back().nodes += closed.nodes;
            open_.back().bytes += closed.bytes;
        }
    }

    void rank(const Usage& usage) {
        std::pair key(-(by_ == "nodes" ? usage.nodes : usage.bytes), usage.path);
        if (largest_.size() == limit_ && key > largest_.rbegin()->first) return;
        largest_.emplace(std::move(key), usage);
        if (largest_.size() > limit_) largest_.erase(std::prev(largest_.end()));
    }

    void show(const Output& output) const {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"NODES", "BYTES", "CHILDREN", "PATH"}};
        for (const auto& [key, usage] : largest_) {
            const auto& [path, children, nodes, bytes] = usage;
            values.push_back({{"path", path}, {"nodes", nodes}, {"bytes", bytes}, {"children", children}});
            rows.push_back({std::to_string(nodes), std::to_string(bytes), std::to_string(children), path});
        }
        output.show(values, table_text(std::move(rows)));
    }
};

}  // namespace

CommandEntry du_command() { return entry<Du>("du", "Lists the largest subtrees"); }

}  // namespace zabd::zabctl
