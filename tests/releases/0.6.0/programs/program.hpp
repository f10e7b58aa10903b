// What the programs of this folder share: checks that are printed, and a coroutine with a client of its own.
#pragma once

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/system_error.hpp>
#include <zabd/client/client.hpp>

#include <chrono>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>

namespace asio = boost::asio;
using namespace std::chrono_literals;
using zabd::client::Client;

inline void check(bool holds, const std::string& what) {
    std::cout << what << (holds ? "" : ": WRONG") << std::endl;
    if (!holds) throw std::runtime_error("wrong: " + what);
}

/// The error that awaiting `work` ends with.
template <class Result>
asio::awaitable<std::error_code> error_of(asio::awaitable<Result> work) {
    try {
        co_await std::move(work);
    } catch (const boost::system::system_error& error) {
        co_return error.code();
    }
    co_return std::error_code();
}

inline asio::awaitable<void> sleep_for(std::chrono::milliseconds time) {
    asio::steady_timer timer(co_await asio::this_coro::executor, time);
    co_await timer.async_wait(asio::use_awaitable);
}

/// "servers/program-0000000007": a root of the program's own, so that it may run again.
inline asio::awaitable<std::string> new_root(std::string servers) {
    auto client = co_await Client::connect(servers);
    const auto made =
        co_await client.create("/program-", "", {.mode = zabd::client::CreateMode::kPersistentSequential});
    co_await client.close();
    co_return servers + made.path;
}

/// `body` is a coroutine that takes a connection string.
template <class Body>
int run_program(int argc, char** argv, Body body) {
    const std::string servers = argc > 1 ? argv[1] : "127.0.0.1:2181";
    int status = 0;
    const auto program = [&]() -> asio::awaitable<void> { co_await body(co_await new_root(servers)); };
    asio::io_context io;
    asio::co_spawn(io, program, [&](std::exception_ptr failed) {
        if (!failed) return;
        try {
            std::rethrow_exception(failed);
        } catch (const std::exception& error) {
            std::cerr << error.what() << '\n';
            status = 1;
        }
        io.stop();
    });
    io.run();
    return status;
}
