// `lock` and `elect`: run a user's program while a lock, a lease of a semaphore or the leadership is held.
#include "base/text.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/job/job_runner.hpp"
#include "programs/zabctl/job/job_signals.hpp"
#include "recipes/lock.hpp"
#include "recipes/lock_algorithm.hpp"
#include "recipes/paths.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/waiting.hpp"
#include "recipes/within.hpp"
#include "wire/contender_queue.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <optional>
#include <ranges>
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
    // Deadlines count whole milliseconds. If a request of this one was answered already, the ping's reply moves nothing.
    const auto confirmed = [&] {
        const auto deadline = client.session_deadline();
        return deadline != before || deadline - client.session_timeout() >= std::chrono::floor<Millis>(sent);
    };
    client.ping();
    asio::steady_timer pause(client.get_executor());
    for (const auto wait : {client.session_timeout() / 10, client.session_timeout() * 3 / 20}) {
        pause.expires_after(wait);  // not from `sent`: after a stall of this process, the server still gets its time
        co_await pause.async_wait(asio::use_awaitable);
        if (confirmed()) co_return;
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

/// ": the token has been revoked", or the like. Empty unless a server has refused the credentials.
asio::awaitable<std::string> cause_of_loss(const client::Client& client) {
    if (client.state() != client::State::kAuthFailed) co_return "";
    const auto [error] = co_await client.connected({}, recipes::as_value);
    co_return ": " + error.message();
}

/// Runs the job while the grant is held.
asio::awaitable<JobReport> run_under(const client::Client& client, const Grant& grant, const JobRunner& runner,
                                     const Context& context) {
    const auto& output = context.output;
    ::setenv("ZABD_LOCK_TOKEN", std::to_string(grant.token().value).c_str(), 1);
    ::setenv("ZABD_LOCK_PATH", grant.path().c_str(), 1);
    if (client.session_timeout() < JobLease::kSessionTimeoutMin)
        output.message(
            "zabctl: with a session timeout below 4 s, the command may outlive the lock; raise --session-timeout or "
            "the servers' maxSessionTimeout");
    bool revoked = false;
    const JobRunner::Attend attend = [&](Job& job) -> asio::awaitable<void> {
        using namespace asio::experimental::awaitable_operators;
        const auto first = co_await (job.ended() || renew_until_lost(job, client, grant, output));
        revoked = first.index() == 1;
        if (!revoked) co_return;
        job.revoke();
        const auto cause = co_await cause_of_loss(client);
        output.message(fmt::format("zabctl: the lock is lost{}; sending SIGTERM to the command", cause));
    };
    const auto report = co_await runner.run(context, lease_of(client), attend);
    if (report.lost && !revoked)
        output.message(
            "zabctl: the lock is lost: no server confirmed it in time (--session-timeout); stopped the command");
    co_return report;
}

asio::awaitable<void> until_lost(const Grant& grant) {
    for (auto state = grant.state(); state != GrantState::kLost;) state = co_await grant.changed(state);
}

asio::awaitable<void> until_cancelled() {
    asio::steady_timer never(co_await asio::this_coro::executor, asio::steady_timer::time_point::max());
    co_await never.async_wait(asio::use_awaitable);
}

asio::awaitable<std::optional<client::Stat>> stat_if_readable(client::Handle client, std::string path) {
    const auto [error, stat] = co_await client.exists(path, recipes::as_value);
    if (error != client::Errc::kNoAuth) recipes::throw_if(error, path);
    co_return stat;
}

template <recipes::Purpose kPurpose>
class RunUnderLock : public Command {
    JobRunner runner_;
    std::string path_;
    std::string identifier_;
    std::string layout_ = "both";
    std::optional<std::string> acl_;
    bool container_parents_ = false;
    std::optional<double> wait_seconds_;
    std::optional<std::size_t> leases_max_;
    bool shared_ = false;
    std::optional<double> min_hold_seconds_;

    recipes::LockOptions options_;
    std::optional<Grant> grant_;
    std::exception_ptr failure_;  // of the attempt to get grant_

    void declare(CLI::App& app) override {
        runner_.declare(app, path_, "the holders and the waiting clients");
        app.add_option("--id", identifier_, "Name of this client in the list of contenders (default: the host name)")
            ->type_name(kDataType);
        app.add_option("--layout", layout_, "Client libraries that the lock nodes are compatible with (default: both)")
            ->type_name("{both,curator,kazoo}")
            ->check(CLI::IsMember({"both", "curator", "kazoo"}).description(""));
        app.add_option("--acl", acl_, "ACL of the created nodes (default: that of their parent)")->type_name("ACL");
        app.add_flag("--container-parents", container_parents_, "Create missing ancestors as containers");
        app.add_option("--wait", wait_seconds_,
                       "Timeout for acquiring the lock or the leadership: 5m, 1h, or a number of seconds")
            ->transform(time_in_seconds())
            ->type_name(kTimeType);
        if (kPurpose != recipes::Purpose::kLock) return;
        auto* max = app.add_option("--max", leases_max_,
                                   "Let up to N commands run at once (a semaphore); all must give the same N")
                        ->check(from_to(1, 1'000'000))
                        ->type_name("N");
        auto* min_hold =
            app.add_option("--min-hold", min_hold_seconds_,
                           "Keep the lock at least this long, also after the command; --wait is then 0 by default")
                ->transform(time_in_seconds())
                ->check(above_zero())
                ->type_name(kTimeType);
        app.add_flag("--shared", shared_, "Share the lock with other commands that have --shared (a read lock)")
            ->excludes(max)
            ->excludes(min_hold);
    }

    void check_words(const std::vector<std::string>& words) const override { runner_.check_words(words); }

    asio::awaitable<void> run(Context& context) override {
        options_ = {.identifier = identifier_,
                    .flavor = flavor(),
                    .acl = acl_ ? parse_acl(*acl_, context.output) : client::AclList(),
                    .container_parents = container_parents_};
        require_valid_path(path_);
        if (!runner_.has_program()) {
            const client::Handle client = *co_await context.client();
            co_return co_await at(path_, list(client, context.output));
        }
        if (path_ == "/")  // what is left of /$NAME
            throw Failure(kUsage, "/ is no path for a lock: name a node below it; nothing was run");
        // Otherwise every machine would wait for its turn, and run the job again.
        if (min_hold_seconds_ && !wait_seconds_) wait_seconds_ = 0;
        const JobSignals signals;
        auto* client = co_await context.client();
        using namespace asio::experimental::awaitable_operators;
        const auto first =
            co_await (contend(*client) || report_wait(*client, context.output) || end_if_delayed(context));
        if (first.index() != 0)
            throw Failure(kTimeout,
                          fmt::format("{} is not granted yet after a restore or recovery; --wait expired", path_));
        if (failure_) std::rethrow_exception(failure_);
        auto grant = *std::move(grant_);
        const auto hold_until = recipes::deadline_in(millis_of(min_hold_seconds_.value_or(0)));
        co_await at(path_, refuse_other_kind(*client));
        const auto report = co_await run_under(*client, grant, runner_, context);
        context.exit_code = report.lost ? kLockLost : report.exit_code;
        if (!recipes::has_passed(hold_until) && !report.lost && !JobSignals::interrupted()) {
            const bool lost = co_await recipes::within(recipes::time_left(hold_until), until_lost(grant));
            if (lost) context.output.message("zabctl: the lock is lost before --min-hold has passed");
        }
        co_await release_in_time(*client, grant.release(), "lock", context);
    }

    [[nodiscard]] recipes::Flavor flavor() const {
        using enum recipes::Flavor;
        return layout_ == "both" ? kBoth : layout_ == "curator" ? kCurator : kKazoo;
    }

    [[nodiscard]] recipes::Lock lock(const client::Handle& client) const {
        return {client, path_, options_, shared_ ? recipes::Purpose::kRead : kPurpose};
    }
    [[nodiscard]] recipes::Semaphore semaphore(const client::Handle& client) const {
        return {client, path_, leases_max_.value_or(1), options_};
    }
    /// See recipes/semaphore.hpp.
    [[nodiscard]] std::string leases_path() const {
        return flavor() == recipes::Flavor::kKazoo ? path_ : recipes::child_of(path_, "leases");
    }

    /// Does not throw, because || would then wait for the other operation.
    asio::awaitable<void> contend(client::Handle client) {
        try {
            auto acquiring = leases_max_ ? acquire(semaphore(client)) : acquire(lock(client));
            grant_.emplace(co_await std::move(acquiring));
        } catch (const boost::system::system_error& error) {
            failure_ = std::make_exception_ptr(explained(error));
        } catch (...) {
            failure_ = std::current_exception();
        }
    }

    [[nodiscard]] Failure explained(const boost::system::system_error& error) const {
        if (error.code() == recipes::LockErrc::kLimitDiffers)
            return {kUsage, fmt::format("other clients use {} with another --max; give all the same N; nothing was run",
                                        path_)};
        // Only the recipe's text tells which node or step was refused.
        const bool refused = error.code() == client::Errc::kNoAuth || error.code() == client::Errc::kBadArguments;
        auto failure = failure_of(error.code(), path_);
        if (!refused) return failure;
        const Failure told(failure.code(), printable(error.what()));
        return failure.refused() ? told.refused_at(path_, failure.what()) : told;
    }

    template <class Recipe>
    asio::awaitable<Grant> acquire(Recipe recipe) const {
        if (!wait_seconds_) co_return co_await recipe.acquire();
        auto grant = co_await recipe.acquire_within(millis_of(*wait_seconds_));
        if (!grant)
            throw Failure(kTimeout,
                          fmt::format("{} is held by another client, or no server grants it yet; {}", path_,
                                      min_hold_seconds_ ? "the command is skipped (--min-hold)" : "--wait expired"));
        co_return *std::move(grant);
    }

    /// A lock and a semaphore on one path do not exclude each other. Each looks for the other while it holds its own
    /// node, so that two cannot both miss it.
    asio::awaitable<void> refuse_other_kind(client::Handle client) const {
        bool mixed = false;
        if (leases_max_) {
            const auto place = co_await recipes::read_place(client, path_, "");
            mixed = !place.holder.empty();
        } else {
            mixed = co_await has_leases(client);
        }
        if (mixed)
            throw Failure(kUsage, fmt::format("other clients use {} {} --max, and would not exclude this one; give all "
                                              "the same options, or use another path; nothing was run",
                                              path_, leases_max_ ? "without" : "with"));
    }

    /// On the path of a lock, this costs one small read. kazoo's semaphore keeps its limit in the path's data.
    asio::awaitable<bool> has_leases(client::Handle client) const {
        const auto stat = co_await stat_if_readable(client, leases_path());
        if (!stat || stat->num_children == 0 || (leases_path() == path_ && stat->data_length == 0)) co_return false;
        auto recipe = semaphore(client);
        const auto leases = co_await recipe.holders();
        co_return std::ranges::any_of(leases, [](const recipes::Participant& lease) {
            return !wire::parse_contender(lease.name) && !wire::is_twin(lease.name);
        });
    }

    /// Says once why the command does not start, and then waits to be cancelled. Following the holders would make every
    /// waiting client read the queue at every release.
    asio::awaitable<void> report_wait(client::Handle client, const Output& output) const {
        asio::steady_timer pause(client.get_executor());
        std::string cause;
        for (client::Millis time(50); cause.empty(); time *= 2) {
            pause.expires_after(time);
            co_await pause.async_wait(asio::use_awaitable);
            cause = co_await cause_of_wait(client, time);
        }
        output.message(fmt::format("zabctl: waiting for {}, {}", path_, cause));
        co_await until_cancelled();
    }

    /// Empty: perhaps only the server is slow.
    asio::awaitable<std::string> cause_of_wait(client::Handle client, client::Millis waited) const {
        constexpr client::Millis kSlowReplyMax{1'000};
        if (leases_max_) {
            const auto leases = co_await stat_if_readable(client, leases_path());
            const bool full = leases && std::cmp_greater(leases->num_children, *leases_max_);
            co_return full ? fmt::format("all {} of its leases are held", *leases_max_) : "";
        }
        const auto place = co_await recipes::read_place(client, path_, "");
        const auto first = wire::parse_contender(place.holder);
        // A reader waits for another only if a writer is between them.
        if (!first || (shared_ && first->share == wire::Share::kShared && waited < kSlowReplyMax)) co_return "";
        const auto [error, holder] = co_await client.get(recipes::child_of(path_, place.holder), recipes::as_value);
        const SessionId session{holder.stat.ephemeral_owner};
        if (error || session == client.session_id()) co_return "";
        co_return fmt::format("held by '{}' (session {}) since {}", printable(holder.data), hex(session),
                              clock_text(holder.stat.ctime));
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
        co_await until_cancelled();
    }

    struct Listed {
        recipes::Participant who;
        std::optional<Zxid> token{};  // of a holder
        bool holds = false;
    };

    asio::awaitable<std::vector<Listed>> list_lock(client::Handle client) const {
        auto recipe = lock(client);
        std::vector<Listed> listed;
        wire::ContenderQueue queue;
        for (auto& who : co_await recipe.contenders()) {
            queue.add(who.name);
            const bool holds = listed.empty() || (queue.numbers_tell_order() &&
                                                  queue.place_of(who.name).state == wire::Place::State::kGranted);
            listed.push_back({.who = std::move(who), .holds = holds});
        }
        co_await add_tokens(client, path_, listed);
        co_return listed;
    }

    /// The oldest leases hold. The first client of the semaphore's lock has a lease already, with which it waits.
    asio::awaitable<std::vector<Listed>> list_semaphore(client::Handle client) const {
        auto recipe = semaphore(client);
        std::vector<Listed> listed;
        for (auto& who : co_await recipe.holders()) listed.push_back({.who = std::move(who), .holds = true});
        co_await add_tokens(client, leases_path(), listed);
        std::erase_if(listed, [](const Listed& lease) { return !lease.token; });
        std::ranges::sort(listed, {}, &Listed::token);
        const auto oldest = listed.empty() ? std::nullopt : wire::parse_lease(listed.front().who.name);
        const auto limit = oldest && oldest->limit ? *oldest->limit : leases_max_.value_or(0);
        for (auto i = limit; i < listed.size(); ++i) listed[i] = {.who = listed[i].who};
        recipes::Lock line(client, path_ + (flavor() == recipes::Flavor::kKazoo ? "-__lock__" : "/locks"));
        auto waiting = co_await line.contenders();
        for (auto& who : waiting | std::views::drop(listed.size() > limit ? 1 : 0))
            listed.push_back({.who = std::move(who)});
        co_return listed;
    }

    static asio::awaitable<void> add_tokens(client::Handle client, std::string parent, std::vector<Listed>& listed) {
        std::vector<asio::awaitable<std::optional<client::Stat>>> reads;
        for (const auto& each : listed | std::views::take_while(&Listed::holds))
            reads.push_back(stat_if_readable(client, recipes::child_of(parent, each.who.name)));
        const auto stats = co_await all(std::move(reads));
        for (std::size_t i = 0; i < stats.size(); ++i)
            if (const auto& stat = stats[i]) listed[i].token = stat->czxid;
    }

    asio::awaitable<void> list(client::Handle client, const Output& output) const {
        auto listing = leases_max_ ? list_semaphore(client) : list_lock(client);
        const auto listed = co_await std::move(listing);
        if (listed.empty() && !leases_max_) {
            const bool is_semaphore = co_await has_leases(client);
            if (is_semaphore) throw Failure(kUsage, path_ + " is a semaphore; `lock --max N` lists its holders");
        }
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"", "WHO", "NODE"}};
        for (const auto& [who, token, holds] : listed) {
            values.push_back(
                {{"id", who.identifier}, {"node", who.name}, {"holds", holds}, {"fencing_token", nullptr}});
            if (token) values.back()["fencing_token"] = std::to_string(token->value);
            rows.push_back({holds ? "holds" : "waits", who.identifier, who.name});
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
                register_command(),
            }};
}

}  // namespace zabd::zabctl
