// Marks a call on a file while it runs, so that another thread can name the disk or share that hangs.
//
// Use       Put one on the stack around the system call, or around a library's call that hides some.
// Threads   any. No lock is held during the call itself.
// Effects   none until record_all(). So the client library takes no lock that a fork could leave locked.
#pragma once

#include <chrono>
#include <filesystem>
#include <list>
#include <optional>
#include <thread>
#include <vector>

namespace zabd {

class FileCall {
public:
    /// A call hangs once it has taken this long, which exceeds the slowest fsyncs with which an ensemble still works.
    static constexpr std::chrono::seconds kHangsAfter{5};

    struct Hung {
        std::filesystem::path path;
        std::chrono::seconds age;
        std::thread::id thread;
    };

    /// `path` must outlive the object.
    explicit FileCall(const std::filesystem::path& path);
    explicit FileCall(std::filesystem::path&&) = delete;
    ~FileCall();
    FileCall(const FileCall&) = delete;
    FileCall& operator=(const FileCall&) = delete;

    /// Records the calls of the whole process from now on.
    static void record_all();
    /// The oldest comes first.
    [[nodiscard]] static std::vector<Hung> hung();

private:
    const std::filesystem::path& path_;
    std::chrono::steady_clock::time_point began_;
    std::thread::id thread_;
    std::optional<std::list<const FileCall*>::iterator> entry_;
};

}  // namespace zabd
