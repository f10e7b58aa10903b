// Destroys what a server leaves when it has closed its ports and data, without waiting for ever.
//
// Destructors join threads, and a thread may hang: in the directory of the archive or the audit log, in a name server,
// in a KDC. Neither the next runtime, nor another process, nor the end of this one must wait for that.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <vector>

namespace zabd::server {

class Leftovers {
public:
    /// Calls `destroy` on a thread of its own.
    void add(std::move_only_function<void()> destroy);
    /// False: something is still there after `max`. The process can then only end by std::_Exit.
    bool await(std::chrono::milliseconds max);

private:
    std::vector<std::future<void>> pending_;
};

}  // namespace zabd::server
