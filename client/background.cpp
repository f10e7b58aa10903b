#include "client/background.hpp"

#include "client/as_value.hpp"
#include "client/process.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::microseconds kBackgroundPollMin{250};
constexpr std::chrono::microseconds kBackgroundPollMax{16'000};

std::future<void> start_detached(std::function<void()> work) {
    const auto task = std::make_shared<std::packaged_task<void()>>(std::move(work));
    auto done = task->get_future();
    try {
        start_thread([task] { (*task)(); }).detach();
    } catch (const std::system_error&) {
        (*task)();  // at the limit of threads, blocking the executor is better than losing the session
    }
    return done;
}

}  // namespace

/// Polls, because the thread may outlive the executor and so cannot post to it.
asio::awaitable<bool> run_in_background(std::function<void()> work, std::function<bool()> abandoned) {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    ProcessOwner owner;
    owner.claim();
    auto done = start_detached(std::move(work));
    for (auto pause = kBackgroundPollMin;; pause = std::min(pause * 2, kBackgroundPollMax)) {
        timer.expires_after(pause);
        co_await timer.async_wait(kAsValue);
        if (abandoned() || owner.inherited()) co_return false;
        if (done.wait_for(std::chrono::seconds(0)) == std::future_status::ready) break;
    }
    done.get();
    co_return true;
}

asio::awaitable<Resolved> resolve(Host host, std::function<bool()> abandoned) {
    const auto found = std::make_shared<Resolved>();
    if (const auto address = asio::ip::make_address(host.name, found->error); !found->error) {
        found->endpoints.emplace_back(address, host.port);
        co_return *found;
    }
    const auto look_up = [found, host] {
        asio::io_context unused;
        const auto entries =
            asio::ip::tcp::resolver(unused).resolve(host.name, std::to_string(host.port), found->error);
        found->endpoints.assign(entries.begin(), entries.end());
    };
    auto lookup = run_in_background(look_up, std::move(abandoned));
    const bool finished = co_await std::move(lookup);
    if (!finished) co_return Resolved{.error = asio::error::operation_aborted};
    co_return *found;
}

}  // namespace zabd::client
