#include "programs/zabctl/runner.hpp"

#include "client/completion.hpp"
#include "ops/tenants/questions.hpp"
#include "recipes/subtree/failure.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <string>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// Outside the shell, a command with -w waits for the watch's event. That of zkCli.sh does not.
asio::awaitable<void> print_first_event(Context& context) {
    while (const auto event = co_await context.watches.next()) {
        if (event->type == client::EventType::kState) {
            if (event->state == client::State::kLost) break;
            continue;
        }
        context.output.show(json_of(*event), text_of(*event));
        co_return;
    }
    if (context.state() == client::State::kAuthFailed) co_await context.client();  // throws the reason
    throw Failure(kCannotConnect, "the session was lost before the watch triggered");
}

asio::awaitable<void> run(Context& context, Command& command) {
    co_await command.run(context);
    if (!context.shell && !context.output.zkcli() && !context.watches.armed().empty())
        co_await print_first_event(context);
}

/// Otherwise `get PATH >FILE` would succeed on a full disk. In the shell, all later commands fail too.
void require_printed() {
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
        throw Failure(kFailed, "the command has run, but standard output could not be written");
}

/// Asks as `can` does. A tenant's levels include each other, so the lowest one that is refused explains the failure.
asio::awaitable<void> name_tenants_rule(Context& context, Failure& failure, bool sets_acls) {
    const auto refused = *failure.refused();
    const bool is_own = znode::is_at_or_below(refused.path, znode::kSystemPath);
    ops::tenants::AccessQuestion question;
    question.path = is_own ? refused.path : with_chroot(context, refused.path);
    auto* client = co_await context.root_client();
    const auto ask = ops::tenants::asking(*client);
    std::vector<std::string> operations(1, "read");
    operations.emplace_back(sets_acls ? "admin" : "write");
    for (const auto& operation : operations) {
        question.operation = operation;
        const auto answer = co_await ops::tenants::can(ask, question);
        if (answer.at("allowed") == true) continue;
        const auto rule = answer.at("rule").get<std::string>();
        if (rule.starts_with("the ACL")) co_return;
        std::string message = failure.what();
        const auto named =
            fmt::format("no access to {} for this client: {}; `whoami` shows its identities", refused.path, rule);
        const auto blame = message.find(refused.blame);
        failure = failure.reworded(blame == std::string::npos ? message.append("; ").append(named)
                                                              : message.replace(blame, refused.blame.size(), named));
        co_return;
    }
}

/// It stays as it is if the server cannot tell, as ZooKeeper cannot.
Failure explained(EventLoop& loop, Context& context, const Command& command, Failure failure) {
    constexpr std::chrono::seconds kPatience{3};
    if (!failure.refused() || !znode::valid_path(failure.refused()->path) || context.output.zkcli()) return failure;
    try {
        loop.complete_within(kPatience, name_tenants_rule(context, failure, command.sets_acls()));
    } catch (...) {
        return failure;
    }
    return failure;
}

}  // namespace

int run_invocation(EventLoop& loop, Context& context, const Invocation& invocation) {
    context.exit_code = kOk;
    if (!invocation.answer.empty()) context.output.raw(invocation.answer);
    try {
        if (invocation.command) loop.complete(run(context, *invocation.command));
        require_printed();
    } catch (...) {
        auto failure = failure_of(std::current_exception());
        if (invocation.command) failure = explained(loop, context, *invocation.command, std::move(failure));
        context.exit_code = context.output.failure(failure);
    }
    return context.exit_code;
}

Failure failure_of(const std::exception_ptr& exception) {
    try {
        std::rethrow_exception(exception);
    } catch (const Failure& failure) {
        return failure;
    } catch (const boost::system::system_error& error) {
        return failure_of(error.code(), "");
    } catch (const recipes::subtree::Failure& unread) {
        const auto usual = failure_of(client::for_handler(unread.error), unread.path);
        return unread.why.empty() ? usual : usual.reworded(unread.why);
    } catch (const std::exception& error) {
        return {kFailed, error.what()};
    }
}

}  // namespace zabd::zabctl
