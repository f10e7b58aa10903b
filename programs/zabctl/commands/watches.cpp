#include "programs/zabctl/command.hpp"
#include "programs/zabctl/shell/shell.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <chrono>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::EventType;
using client::WatcherType;

class WatchCommand : public Command {
    std::string path_;
    bool recursive_ = false;
    std::uint64_t count_ = 0;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_flag("-r,--recursive", recursive_, "Also watch all nodes below it");
        app.add_option("-n,--count", count_, "Exit after N events; 0 means run until interrupted (default: 0)")
            ->type_name("N");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        auto watch = co_await at(path_, client->watch(path_, recursive_));
        context.output.message(fmt::format("zabctl: watching {}; press Ctrl-C to stop", path_));
        for (std::uint64_t seen = 0; count_ == 0 || seen < count_;) {
            const auto event = co_await at(path_, watch.next());
            seen += event.type == EventType::kState ? 0 : 1;
            show(event, context.output);
        }
    }

    void show(const client::Event& event, const Output& output) const {
        const auto now = std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
        const auto time = fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", now);
        auto value = json_of(event);
        value["time"] = time;
        output.show(value, fmt::format("{}  {}", time, text_of(event)));
        if (event.type == EventType::kState && event.state == client::State::kConnected) {
            output.message("zabctl: reconnected; events in between were missed");
        }
    }
};

class AddWatch : public Command {
    std::string path_;
    std::string mode_ = "PERSISTENT_RECURSIVE";

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("-m,--mode", mode_,
                       "PERSISTENT: the node and its list of children; PERSISTENT_RECURSIVE: the whole subtree")
            ->type_name("MODE")
            ->check(CLI::IsMember({"PERSISTENT", "PERSISTENT_RECURSIVE"}, CLI::ignore_case).description(""))
            ->capture_default_str();
    }

    asio::awaitable<void> run(Context& context) override {
        const bool recursive = mode_ == "PERSISTENT_RECURSIVE";
        auto* client = co_await context.client();
        co_await at(path_, client->arm(context.watches.watch(), path_, recursive));
        context.watches.add({recursive ? WatcherType::kPersistentRecursive : WatcherType::kPersistent, path_});
        context.output.show({{"path", path_}});
    }
};

class ListWatches : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"KIND", "PATH"}};
        for (const auto& [type, path] : context.watches.armed()) {
            values.push_back({{"kind", name_of(type)}, {"path", path}});
            rows.push_back({name_of(type), path});
        }
        context.output.show(values, rows.size() == 1 ? "no watches" : table_text(rows));
        co_return;
    }
};

class RemoveWatches : public Command {
    std::string path_;
    bool children_ = false;
    bool data_ = false;
    bool persistent_ = false;
    bool recursive_ = false;
    bool any_ = false;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_flag("-c,--children", children_, "Remove only child watches");
        app.add_flag("-d,--data", data_, "Remove only data watches");
        app.add_flag("-p,--persistent", persistent_, "Remove only persistent watches");
        app.add_flag("-r,--recursive", recursive_, "Remove only persistent recursive watches");
        app.add_flag("-a,--any", any_, "Remove watches of all kinds; this is the default");
        app.add_flag("-l")->description("Accepted as in zkCli.sh; has no effect");
    }

    asio::awaitable<void> run(Context& context) override {
        if (children_ + data_ + persistent_ + recursive_ + any_ > 1) {
            throw Failure(kUsage, "removewatches accepts only one of -c, -d, -p, -r, -a");
        }
        auto* client = co_await context.client();
        co_await at(path_, client->remove_watches(path_, type()));
        context.watches.forget(path_, type());
        context.output.show({{"path", path_}});
    }

    [[nodiscard]] WatcherType type() const {
        if (children_) return WatcherType::kChildren;
        if (data_) return WatcherType::kData;
        if (persistent_) return WatcherType::kPersistent;
        if (recursive_) return WatcherType::kPersistentRecursive;
        return WatcherType::kAny;
    }
};

class PrintWatches : public Command {
    std::string wanted_;

    void declare(CLI::App& app) override {
        app.add_option("state", wanted_, "on or off; without it, print the current setting")
            ->type_name("{on,off}")
            ->check(CLI::IsMember({"on", "off"}).description(""));
    }

    asio::awaitable<void> run(Context& context) override {
        if (!wanted_.empty()) context.shell->set_prints_events(wanted_ == "on");
        if (!wanted_.empty() && context.output.zkcli()) co_return;
        const bool on = context.shell->prints_events();
        context.output.show(on, on ? "printwatches is on" : "printwatches is off");
        co_return;
    }
};

}  // namespace

CommandFamily watch_commands() {
    return {
        "Watching",
        {
            entry<WatchCommand>("watch", "Prints the events of a node or of a subtree as they happen"),
            entry<AddWatch>("addWatch", "Adds a persistent watch, whose events the shell prints as they happen",
                            CommandUse::kShellOnly),
            entry<ListWatches>("watches", "Lists the watches of this session", CommandUse::kShellOnly),
            entry<RemoveWatches>("removewatches", "Removes this session's watches on a node", CommandUse::kShellOnly),
            entry<PrintWatches>("printwatches", "Switches the printing of events on or off", CommandUse::kShellOnly),
        }};
}

}  // namespace zabd::zabctl
