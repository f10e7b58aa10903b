#include "base/system/file_call.hpp"

#include <atomic>
#include <mutex>

namespace zabd {
namespace {

struct RunningFileCalls {
    std::atomic<bool> recorded = false;
    std::mutex mutex;
    std::list<const FileCall*> calls;  // in the order of their beginning
};

/// Never destroyed, because a call may return while the process exits.
RunningFileCalls& running_file_calls() {
    static auto* const running = new RunningFileCalls;
    return *running;
}

}  // namespace

FileCall::FileCall(const std::filesystem::path& path) : path_(path) {
    auto& running = running_file_calls();
    if (!running.recorded) return;
    thread_ = std::this_thread::get_id();
    const std::lock_guard lock(running.mutex);
    began_ = std::chrono::steady_clock::now();
    entry_ = running.calls.insert(running.calls.end(), this);
}

FileCall::~FileCall() {
    if (!entry_) return;
    auto& running = running_file_calls();
    const std::lock_guard lock(running.mutex);
    running.calls.erase(*entry_);
}

void FileCall::record_all() { running_file_calls().recorded = true; }

std::vector<FileCall::Hung> FileCall::hung() {
    auto& running = running_file_calls();
    const auto now = std::chrono::steady_clock::now();
    std::vector<Hung> found;
    const std::lock_guard lock(running.mutex);
    for (const auto* call : running.calls) {
        const auto age = std::chrono::floor<std::chrono::seconds>(now - call->began_);
        if (age < kHangsAfter) break;
        found.push_back({call->path_, age, call->thread_});
    }
    return found;
}

}  // namespace zabd
