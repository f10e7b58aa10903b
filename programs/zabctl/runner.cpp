#include "programs/zabctl/runner.hpp"

#include "client/completion.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/system/system_error.hpp>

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
    throw Failure(kCannotConnect, "the session was lost before the watch triggered");
}

asio::awaitable<void> run(Context& context, Command& command) {
    co_await command.run(context);
    if (!context.shell && !context.output.zkcli() && !context.watches.armed().empty())
        co_await print_first_event(context);
}

}  // namespace

int run_invocation(EventLoop& loop, Context& context, const Invocation& invocation) {
    context.exit_code = kOk;
    if (!invocation.answer.empty()) context.output.raw(invocation.answer);
    if (!invocation.command) return kOk;
    try {
        loop.complete(run(context, *invocation.command));
    } catch (...) {
        context.exit_code = context.output.failure(failure_of(std::current_exception()));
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
