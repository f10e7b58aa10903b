#include "base/system/background_call.hpp"

#include <atomic>
#include <system_error>
#include <thread>

namespace zabd {
namespace {

std::atomic<int> background_calls = 0;

}  // namespace

bool background_calls_run() { return background_calls != 0; }

void start_background_call(const std::function<void()>& call) {
    auto counted = [call = call]() mutable {
        std::exchange(call, nullptr)();
        --background_calls;
    };
    ++background_calls;
    try {
        std::thread(counted).detach();
    } catch (const std::system_error&) {
        counted();
    }
}

}  // namespace zabd
