// Passes progress reports of another thread to the core thread. Reports are coalesced: only the latest is delivered.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <functional>
#include <mutex>
#include <utility>

namespace zabd::server {

template <class Progress>
class ProgressSignal {
public:
    ProgressSignal(boost::asio::io_context& io, std::function<void(const Progress&)> on_progress)
        : io_(io), on_progress_(std::move(on_progress)) {}

    /// Accepts reports from a new source, and ignores those of the earlier source from now on. The new source reports
    /// by calling the returned function, on its own thread.
    std::function<void(const Progress&)> begin_source() {
        const std::lock_guard lock(mutex_);
        ++source_;
        waiting_ = false;
        return [this, source = source_](const Progress& progress) { report(source, progress); };
    }
    /// Delivers a waiting report now. Call it on the core thread.
    void deliver() {
        std::unique_lock lock(mutex_);
        posted_ = false;
        if (!std::exchange(waiting_, false)) return;
        const auto progress = latest_;
        lock.unlock();
        on_progress_(progress);
    }

private:
    void report(int source, const Progress& progress) {
        std::unique_lock lock(mutex_);
        if (source != source_) return;
        latest_ = progress;
        waiting_ = true;
        if (std::exchange(posted_, true)) return;
        lock.unlock();  // else the core thread would wake only to wait for it
        boost::asio::post(io_, [this] { deliver(); });
    }

    boost::asio::io_context& io_;
    std::function<void(const Progress&)> on_progress_;
    std::mutex mutex_;
    Progress latest_;
    int source_ = 0;        // number of the current source
    bool waiting_ = false;  // latest_ is not delivered yet
    bool posted_ = false;   // a call of deliver() is on its way
};

}  // namespace zabd::server
