// The queue that carries calls from any thread to the client's strand.
//
// Order     Tasks are taken in the order in which they were added.
// Threads   Thread-safe.
//
// Of all tasks between two calls of take(), only the first asks for a wake-up. So a burst of calls costs one post to
// the executor, and its requests leave in one write.
#pragma once

#include <functional>
#include <mutex>
#include <utility>
#include <vector>

namespace zabd::client {

class Inbox {
public:
    using Task = std::move_only_function<void()>;

    /// True: the caller must schedule a call of take().
    [[nodiscard]] bool add(Task task) {
        const std::scoped_lock lock(mutex_);
        tasks_.push_back(std::move(task));
        return tasks_.size() == 1;
    }
    /// The tasks may be run or destroyed. Both may add further tasks.
    [[nodiscard]] std::vector<Task> take() {
        const std::scoped_lock lock(mutex_);
        return std::exchange(tasks_, {});
    }

private:
    std::mutex mutex_;
    std::vector<Task> tasks_;
};

}  // namespace zabd::client
