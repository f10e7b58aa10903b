#include "server/system/held_signals.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <csignal>
#include <mutex>

namespace zabd::server {

/// Asio passes each signal to all sets that have it, whichever event loop runs first.
struct HeldSignals::Impl {
    boost::asio::io_context io{1};
    boost::asio::signal_set stops{io, SIGINT, SIGTERM};
    boost::asio::signal_set ignored{io, SIGHUP, SIGUSR2};
    std::mutex mutex;  // for the event loop and the next member
    bool stop_requested = false;
};

HeldSignals::HeldSignals() : impl_(std::make_unique<Impl>()) {
    impl_->stops.async_wait([this](const boost::system::error_code& error, int) { impl_->stop_requested = !error; });
}

HeldSignals::~HeldSignals() = default;

bool HeldSignals::stop_requested() {
    const std::lock_guard lock(impl_->mutex);
    impl_->io.poll();
    return impl_->stop_requested;
}

bool HeldSignals::await_stop(std::chrono::milliseconds max) {
    const std::lock_guard lock(impl_->mutex);
    impl_->io.run_for(max);
    return impl_->stop_requested;
}

}  // namespace zabd::server
