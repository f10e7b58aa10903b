// Several of these stand by, and one at a time runs a job every 20 ms.
//
//     scheduler SERVERS LOG        each run appends its time and the token of its leadership to the log
//
// It runs until it is killed.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <zabd/recipes/leader_selector.hpp>

#include <chrono>
#include <exception>
#include <fstream>
#include <string>

namespace asio = boost::asio;
using namespace std::chrono_literals;
using namespace zabd::recipes;
using zabd::client::Client;

namespace {

asio::awaitable<void> lead(std::string log, const Grant& leadership) {
    asio::steady_timer pause(co_await asio::this_coro::executor);
    for (;;) {
        // Read before the check, because the process may be stopped between the check and the write.
        const auto time = std::chrono::steady_clock::now().time_since_epoch().count();
        if (!leadership.held()) co_return;
        std::ofstream(log, std::ios::app) << time << ' ' << leadership.token().value << '\n';
        pause.expires_after(20ms);
        co_await pause.async_wait(asio::use_awaitable);
    }
}

asio::awaitable<void> schedule(std::string servers, std::string log) {
    const zabd::client::Options options{.session_timeout = 2s};
    auto client = co_await Client::connect(servers, options);
    LeaderCallbacks callbacks;
    callbacks.on_started = [log](const Grant& leadership) { return lead(log, leadership); };
    LeaderSelector selector(client, "/scheduler", callbacks);
    co_await selector.run();
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) return 2;
    asio::io_context io;
    asio::co_spawn(io, schedule(argv[1], argv[2]), [](std::exception_ptr failure) {
        if (failure) std::rethrow_exception(failure);
    });
    io.run();
}
