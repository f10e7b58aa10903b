// The thread that reads the log for learners that lag: one read after another, while the writer goes on.
//
// Order     A read waits until all truncations that were requested before it are done.
// Threads   submit() and stop() from one thread; on_truncated() and failures() from any. The first read starts the
//           reading thread, which calls the callbacks.
// Errors    A failed read is answered with no records, and counted.
#pragma once

#include "base/ids.hpp"
#include "storage/log/log.hpp"

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace zabd::storage {

class LogSegments;

class LogReadThread {
public:
    /// `segments` must live until stop() has returned.
    explicit LogReadThread(const LogSegments& segments) : segments_(segments) {}
    ~LogReadThread() { stop(); }
    LogReadThread(const LogReadThread&) = delete;
    LogReadThread& operator=(const LogReadThread&) = delete;

    struct Read {
        Zxid after;
        std::size_t bytes_max = 0;
        std::uint64_t truncations_before = 0;
        std::function<void(Log::Records)> done;
    };
    void submit(Read read);
    /// `truncations` is how many have been carried out since the start.
    void on_truncated(std::uint64_t truncations);
    /// Ends the thread. Reads that have not begun are not answered.
    void stop();

    struct Failures {
        std::uint64_t count = 0;
        std::uint64_t corrupt = 0;
        std::string last;
    };
    [[nodiscard]] Failures failures() const;

private:
    void run();
    [[nodiscard]] bool due() const { return !queue_.empty() && queue_.front().truncations_before <= truncations_; }

    const LogSegments& segments_;

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::deque<Read> queue_;
    std::uint64_t truncations_ = 0;
    bool stopping_ = false;
    Failures failures_;

    std::thread thread_;
};

}  // namespace zabd::storage
