#include "client/background.hpp"

#include "client/as_value.hpp"
#include "client/process.hpp"
#include "net/dns/lookup.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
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

Resolved resolved_from(const dns::Answer& answer, std::uint16_t port) {
    std::vector<asio::ip::tcp::endpoint> endpoints;
    endpoints.reserve(answer.addresses.size());
    for (const auto& address : answer.addresses) endpoints.emplace_back(address, port);
    if (!endpoints.empty() && !answer.withdrawn) return {.endpoints = std::move(endpoints)};
    return {.error = answer.error, .cause = answer.message(), .withdrawn = std::move(endpoints)};
}

}  // namespace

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

asio::awaitable<Resolved> resolve(Host host, std::function<bool()> abandoned, std::chrono::milliseconds timeout) {
    auto lookup = resolve_all({std::move(host)}, std::move(abandoned), timeout, timeout);
    auto answers = co_await std::move(lookup);
    if (answers.empty()) co_return Resolved{.error = asio::error::operation_aborted};
    co_return std::move(answers.front().found);
}

asio::awaitable<std::vector<ResolvedHost>> resolve_all(std::vector<Host> hosts, std::function<bool()> abandoned,
                                                       std::chrono::milliseconds timeout,
                                                       std::chrono::milliseconds patience) {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    ProcessOwner owner;
    owner.claim();
    std::vector<dns::Lookup> lookups;
    lookups.reserve(hosts.size());
    for (const auto& host : hosts) lookups.emplace_back(host.address.empty() ? host.name : host.address, timeout);
    const auto began = std::chrono::steady_clock::now();
    std::vector<std::optional<Resolved>> answers(hosts.size());
    const auto is_running = [](const std::optional<Resolved>& answer) { return !answer; };
    const auto is_usable = [](const std::optional<Resolved>& answer) { return answer && !answer->error; };
    std::vector<ResolvedHost> resolved;
    for (;;) {
        const bool late = patience < timeout && std::chrono::steady_clock::now() - began >= patience;
        for (std::size_t i = 0; i < hosts.size(); ++i) {
            if (answers[i]) continue;
            if (const auto answer = lookups[i].poll()) answers[i] = resolved_from(*answer, hosts[i].port);
        }
        if (std::ranges::none_of(answers, is_running) || (late && std::ranges::any_of(answers, is_usable))) break;
        timer.expires_after(lookups.front().pause());
        co_await timer.async_wait(kAsValue);
        if (abandoned() || owner.inherited()) co_return resolved;
    }
    for (std::size_t i = 0; i < hosts.size(); ++i)
        if (auto& answer = answers[i]) resolved.push_back({std::move(hosts[i]), std::move(*answer)});
    co_return resolved;
}

std::vector<ResolvedHost> servers_of(const std::vector<ResolvedHost>& hosts) {
    std::vector<ResolvedHost> servers;
    for (const auto& [host, found] : hosts) {
        const auto v4 = std::ranges::count_if(found.endpoints, [](const auto& one) { return one.address().is_v4(); });
        if (v4 <= 1 && std::ssize(found.endpoints) - v4 <= 1) {
            servers.push_back({host, found});
            continue;
        }
        for (const auto& endpoint : found.endpoints)
            servers.push_back({{host.name, host.port, endpoint.address().to_string()}, {.endpoints = {endpoint}}});
    }
    return servers;
}

std::vector<Host> hosts_of(const std::vector<ResolvedHost>& hosts) {
    std::vector<Host> plain(hosts.size());
    std::ranges::transform(hosts, plain.begin(), &ResolvedHost::host);
    return plain;
}

}  // namespace zabd::client
