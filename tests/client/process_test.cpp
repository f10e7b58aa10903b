// Signals, fork() and exceptions with the Asio interface. tests/programs/simple/guest.cpp has those of <zabd/zabd.hpp>.
#include "client/background.hpp"
#include "client/blocking.hpp"
#include "client/security.hpp"
#include "client/testing/server.hpp"
#include "tests/client/support.hpp"

#include <boost/asio/post.hpp>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <future>
#include <optional>
#include <set>

using namespace zabd::client;
using namespace zabd::client::tests;

namespace {

pid_t fork_to(const std::function<bool()>& work) {
    const pid_t child = ::fork();
    REQUIRE(child >= 0);
    if (child != 0) return child;
    ::alarm(static_cast<unsigned>(kTimeMax / 1s));
    ::_exit([&]() noexcept { return work() ? 0 : 1; }());
}

int wait_status(pid_t child) {
    int status = -1;
    ::waitpid(child, &status, 0);
    return status;
}

boost::system::error_code sync_on(asio::io_context& context, const Client& client) {
    std::optional<boost::system::error_code> result;
    client.sync("/", [&](const boost::system::error_code& error) { result = error; });
    while (!result) context.run_one();
    return *result;
}

bool blocks_signal(int number) {
    sigset_t blocked;
    ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return ::sigismember(&blocked, number) == 1;
}

}  // namespace

TEST_CASE("a forked child cannot use, take or end its parent's session", "[process]") {
    const auto address = server_address();
    std::optional<asio::io_context> context(std::in_place);
    const Options options{.session_timeout = kOutOfReach, .connect_timeout = kOutOfReach};
    std::optional<Client> client(std::in_place, *context, "localhost" + address.substr(address.rfind(':')), options);
    REQUIRE(!sync_on(*context, *client));
    const auto calls = [&] {
        context->notify_fork(asio::io_context::fork_child);
        return client->state() == State::kClosed && sync_on(*context, *client) == Errc::kClosed;
    };
    const auto only_runs = [&] {
        context->notify_fork(asio::io_context::fork_child);
        return context->run() != 0;
    };
    const auto only_destroys = [&] {
        client.reset();
        context.reset();
        return true;
    };
    CHECK(wait_status(fork_to(calls)) == 0);
    CHECK(wait_status(fork_to(only_runs)) == 0);
    CHECK(wait_status(fork_to(only_destroys)) == 0);
    CHECK(!sync_on(*context, *client));
    CHECK(client->counters().connections == 1);
}

TEST_CASE("one daemon continues the session of its parent, which has exited", "[process]") {
    const bool notifies = GENERATE(true, false);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const auto parent = fork_to([&] {
        asio::io_context context;
        const Client client(context, server_address(), {.session_timeout = kOutOfReach});
        if (sync_on(context, client)) return false;
        const auto session = client.session_id();
        std::array<int, 2> both_asked{};  // one that ended early could be succeeded in turn
        if (::pipe(both_asked.data()) != 0) return false;
        const auto daemon = [&, launcher = ::getpid()] {
            while (::getppid() == launcher) ::sched_yield();
            if (notifies) context.notify_fork(asio::io_context::fork_child);
            // Otherwise both share one epoll instance, and by running it the loser would take the winner's events.
            const bool runs = notifies || client.state() != State::kClosed;
            const bool continues = runs && !sync_on(context, client) && client.session_id() == session;
            ::close(both_asked[1]);
            char none = 0;
            return ::read(both_asked[0], &none, 1) == 0 && continues;
        };
        fork_to(daemon);
        fork_to(daemon);
        ::_exit(0);
    });
    CHECK(wait_status(parent) == 0);
    CHECK(std::set{wait_status(-1), wait_status(-1)} == std::set{W_EXITCODE(0, 0), W_EXITCODE(1, 0)});
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
}

TEST_CASE("a client that has not run yet works in a forked child", "[process]") {
    asio::io_context context;
    const Client client(context, server_address());
    const auto child = fork_to([&] {
        context.notify_fork(asio::io_context::fork_child);
        return !sync_on(context, client);
    });
    CHECK(wait_status(child) == 0);
}

TEST_CASE("a forked child neither ends a server for tests nor keeps it alive", "[process]") {
    std::optional<zabd::testing::Server> server(std::in_place);
    BlockingClient(server->address()).create("/kept");
    const auto destroying = fork_to([&] {
        server.reset();
        return true;
    });
    CHECK(wait_status(destroying) == 0);
    const auto staying = fork_to([] { return ::pause() == 0; });
    server->restart();
    ::kill(staying, SIGKILL);
    CHECK(wait_status(staying) == SIGKILL);
    CHECK(BlockingClient(server->address()).exists("/kept"));
}

TEST_CASE("the threads of lookups, logins and a destroyed client's handlers block signals", "[process]") {
    const auto only_faults = [] { return blocks_signal(SIGTERM) && !blocks_signal(SIGSEGV); };
    bool blocked = false;
    run([&]() -> asio::awaitable<void> {
        auto work = run_in_background([&] { blocked = only_faults(); }, [] { return false; });
        co_await std::move(work);
    });
    CHECK(blocked);

    const Handle orphan = BlockingClient(server_address()).async();
    const auto in_handler = std::make_shared<std::promise<bool>>();
    auto seen = in_handler->get_future();
    orphan.sync("/", [=](const boost::system::error_code&) { in_handler->set_value(only_faults()); });
    CHECK(seen.get());
    CHECK_FALSE(blocks_signal(SIGTERM));
}

TEST_CASE("a write to a broken connection raises no SIGPIPE on the program's thread", "[process]") {
    asio::io_context context;
    Channel channel(context.get_executor());
    channel.socket().open(asio::ip::tcp::v4());
    const auto child = fork_to([&] {
        std::signal(SIGPIPE, SIG_DFL);
        boost::system::error_code error;
        channel.write_some("x", error);
        return error == asio::error::broken_pipe;
    });
    CHECK(wait_status(child) == 0);
}

TEST_CASE("a blocking client goes on after a handler on its thread has thrown", "[process]") {
    std::exception_ptr reported;
    BlockingClient client(server_address(), {.on_callback_error = [&](const auto& error) { reported = error; }});
    asio::post(client.async().get_executor(), [] { throw std::runtime_error("mine"); });
    client.sync("/");
    REQUIRE(reported);
    CHECK_THROWS_WITH(std::rethrow_exception(reported), "mine");
}
