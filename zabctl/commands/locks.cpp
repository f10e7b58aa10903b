// `lock` and `elect`: run a user's program while a lock or the leadership is held.
#include "base/text.hpp"
#include "recipes/leader_latch.hpp"
#include "recipes/lock.hpp"
#include "zabctl/command.hpp"
#include "zabctl/commands/child_process.hpp"
#include "zabctl/subtree.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <csignal>
#include <cstdlib>
#include <exception>
#include <optional>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::Grant;
using recipes::GrantState;

/// Returns when the grant is lost. Until then, reports when the connection is lost and restored.
asio::awaitable<void> wait_until_lost(const Grant& grant, const Output& output) {
    for (auto state = grant.state(); state != GrantState::kLost;) {
        state = co_await grant.changed(state);
        if (state == GrantState::kUncertain) output.message("zabctl: connection lost; the lock may be lost, too");
        if (state == GrantState::kHeld) output.message("zabctl: reconnected; the lock is still held");
    }
}

bool is_ignored(int signal) {
    struct sigaction action{};
    ::sigaction(signal, nullptr, &action);
    return action.sa_handler == SIG_IGN;
}

/// Runs the program while the grant is held. Returns the program's exit code, or kLockLost.
asio::awaitable<int> run_under(const Grant& grant, const std::vector<std::string>& words, const Output& output) {
    using namespace asio::experimental::awaitable_operators;
    ::setenv("ZABD_LOCK_TOKEN", std::to_string(grant.token().value).c_str(), 1);
    ::setenv("ZABD_LOCK_PATH", grant.path().c_str(), 1);
    const auto executor = co_await asio::this_coro::executor;
    // These would end zabctl alone, and the program would go on without the lock. nohup ignores one, and that stays so.
    asio::signal_set endings(executor);
    for (const int signal : {SIGHUP, SIGQUIT}) {
        if (!is_ignored(signal)) endings.add(signal);
    }
    ChildProcess child(executor, words);
    bool interrupted = false;
    try {
        const auto outcome =
            co_await (child.exited() || wait_until_lost(grant, output) || endings.async_wait(asio::use_awaitable));
        if (outcome.index() == 0) co_return std::get<0>(outcome);
        interrupted = outcome.index() == 2;
    } catch (const std::exception&) {  // zabctl was interrupted, which cancels both operations
        interrupted = true;
    }
    co_await asio::this_coro::reset_cancellation_state();
    if (!interrupted) output.message("zabctl: the lock is lost; sending SIGTERM to the command");
    child.send(SIGTERM);
    const int code = co_await child.exited();
    co_return interrupted ? code : static_cast<int>(kLockLost);
}

/// Contest is recipes::Lock for `lock` and recipes::LeaderLatch for `elect`.
template <class Contest>
class UnderGrant : public Command {
    std::string path_;
    std::string program_;
    std::vector<std::string> arguments_;  // the first one is "--" if it was given
    std::string identifier_;
    std::string layout_ = "both";
    std::optional<double> wait_seconds_;
    std::optional<Grant> grant_;
    std::exception_ptr failure_;  // of the attempt to get grant_

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("command", program_,
                       "Program to run, after --; without it, list the holder and the waiting clients")
            ->type_name("-- PROGRAM ARGUMENTS...");
        app.add_option("--id", identifier_, "Name that the list shows for this client (default: the host name)")
            ->type_name("TEXT");
        app.add_option("--layout", layout_, "Whose clients respect this lock (default: both)")
            ->type_name("{both,curator,kazoo}")
            ->check(CLI::IsMember({"both", "curator", "kazoo"}).description(""));
        app.add_option("--wait", wait_seconds_, "Give up after this time: 5m, 1h, or a number of seconds")
            ->transform(time_in_seconds())
            ->type_name(kTimeType);
        // Collect the program's arguments unparsed: a vector option of CLI11 would split an argument like [a,b].
        app.prefix_command()->fallthrough(false)->callback([this, &app] { arguments_ = app.remaining(); });
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        Contest contest(*client, path_, {.identifier = identifier_, .flavor = flavor()});
        const auto words = command_words();
        if (words.empty()) {
            co_await list(contest, context.output);
            co_return;
        }
        using namespace asio::experimental::awaitable_operators;
        co_await (contend(contest) || name_holder(contest, *client, context.output));
        if (failure_) std::rethrow_exception(failure_);
        auto grant = *std::move(grant_);
        context.exit_code = co_await run_under(grant, words, context.output);
        co_await grant.release();
    }

    [[nodiscard]] recipes::Flavor flavor() const {
        using enum recipes::Flavor;
        return layout_ == "both" ? kBoth : layout_ == "curator" ? kCurator : kKazoo;
    }

    [[nodiscard]] std::vector<std::string> command_words() const {
        std::vector<std::string> words;
        if (!program_.empty()) words.push_back(program_);  // after "--", new versions of CLI11 leave it in arguments_
        const bool marked = !arguments_.empty() && arguments_.front() == "--";
        words.insert(words.end(), arguments_.begin() + (marked ? 1 : 0), arguments_.end());
        return words;
    }

    /// Does not throw, because || would then wait for the other operation.
    asio::awaitable<void> contend(Contest& contest) {
        try {
            grant_.emplace(co_await at(path_, acquire(contest)));
        } catch (...) {
            failure_ = std::current_exception();
        }
    }

    /// Says once who holds the lock, and then waits to be cancelled. Following the holders would make every waiting
    /// client read the whole queue at every release.
    asio::awaitable<void> name_holder(Contest& contest, client::Client& client, const Output& output) {
        asio::steady_timer pause(client.get_executor());
        for (client::Millis time(50);; time *= 2) {
            pause.expires_after(time);
            co_await pause.async_wait(asio::use_awaitable);
            const auto queue = co_await contenders(contest);
            if (queue.empty()) continue;
            const auto node = child_path(path_, queue.front().name);
            const auto stat = co_await client.exists(node);
            if (!stat || SessionId{stat->ephemeral_owner} == client.session_id()) continue;
            output.message(fmt::format("zabctl: waiting for {}, held by '{}' (session {}) since {}", path_,
                                       printable(queue.front().identifier), hex(SessionId{stat->ephemeral_owner}),
                                       clock_text(stat->ctime)));
            break;
        }
        pause.expires_at(asio::steady_timer::time_point::max());
        co_await pause.async_wait(asio::use_awaitable);
    }

    asio::awaitable<Grant> acquire(Contest& contest) {
        if (!wait_seconds_) co_return co_await win(contest);
        const auto limit = client::Millis(static_cast<std::int64_t>(*wait_seconds_ * 1000));
        auto grant = co_await win_within(contest, limit);
        if (!grant) throw Failure(kTimeout, fmt::format("{} is held by another client; --wait expired", path_));
        co_return *std::move(grant);
    }

    static asio::awaitable<Grant> win(recipes::Lock& lock) { return lock.acquire(); }
    static asio::awaitable<Grant> win(recipes::LeaderLatch& latch) { return latch.lead(); }
    static asio::awaitable<std::optional<Grant>> win_within(recipes::Lock& lock, client::Millis limit) {
        return lock.acquire_within(limit);
    }
    static asio::awaitable<std::optional<Grant>> win_within(recipes::LeaderLatch& latch, client::Millis limit) {
        return latch.lead_within(limit);
    }
    static asio::awaitable<std::vector<recipes::Participant>> contenders(recipes::Lock& lock) {
        return lock.contenders();
    }
    static asio::awaitable<std::vector<recipes::Participant>> contenders(recipes::LeaderLatch& latch) {
        return latch.participants();
    }

    asio::awaitable<void> list(Contest& contest, const Output& output) {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"", "WHO", "NODE"}};
        for (const auto& [name, identifier] : co_await at(path_, contenders(contest))) {
            const bool holds = values.empty();
            values.push_back({{"id", identifier}, {"node", name}, {"holds", holds}});
            rows.push_back({holds ? "holds" : "waits", identifier, name});
        }
        output.show(values, rows.size() == 1 ? "nobody" : table_text(rows));
    }
};

}  // namespace

CommandFamily lock_commands() {
    return {"Coordination",
            {
                entry<UnderGrant<recipes::Lock>>("lock", "Runs a command while holding a lock"),
                entry<UnderGrant<recipes::LeaderLatch>>("elect", "Runs a command while being the elected leader"),
            }};
}

}  // namespace zabd::zabctl
