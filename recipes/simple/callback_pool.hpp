// The threads that run a client's callbacks. One thread does the work while callbacks are quick. A spare one takes the
// next task if none has begun for 2 ms, and starts a new spare. So a callback that blocks costs a thread, and holds up
// the others only that long. Surplus threads end after a second without work.
//
// Use       A task may destroy the pool.
// Threads   Thread-safe.
#pragma once

#include "client/client_thread.hpp"

#include <cstdint>
#include <functional>
#include <memory>

namespace zabd::simple {

class CallbackPool {
public:
    enum class Priority : std::uint8_t { kNormal, kUrgent };

    /// `client` tells whether the process has forked.
    explicit CallbackPool(std::shared_ptr<client::ClientThread> client);
    CallbackPool(const CallbackPool&) = delete;
    CallbackPool& operator=(const CallbackPool&) = delete;
    ~CallbackPool();

    /// Starts the first thread, unless there is one. Throws std::system_error at the limit of threads.
    void start();
    /// The task must keep the pool alive, and must not throw.
    void submit(std::function<void()> task, Priority priority);

private:
    class Workers;
    std::shared_ptr<Workers> workers_;
};

}  // namespace zabd::simple
