// A dns::Lookup on an event loop. Destroying the object, or stop(), cancels it.
#pragma once

#include "net/dns/lookup.hpp"
#include "net/timer.hpp"

#include <chrono>
#include <functional>

namespace zabd::net {

class AsyncLookup {
public:
    using OnAnswer = std::function<void(const dns::Answer& answer)>;

    explicit AsyncLookup(boost::asio::io_context& io) : timer_(io) {}

    /// `done` is never called from within this call. It may destroy the object.
    void start(const dns::Lookup& lookup, const OnAnswer& done, std::chrono::nanoseconds delay = {}) {
        timer_.start(delay, [this, polled = lookup, done]() mutable {
            const auto answer = polled.poll();
            answer ? done(*answer) : start(polled, done, polled.pause());
        });
    }
    void stop() { timer_.stop(); }

private:
    Timer timer_;
};

}  // namespace zabd::net
