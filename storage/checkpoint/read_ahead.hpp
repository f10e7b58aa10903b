// Reads the next part of something on a thread of its own, while the caller works on the last one.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::storage {

template <class Part>
class ReadAhead {
public:
    /// `read` returns nullopt at the end. What it uses belongs to the other thread until this object is destroyed.
    explicit ReadAhead(std::function<std::optional<Part>()> read)
        : thread_([this, read = std::move(read)](const std::stop_token& stop) {
              while (publish(read(), stop)) {
              }
          }) {}

    /// nullopt at the end.
    [[nodiscard]] std::optional<Part> next() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return ready_ || ended_; });
        changed_.notify_all();
        return std::exchange(ready_, std::nullopt);
    }

private:
    /// False: nothing more is to be read.
    bool publish(std::optional<Part> part, const std::stop_token& stop) {
        std::unique_lock lock(mutex_);
        if (!changed_.wait(lock, stop, [this] { return !ready_; })) return false;
        ended_ = !part;
        ready_ = std::move(part);
        changed_.notify_all();
        return !ended_;
    }

    std::mutex mutex_;
    std::condition_variable_any changed_;
    std::optional<Part> ready_;
    bool ended_ = false;
    std::jthread thread_;  // last: it ends before the other members do
};

}  // namespace zabd::storage
