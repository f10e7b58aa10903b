#include "programs/zabctl/command.hpp"
#include "programs/zabctl/job/job_runner.hpp"
#include "programs/zabctl/paced_output.hpp"
#include "programs/zabctl/shell/shell.hpp"
#include "programs/zabctl/watch/follower.hpp"
#include "programs/zabctl/watch/runs.hpp"
#include "recipes/attempts.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <chrono>
#include <exception>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::EventType;
using client::WatcherType;

class WatchCommand : public Command {
    Followed followed_;
    std::uint64_t count_ = 0;
    std::string since_;
    bool positions_ = false;
    std::string line_;
    double settle_seconds_ = 0.2;

    std::uint64_t seen_ = 0;
    std::optional<wire::Position> printed_;  // all events up to here
    std::optional<wire::Position> told_;     // by --positions
    bool ended_ = false;                     // one of the two operations of print_while_read()
    std::exception_ptr failure_;             // of the first that has ended

    void declare(CLI::App& app) override {
        path_argument(app, followed_.path);
        app.add_flag("-r,--recursive", followed_.recursive, "Also watch all nodes below it");
        app.add_option("-n,--count", count_,
                       "Exit after N events, or N runs of --exec; 0 means run until interrupted (default: 0)")
            ->type_name("N");
        app.add_option("--since", since_, "Begin after this position, and fail if the servers cannot go on from there")
            ->type_name("POSITION");
        auto* positions = app.add_flag("--positions", positions_,
                                       "Also print each new position, and fail if the servers cannot go on from one");
        auto* data = app.add_flag("--data", followed_.values, "With --json, also print the new values");
        auto* exec = app.add_option("--exec", line_,
                                    "Instead of printing events, run this line for sh at first and after changes. It "
                                    "gets the nodes as JSON lines on standard input")
                         ->type_name("LINE")
                         ->excludes(positions, data);
        app.add_option("--settle", settle_seconds_,
                       "Run when nothing has changed for this time, or after ten times as long (default: 200ms)")
            ->transform(time_in_seconds())
            ->check(above_zero())
            ->type_name(kTimeType)
            ->needs(exec);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!since_.empty()) followed_.since = wire::parse_position(since_);
        if (!since_.empty() && !followed_.since)
            throw Failure(kUsage,
                          fmt::format("--since: '{}' is no position, such as 2f3a9c0d11e84b76-0x200000007", since_));
        if (followed_.values && !context.output.json()) throw Failure(kUsage, "--data needs --json");
        followed_.exact = line_.empty() && (followed_.since || positions_ || followed_.values);
        followed_.prefers_feed = followed_.exact || !line_.empty();
        Follower follower(context, followed_);
        co_await follower.begin();
        if (line_.empty()) co_await follower.report_unreadable();
        const auto position = follower.position();
        context.output.message(fmt::format("zabctl: watching {}{}; press Ctrl-C to stop", followed_.path,
                                           position ? " since " + wire::position_text(*position) : ""));
        if (line_.empty()) co_return co_await print_while_read(follower, context.output);
        auto runs = run_after_changes(context, follower, {line_, millis_of(settle_seconds_), count_});
        context.exit_code = co_await std::move(runs);
    }

    /// Without an event to write, `watch | head -1` would never end.
    asio::awaitable<void> print_while_read(Follower& follower, const Output& output) {
        using namespace asio::experimental::awaitable_operators;
        try {
            co_await (noting_failure(print_events(follower, output)) || noting_failure(until_unread()));
            if (failure_) std::rethrow_exception(failure_);
        } catch (const Failure& failure) {
            if (failure.code() != kPositionTooOld && failure.code() != kOtherHistory) tell_position(output);
            throw;
        } catch (...) {
            tell_position(output);
            throw;
        }
    }

    /// Does not throw, because || would then wait for the other operation.
    asio::awaitable<void> noting_failure(asio::awaitable<void> operation) {
        try {
            co_await std::move(operation);
        } catch (...) {
            if (!ended_) failure_ = std::current_exception();
        }
        ended_ = true;
    }

    static asio::awaitable<void> until_unread() {
        for (;; co_await recipes::pause_for(client::Millis(500))) require_reader();
    }

    void tell_position(const Output& output) const {
        if (printed_) output.message("zabctl: to resume, add --since " + wire::position_text(*printed_));
    }

    asio::awaitable<void> print_events(Follower& follower, const Output& output) {
        co_await print_position(follower.position(), output);
        while (!has_enough()) {
            const auto events = co_await follower.next();
            auto event = events.begin();
            // With positions, -n finishes a transaction, because there is no position within one.
            for (; event != events.end() && (!has_enough() || (followed_.exact && is_within(event[-1]))); ++event)
                co_await print_event(*event, output);
            co_await print_position(event == events.end() ? follower.position() : printed_, output);
        }
    }

    [[nodiscard]] bool has_enough() const { return count_ != 0 && seen_ >= count_; }
    /// Whether more events of its transaction follow.
    [[nodiscard]] static bool is_within(const WatchEvent& event) {
        return event.position && event.position->zxid != event.event.zxid;
    }

    asio::awaitable<void> print_event(const WatchEvent& shown, const Output& output) {
        const auto& event = shown.event;
        auto value = json_of(event);
        value["time"] = utc_text(shown.time_ms);
        if (shown.position) value["position"] = wire::position_text(*shown.position);
        if (shown.data) put_data(value, *shown.data);
        if (!shown.readable) value["readable"] = false;
        const auto line = line_of(value, text_of(event), output);
        co_await print_paced(line);
        if (shown.position) printed_ = shown.position;
        seen_ += event.type == EventType::kState ? 0 : 1;
        if (!shown.readable)
            output.warning(fmt::format(
                "the ACL of {} or a tenant does not permit reading, so only its deletion will be shown", event.path));
        if (event.type == EventType::kState && event.state == client::State::kConnected && !printed_)
            output.message("zabctl: reconnected; events in between were missed");
    }

    asio::awaitable<void> print_position(std::optional<wire::Position> position, const Output& output) {
        printed_ = position;
        if (!positions_ || std::exchange(told_, position) == position) co_return;
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        const auto text = wire::position_text(*position);
        const auto time = utc_text(std::chrono::duration_cast<client::Millis>(now).count());
        const auto line =
            line_of({{"event", "position"}, {"time", time}, {"position", text}}, "position " + text, output);
        co_await print_paced(line);
    }

    [[nodiscard]] static std::string line_of(const Json& value, const std::string& text, const Output& output) {
        if (output.json()) return printed_json(value) + '\n';
        return fmt::format("{}  {}\n", value.at("time").get<std::string>(), one_line(text));
    }

    [[nodiscard]] static std::string utc_text(std::int64_t ms) {
        return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(ms / 1000)));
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
            entry<WatchCommand>("watch", "Prints the events of a node or of a subtree, or runs a command after them"),
            entry<AddWatch>("addWatch", "Adds a persistent watch, whose events the shell prints as they happen",
                            CommandUse::kShellOnly),
            entry<ListWatches>("watches", "Lists the watches of this session", CommandUse::kShellOnly),
            entry<RemoveWatches>("removewatches", "Removes this session's watches on a node", CommandUse::kShellOnly),
            entry<PrintWatches>("printwatches", "Switches the printing of events on or off", CommandUse::kShellOnly),
        }};
}

}  // namespace zabd::zabctl
