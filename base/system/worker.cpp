#include "base/system/worker.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd {

Worker::~Worker() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void Worker::start() {
    const std::lock_guard lock(mutex_);
    ZABD_ASSERT(!stopping_);
    if (thread_.joinable()) return;
    thread_ = std::thread([this] {
        while (auto job = wait_for_job()) job();
    });
}

void Worker::post(Job job) {
    ZABD_ASSERT(job != nullptr);
    start();
    {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
    }
    wake_.notify_one();
}

bool Worker::stopping() const {
    const std::lock_guard lock(mutex_);
    return stopping_;
}

bool Worker::sleep(std::chrono::milliseconds duration, const std::function<bool()>& cancelled) {
    std::unique_lock lock(mutex_);
    return !wake_.wait_for(lock, duration, [&] { return stopping_ || (cancelled && cancelled()); });
}

Worker::Job Worker::wait_for_job() {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
    if (jobs_.empty() || (stopping_ && at_end_ == AtEnd::kDrop)) return {};
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    return job;
}

}  // namespace zabd
