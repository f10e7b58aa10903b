// Runs jobs on a thread of its own, one after another, in the order in which they were posted.
//
// Use       Declare the worker after the members that its jobs use, so that it ends before they do.
// Threads   post() and start() are thread-safe. The first of them starts the thread, which inherits the caller's signal
//           mask and name. The destructor waits for the job that runs, however long that takes.
// Errors    A job must not throw.
// Bounds    The owner must limit how many jobs it posts.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace zabd {

class Worker {
public:
    using Job = std::move_only_function<void()>;
    /// What the destructor does with the jobs that have not begun.
    enum class AtEnd { kDrain, kDrop };

    explicit Worker(AtEnd at_end) : at_end_(at_end) {}
    ~Worker();
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    /// Starts the thread before there is a job.
    void start();
    /// Must not be called once the destructor has begun.
    void post(Job job);

    /// For jobs: the destructor has begun.
    [[nodiscard]] bool stopping() const;
    /// For jobs: waits for `duration`. Returns false as soon as stopping() or `cancelled` is true. `cancelled` is
    /// checked at the start and after each post(), and must not call the worker.
    [[nodiscard]] bool sleep(std::chrono::milliseconds duration, const std::function<bool()>& cancelled = {});

private:
    /// Empty: the thread must end.
    Job wait_for_job();

    const AtEnd at_end_;
    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::deque<Job> jobs_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace zabd
