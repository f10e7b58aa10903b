// The state of a runtime's graceful shutdown, and whether the server reopens afterwards.
//
// Order     The states are running, draining, closing. None is entered twice. A hot restart goes from running to
//           closing at once.
// Rules     While draining, the server reads no more requests, and answers those in flight until a deadline.
//           Only a running server accepts a reopening. A stop that comes later still lets the work be done, so that a
//           restore or a repair is not lost, but the server does not start again.
// Threads   the core thread only.
#pragma once

#include "base/assert.hpp"
#include "server/data/data_access.hpp"

#include <chrono>
#include <utility>

namespace zabd::server {

class Shutdown {
public:
    using Time = std::chrono::steady_clock::time_point;

    /// `work` is for the closed data directory. Afterwards the server shall start again. Call it only while running().
    void plan_reopening(DataAccess::Work work) {
        ZABD_ASSERT(running());
        work_ = std::move(work);
        reopens_ = true;
    }
    void cancel_reopening() { reopens_ = false; }
    /// False: the shutdown has already begun, and nothing changes.
    [[nodiscard]] bool begin_drain(Time deadline) {
        if (!running()) return false;
        drain_begun_ = true;
        deadline_ = deadline;
        return true;
    }
    /// Call it only while draining(). True: the drain is over, and closing has begun.
    [[nodiscard]] bool end_drain(bool requests_in_flight, Time now) {
        ZABD_ASSERT(draining());
        closing_ = !requests_in_flight || now >= deadline_;
        return closing_;
    }
    void close_at_once() { closing_ = true; }
    /// When the data directory is closed.
    void do_work() const {
        if (work_) work_();
    }

    [[nodiscard]] bool running() const { return !drain_begun_ && !closing_; }
    [[nodiscard]] bool draining() const { return drain_begun_ && !closing_; }
    /// Stays true while closing.
    [[nodiscard]] bool drain_begun() const { return drain_begun_; }
    [[nodiscard]] bool reopens() const { return reopens_; }
    [[nodiscard]] bool has_work() const { return static_cast<bool>(work_); }

private:
    DataAccess::Work work_;
    Time deadline_;
    bool drain_begun_ = false;
    bool closing_ = false;
    bool reopens_ = false;
};

}  // namespace zabd::server
