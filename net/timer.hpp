// A one-shot timer. stop(), or another start(), cancels the action even when the time has passed and the handler is
// already queued, so the action may safely use the timer's owner.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace boost::asio {
class io_context;
}

namespace zabd::net {

class Timer {
public:
    explicit Timer(boost::asio::io_context& io);
    ~Timer();

    void start(std::chrono::nanoseconds wait, std::function<void()> action);
    void stop();
    [[nodiscard]] bool running() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
