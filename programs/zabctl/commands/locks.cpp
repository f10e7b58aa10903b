// `lock` and `elect`: run a user's program while a lock or the leadership is held.
#include "base/text.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/job/job.hpp"
#include "programs/zabctl/job/job_signals.hpp"
#include "recipes/lock.hpp"
#include "recipes/paths.hpp"
#include "recipes/within.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <optional>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::Grant;
using recipes::GrantState;

JobLease lease_of(const client::Client& client) {
    const auto timeout = client.session_timeout();
    return JobLease::confirmed(instant_of(client.session_deadline()) - timeout, timeout);
}

/// Sends one ping, and pauses. The client's own pings are too infrequent to renew the lease, and it would leave an
/// unresponsive server only after the lease has expired. A read would prove no more, and waits at a backlogged member.
asio::awaitable<void> probe_session(const client::Client& client, const Grant& grant) {
    const auto before = client.session_deadline();
    const auto sent = std::chrono::steady_clock::now();
    client.ping();
    asio::steady_timer pause(client.get_executor());
    for (const auto wait : {client.session_timeout() / 10, client.session_timeout() / 4}) {
        pause.expires_at(sent + wait);
        co_await pause.async_wait(asio::use_awaitable);
        if (client.session_deadline() != before) co_return;
    }
    if (grant.held()) client.drop_connection();
}

/// Renews the job's lease until the grant is lost, and reports when the connection is lost and restored.
asio::awaitable<void> renew_until_lost(Job& job, const client::Client& client, const Grant& grant,
                                       const Output& output) {
    using namespace asio::experimental::awaitable_operators;
    for (auto state = grant.state(); state != GrantState::kLost;) {
        co_await (grant.changed(state) || probe_session(client, grant));
        const auto before = std::exchange(state, grant.state());
        if (state == GrantState::kHeld) job.renew(lease_of(client));
        if (state == before) continue;
        if (state == GrantState::kUncertain) output.message("zabctl: connection lost; the lock may be lost, too");
        if (state == GrantState::kHeld) output.message("zabctl: reconnected; the lock is still held");
    }
}

/// Runs the job while the grant is held. Returns the command's exit code, or kLockLost.
asio::awaitable<int> run_under(const client::Client& client, const Grant& grant, const JobOptions& options,
                               const Output& output) {
    using namespace asio::experimental::awaitable_operators;
    ::setenv("ZABD_LOCK_TOKEN", std::to_string(grant.token().value).c_str(), 1);
    ::setenv("ZABD_LOCK_PATH", grant.path().c_str(), 1);
    if (client.session_timeout() < JobLease::kSessionTimeoutMin)
        output.message(
            "zabctl: with a session timeout below 4 s, the command may outlive the lock; raise --session-timeout or "
            "the servers' maxSessionTimeout");
    Job job(client.get_executor(), options);
    const auto first = co_await (job.ended() || renew_until_lost(job, client, grant, output));
    const bool revoked = first.index() == 1;
    if (revoked) {
        job.revoke();
        output.message("zabctl: the lock is lost; sending SIGTERM to the command");
        co_await job.ended();
    }
    const auto report = job.result();
    if (report.lost && !revoked)
        output.message(
            "zabctl: the lock is lost: no server confirmed it in time (--session-timeout); stopped the command");
    if (report.stopped[0] != 0)
        output.message(
            fmt::format("zabctl: stopped processes that outlived the command: {}; let the command wait for them, or "
                        "raise --kill-after",
                        printable(report.stopped.data())));
    co_return report.lost ? kLockLost : report.exit_code;
}

/// Waits at most for --timeout, and not beyond the end of the session.
asio::awaitable<void> release_in_time(const client::Client& client, Grant& grant, const Context& context) {
    const auto left = std::chrono::ceil<Millis>(client.session_deadline() - std::chrono::steady_clock::now());
    const auto limit = std::clamp(left, Millis(0), context.settings.timeout);
    // A backlogged member would hold the release, and the next holder would wait for the session to expire.
    asio::steady_timer patience(client.get_executor(), limit / 3);
    patience.async_wait([handle = client::Handle(client)](const boost::system::error_code& cancelled) {
        if (!cancelled) handle.drop_connection();
    });
    std::string cause = "no server confirmed the release";
    try {
        const bool released = co_await recipes::within(limit, grant.release());
        if (released) co_return;
    } catch (const boost::system::system_error& error) {
        if (error.code() != client::Errc::kNoAuth) throw;
        cause = "the ACL of the lock does not permit its release";
    }
    context.output.message("zabctl: " + cause + "; the lock ends with the session");
}

template <recipes::Purpose kPurpose>
class RunUnderLock : public Command {
    std::string path_;
    std::string program_;
    std::vector<std::string> arguments_;  // the first one is "--" if it was given
    std::string identifier_;
    std::string layout_ = "both";
    std::optional<std::string> acl_;
    bool container_parents_ = false;
    std::optional<double> wait_seconds_;
    double kill_after_seconds_ = 10;
    std::optional<Grant> grant_;
    std::exception_ptr failure_;  // of the attempt to get grant_

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("command", program_,
                       "Program to run, after --; without it, list the holder and the waiting clients")
            ->type_name("-- PROGRAM ARGUMENTS...")
            ->check(not_empty());
        app.add_option("--id", identifier_, "Name of this client in the list of contenders (default: the host name)")
            ->type_name(kDataType);
        app.add_option("--layout", layout_, "Client libraries that the lock nodes are compatible with (default: both)")
            ->type_name("{both,curator,kazoo}")
            ->check(CLI::IsMember({"both", "curator", "kazoo"}).description(""));
        app.add_option("--acl", acl_, "ACL of the created nodes (default: world:anyone:cdrwa)")->type_name("ACL");
        app.add_flag("--container-parents", container_parents_, "Create missing ancestors as containers");
        app.add_option("--wait", wait_seconds_,
                       "Timeout for acquiring the lock or the leadership: 5m, 1h, or a number of seconds")
            ->transform(time_in_seconds())
            ->type_name(kTimeType);
        app.add_option(
               "--kill-after", kill_after_seconds_,
               "Grace period for processes that outlive the command, and between SIGTERM and SIGKILL (default: 10s)")
            ->transform(time_in_seconds())
            ->type_name(kTimeType);
        // Collect the program's arguments unparsed: a vector option of CLI11 would split an argument like [a,b].
        app.prefix_command()->fallthrough(false)->callback([this, &app] { arguments_ = app.remaining(); });
    }

    /// If the path is missing, the parser takes the program for it, and the program's first argument for the program.
    void check_words(const std::vector<std::string>& words) const override {
        const auto mark = std::ranges::find(words, "--");
        const std::vector<std::string> after(mark == words.end() ? mark : mark + 1, words.end());
        if (command_words() != after)
            throw Failure(kUsage, "expected one path, then --, and then the program; nothing was run");
        if (mark != words.end() && (after.empty() || after.front().empty() || after.front() == "--"))
            throw Failure(kUsage, "the program after -- is missing");
    }

    asio::awaitable<void> run(Context& context) override {
        const recipes::LockOptions of_lock{.identifier = identifier_,
                                           .flavor = flavor(),
                                           .acl = acl_ ? parse_acl(*acl_, context.output) : client::AclList(),
                                           .container_parents = container_parents_};
        const auto words = command_words();
        require_valid_path(path_);
        if (path_ == "/" && !words.empty())  // what is left of /$NAME
            throw Failure(kUsage, "/ is no path for a lock: name a node below it; nothing was run");
        std::optional<JobSignals> signals;
        if (!words.empty()) signals.emplace();
        auto* client = co_await context.client();
        recipes::Lock recipe(*client, path_, of_lock, kPurpose);
        if (words.empty()) {
            co_await list(*client, recipe, context.output);
            co_return;
        }
        using namespace asio::experimental::awaitable_operators;
        const auto first =
            co_await (contend(recipe) || report_holder(recipe, *client, context.output) || end_if_delayed(context));
        if (first.index() != 0)
            throw Failure(kTimeout,
                          fmt::format("{} is not granted yet after a restore or recovery; --wait expired", path_));
        if (failure_) std::rethrow_exception(failure_);
        auto grant = *std::move(grant_);
        const JobOptions options{.words = words,
                                 .lease = lease_of(*client),
                                 .grace = Millis(static_cast<std::int64_t>(kill_after_seconds_ * 1000))};
        context.exit_code = co_await run_under(*client, grant, options, context.output);
        co_await release_in_time(*client, grant, context);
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
    asio::awaitable<void> contend(recipes::Lock& recipe) {
        try {
            grant_.emplace(co_await acquire(recipe));
        } catch (const boost::system::system_error& error) {
            // Only the recipe's text tells which node or step was refused.
            const bool refused = error.code() == client::Errc::kNoAuth || error.code() == client::Errc::kBadArguments;
            const auto failure = failure_of(error.code(), path_);
            failure_ = std::make_exception_ptr(refused ? Failure(failure.code(), printable(error.what())) : failure);
        } catch (...) {
            failure_ = std::current_exception();
        }
    }

    /// Says once who holds the lock, and then waits to be cancelled. Following the holders would make every waiting
    /// client read the whole queue at every release.
    asio::awaitable<void> report_holder(recipes::Lock& recipe, client::Client& client, const Output& output) {
        asio::steady_timer pause(client.get_executor());
        for (client::Millis time(50);; time *= 2) {
            pause.expires_after(time);
            co_await pause.async_wait(asio::use_awaitable);
            const auto queue = co_await recipe.contenders();
            if (queue.empty()) continue;
            const auto node = recipes::child_of(path_, queue.front().name);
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

    /// With --wait 0, a slow server may take all of --timeout, but one that holds locks after a restore need not be
    /// awaited. In all other cases, this waits to be cancelled.
    asio::awaitable<void> end_if_delayed(Context& context) const {
        constexpr client::Millis kUsualReplyMax{500};
        asio::steady_timer pause(context.executor(), kUsualReplyMax);
        co_await pause.async_wait(asio::use_awaitable);
        if (wait_seconds_ && *wait_seconds_ <= 0) {
            const bool delayed = co_await any_named_reports(context, &wire::HealthRecord::locks_delayed);
            if (delayed) co_return;
        }
        pause.expires_at(asio::steady_timer::time_point::max());
        co_await pause.async_wait(asio::use_awaitable);
    }

    asio::awaitable<Grant> acquire(recipes::Lock& recipe) {
        if (!wait_seconds_) co_return co_await recipe.acquire();
        const auto limit = client::Millis(static_cast<std::int64_t>(*wait_seconds_ * 1000));
        auto grant = co_await recipe.acquire_within(limit);
        if (!grant)
            throw Failure(
                kTimeout,
                fmt::format("{} is held by another client, or no server grants it yet; --wait expired", path_));
        co_return *std::move(grant);
    }

    asio::awaitable<void> list(client::Handle client, recipes::Lock& recipe, const Output& output) {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"", "WHO", "NODE"}};
        for (const auto& [name, identifier] : co_await at(path_, recipe.contenders())) {
            const bool holds = values.empty();
            values.push_back({{"id", identifier}, {"node", name}, {"holds", holds}, {"fencing_token", nullptr}});
            if (holds) {
                const auto stat = co_await at(path_, client.exists(recipes::child_of(path_, name)));
                if (stat) values.back()["fencing_token"] = std::to_string(stat->czxid.value);
            }
            rows.push_back({holds ? "holds" : "waits", identifier, name});
        }
        output.show(values, rows.size() == 1 ? "nobody" : table_text(rows));
    }
};

}  // namespace

CommandFamily lock_commands() {
    return {"Coordination",
            {
                entry<RunUnderLock<recipes::Purpose::kLock>>("lock", "Runs a command while holding a lock"),
                entry<RunUnderLock<recipes::Purpose::kLatch>>(
                    "elect", "Joins a leader election, and runs a command while this client is the leader"),
            }};
}

}  // namespace zabd::zabctl
