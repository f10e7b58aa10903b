#include "core/ensemble/write_window.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace zabd::core {

void WriteWindow::add(std::size_t bytes) {
    costs_.push_back(cost_of(bytes));
    bytes_ += costs_.back();
}

void WriteWindow::complete_oldest() {
    const auto cost = costs_.pop_front();
    ZABD_ASSERT(bytes_ >= cost);
    bytes_ -= cost;
    completed_ += static_cast<double>(cost);
    withheld_ += static_cast<double>(cost) * fraction_withheld_;
}

void WriteWindow::time_passed(Instant now, int pressure_percent, Millis least_latency) {
    const std::chrono::duration<double> passed = now - std::exchange(now_, now);
    const auto decayed = [&](double bytes) { return bytes < 1 ? 0 : bytes / (1 + passed.count()); };
    const auto pressure = pressure_percent / 100.0;
    fraction_withheld_ = pressure * pressure;
    completed_ = decayed(completed_);
    withheld_ = std::min(decayed(withheld_), completed_ * fraction_withheld_);
    size_ = size_for(completed_, least_latency);
}

std::uint64_t WriteWindow::size_for(double completed, Millis least_latency) const {
    const auto smallest = options_.write_window_bytes;
    const auto mean = static_cast<std::uint64_t>(std::sqrt(2 * static_cast<double>(smallest) * completed));
    const auto on_path = static_cast<std::uint64_t>(completed * std::chrono::duration<double>(least_latency).count());
    return std::min(on_path + std::max(mean, smallest), options_.in_flight_bytes_max);
}

}  // namespace zabd::core
