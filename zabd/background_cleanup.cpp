#include "zabd/background_cleanup.hpp"

#include <thread>
#include <utility>

namespace zabd::program {

void BackgroundCleanup::add(std::move_only_function<void()> work) {
    std::packaged_task<void()> task(std::move(work));
    pending_.push_back(task.get_future());
    std::thread(std::move(task)).detach();
}

bool BackgroundCleanup::await(std::chrono::milliseconds max) {
    const auto deadline = std::chrono::steady_clock::now() + max;
    std::erase_if(pending_, [&](const auto& one) { return one.wait_until(deadline) == std::future_status::ready; });
    return pending_.empty();
}

}  // namespace zabd::program
