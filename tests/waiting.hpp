// Waiting for sockets, timers and threads, in ways that hold on a slow or stalling machine.
#pragma once

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <functional>

namespace zabd::waiting {

/// The deadline of every wait. It only turns a hang into a failure.
inline constexpr std::chrono::milliseconds kTimeMax = std::chrono::seconds(60);
/// For a timeout of the product that must not expire during a test.
inline constexpr std::chrono::milliseconds kOutOfReach = std::chrono::hours(1);

/// Runs one handler at a time until `holds`. False: the deadline has passed.
[[nodiscard]] inline bool run_until(boost::asio::io_context& io, const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + kTimeMax;
    while (!holds()) {
        if (std::chrono::steady_clock::now() > deadline) return false;
        io.restart();
        io.run_one_for(std::chrono::milliseconds(20));
    }
    return true;
}

/// Puts these timeouts out of reach, unless the test has set them. So a stall closes no connection, and a test that
/// waits for a close cannot pass by a timeout.
template <class Options, class... Time>
Options without_default(Options options, Time Options::*... timeouts) {
    const Options defaults{};
    for (const auto timeout : {timeouts...})
        if (options.*timeout == defaults.*timeout) options.*timeout = kOutOfReach;
    return options;
}

}  // namespace zabd::waiting
