#include "base/base64.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/listed_walk.hpp"
#include "recipes/paths.hpp"
#include "recipes/subtree/walk.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::subtree::Walk;

client::ReadOptions read_options(Context& context, bool watch) {
    client::ReadOptions options;
    if (watch) options.watch = &context.watches.watch();
    return options;
}

class Ls : public Command {
    std::string path_ = "/";
    bool recursive_ = false;
    bool strict_ = false;
    bool with_stat_ = false;
    bool watch_ = false;

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_);
        auto* recursive =
            app.add_flag("-R,--recursive", recursive_, "List all nodes of the subtree, one path per line");
        app.add_flag("--strict", strict_, "With -R, list nothing if an ACL hides the children of any node")
            ->needs(recursive);
        stat_flag(app, with_stat_)->excludes("--recursive");
        watch_flag(app, watch_)->excludes("--recursive");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        if (recursive_) {
            co_await list_subtree(*client, context.output);
        } else {
            co_await list_children(*client, context);
        }
    }

    asio::awaitable<void> list_children(client::Client& client, Context& context) {
        auto children = co_await at(path_, client.children(path_, read_options(context, watch_)));
        if (watch_) context.watches.add({client::WatcherType::kChildren, path_});
        std::sort(children.names.begin(), children.names.end());
        if (with_stat_) {
            context.output.show({{"children", children.names}, {"stat", json_of(children.stat)}},
                                text_of(children.names) + "\n" + text_of(children.stat));
        } else {
            context.output.show(children.names, text_of(children.names));
        }
    }

    asio::awaitable<void> list_subtree(client::Client& client, const Output& output) {
        if (output.zkcli()) co_return co_await list_as_zkcli(client, output);
        if (strict_) {
            Walk check(client, path_);
            while (co_await check.next()) continue;
        }
        ListedWalk walk(output, client, path_, {});
        while (const auto visit = co_await walk.next()) walk.add(visit->path, visit->path);
        walk.end();
    }

    /// zkCli.sh lists all children of a node before it descends.
    asio::awaitable<void> list_as_zkcli(client::Client& client, const Output& output) {
        const auto paths = co_await recipes::subtree::all_paths(client, path_);
        std::map<std::string_view, std::string> lines_below;
        for (const auto& path : std::span(paths).subspan(1)) lines_below[recipes::parent_of(path)] += path + '\n';
        output.raw(path_ + '\n');
        for (const auto& path : paths) output.raw(lines_below[path]);
    }
};

/// In the layout of zkCli.sh.
std::string hex_dump(std::string_view data) {
    constexpr std::size_t kRowBytes = 16;
    if (data.empty()) return {};
    const auto rule = fmt::format("+{0:-<8}+{0:-<49}+{0:-<16}+", "");
    auto text =
        fmt::format("{0:9}+{0:-<49}+\n{0:9}|  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n{1}\n", "", rule);
    for (std::size_t at = 0; at < data.size(); at += kRowBytes) {
        std::string digits;
        std::string letters;
        for (const char byte : data.substr(at, kRowBytes)) {
            digits += fmt::format(" {:02x}", static_cast<unsigned char>(byte));
            letters += byte >= ' ' && byte <= '~' ? byte : '.';
        }
        text += fmt::format("|{:08x}|{:<49}|{:<16}|\n", at, digits, letters);
    }
    return text + rule;
}

class Get : public Command {
    std::string path_;
    bool with_stat_ = false;
    bool watch_ = false;
    bool base64_ = false;
    bool hex_ = false;
    bool raw_ = false;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        stat_flag(app, with_stat_);
        watch_flag(app, watch_);
        app.add_flag("-b,--base64", base64_, "Print the data as base64");
        app.add_flag("-x,--hex", hex_, "Print the data as a hex dump");
        app.add_flag("-r,--raw", raw_, "Print only the bytes, without a newline at the end")
            ->excludes("--base64")
            ->excludes("--stat");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        const auto found = co_await at(path_, client->get_nullable(path_, read_options(context, watch_)));
        const client::NodeData node{found.data.value_or(context.output.zkcli() && !raw_ ? "null" : ""), found.stat};
        if (watch_) context.watches.add({client::WatcherType::kData, path_});
        if (raw_) {
            context.output.raw(node.data);
        } else {
            show(node, context.output);
        }
    }

    void show(const client::NodeData& node, const Output& output) const {
        Json value{{"path", path_}};
        if (base64_) {
            value["data_base64"] = base64_of(node.data);
        } else {
            put_data(value, node.data);
        }
        std::string text = hex_ ? hex_dump(node.data) : base64_ ? base64_of(node.data) : node.data;
        if (with_stat_) {
            value["stat"] = json_of(node.stat);
            text += "\n" + text_of(node.stat);
        }
        output.show(value, text);
    }
};

class StatCommand : public Command {
    std::string path_;
    bool watch_ = false;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        watch_flag(app, watch_);
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        const auto stat = co_await at(path_, client->exists(path_, read_options(context, watch_)));
        if (watch_) context.watches.add({client::WatcherType::kData, path_});
        if (!stat) throw failure_of(make_error_code(client::Errc::kNoNode), path_);
        context.output.show(json_of(*stat), text_of(*stat));
    }
};

class Tree : public Command {
    std::string path_ = "/";
    std::size_t depth_ = SIZE_MAX;
    std::vector<bool> ended_;  // by depth: whether the last sibling has been printed

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_);
        app.add_option("-d,--depth", depth_, "Show at most N levels below the node")->type_name("N");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        ListedWalk walk(context.output, *client, path_, {.depth_max = depth_});
        while (const auto visit = co_await walk.next())
            walk.add(context.output.json() ? describe(*visit) : Json(), draw(*visit));
        walk.end();
    }

    static Json describe(const recipes::subtree::Visit& visit) {
        return {{"path", visit.path}, {"depth", visit.depth}, {"children", visit.stat.num_children}};
    }

    std::string draw(const recipes::subtree::Visit& visit) {
        ended_.resize(visit.depth + 1);
        ended_[visit.depth] = visit.last_sibling;
        std::string line;
        for (std::size_t depth = 1; depth < visit.depth; ++depth) line += ended_[depth] ? "    " : "│   ";
        if (visit.depth > 0) line += visit.last_sibling ? "└── " : "├── ";
        line += visit.depth == 0 ? visit.path : visit.path.substr(visit.path.rfind('/') + 1);
        if (visit.depth == depth_ && visit.stat.num_children > 0)
            line += fmt::format(" ({} below)", visit.stat.num_children);
        return line;
    }
};

class GetAllChildrenNumber : public Command {
    std::string path_ = "/";

    void declare(CLI::App& app) override { optional_path_argument(app, path_); }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        const auto count = co_await at(path_, client->count_descendants(path_));
        context.output.show(count, std::to_string(count));
    }
};

class GetEphemerals : public Command {
    std::string path_ = "/";

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_)
            ->description("List only nodes whose path begins with this text (default: /)");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        auto paths = co_await at(path_, client->ephemerals(path_));
        std::sort(paths.begin(), paths.end());
        context.output.show(paths, text_of(paths));
    }
};

}  // namespace

CommandFamily read_commands() {
    return {"Reading",
            {
                entry<Ls>("ls", "Lists a node's children"),
                entry<Get>("get", "Prints a node's data"),
                entry<StatCommand>(
                    "stat",
                    "Prints a node's stat: zxids, times, versions, ephemeral owner, data length, number of children"),
                entry<Tree>("tree", "Prints a subtree as a diagram"),
                find_command(),
                du_command(),
                entry<GetAllChildrenNumber>("getAllChildrenNumber", "Counts all descendants of a node"),
                entry<GetEphemerals>("getEphemerals", "Lists the ephemeral nodes of this session"),
            }};
}

}  // namespace zabd::zabctl
