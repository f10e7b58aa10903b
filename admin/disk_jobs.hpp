// Runs short jobs that write files, in order and on a thread of their own, so that nobody waits for the disk.
//
// Threads   post() may be called from any thread.
// Bounds    At most kWaitingMax jobs are queued. Further jobs are dropped, because the disk is then stalled.
// Use       The destructor runs all queued jobs. Whatever they use must outlive this object.
#pragma once

#include "base/system/worker.hpp"

#include <atomic>
#include <cstddef>
#include <utility>

namespace zabd::admin {

class DiskJobs {
public:
    static constexpr std::size_t kWaitingMax = 1000;

    DiskJobs() { worker_.start(); }

    /// `job` must not throw.
    void post(auto job) {
        if (waiting_ >= kWaitingMax) return;
        ++waiting_;
        worker_.post([this, job = std::move(job)]() mutable {
            job();
            --waiting_;
        });
    }

private:
    std::atomic<std::size_t> waiting_ = 0;
    Worker worker_{Worker::AtEnd::kDrain};
};

}  // namespace zabd::admin
