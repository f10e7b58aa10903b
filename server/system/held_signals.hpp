// Catches the server's signals while no runtime waits for them: when it has closed its data to replace them or to hand
// over, or waits for disk space to open them.
//
// A request to stop would otherwise be lost, and SIGHUP would end the process.
//
// Threads   any.
#pragma once

#include <chrono>
#include <memory>

namespace zabd::server {

class HeldSignals {
public:
    HeldSignals();
    ~HeldSignals();

    /// Whether SIGTERM or SIGINT has come since the construction. One that comes later reaches the next runtime.
    [[nodiscard]] bool stop_requested();
    /// The same, but waits up to `max` for one.
    [[nodiscard]] bool await_stop(std::chrono::milliseconds max);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::server
