// Work that may hang, and that can be left undone: above all, destroying a server that has closed its ports and data.
//
// Destructors join threads, and a thread may hang: in the directory of the archive or the audit log, in a name server,
// in a KDC. Neither the next runtime, nor another process, nor the end of this one must wait for that.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <vector>

namespace zabd::program {

class BackgroundCleanup {
public:
    /// Calls `work` on a thread of its own.
    void add(std::move_only_function<void()> work);
    /// False: something is still there after `max`. The process can then only end by std::_Exit.
    bool await(std::chrono::milliseconds max);

private:
    std::vector<std::future<void>> pending_;
};

}  // namespace zabd::program
