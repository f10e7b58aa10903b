// How the library shares a process with its program. All its threads, sockets and static objects come from here.
//
// - Our threads block signals, so they reach the program's threads. No handler is installed.
// - No other process gets our sockets, neither by exec() nor by fork().
// - The child has copies of our objects, but not their threads, and their mutexes may be locked for ever. It must
//   neither use nor destroy them: see ProcessOwner and immortal().
// - Our static objects are never destroyed, because the program's destructors and our threads may need them.
// - An exception that no caller can catch is passed to report_callback_error().
//
// Threads   Thread-safe.
#pragma once

#include <atomic>
#include <csignal>
#include <cstdint>
#include <exception>
#include <functional>
#include <string_view>
#include <thread>
#include <utility>

namespace zabd::client {

/// Blocks signals in this thread, and so in the threads that it starts meanwhile. Faults such as SIGSEGV stay
/// unblocked, or they would bypass the program's crash handler.
class SignalsBlocked {
public:
    SignalsBlocked();
    SignalsBlocked(const SignalsBlocked&) = delete;
    SignalsBlocked& operator=(const SignalsBlocked&) = delete;
    ~SignalsBlocked();

private:
    sigset_t before_{};
};

/// Starts a thread with signals blocked. If the thread calls fork(), the child has none blocked.
[[nodiscard]] std::thread start_thread(std::function<void()> work);

/// Returns the result of `open`: a descriptor with close-on-exec, or -1 with errno. A forked child finds an unconnected
/// socket under that number.
[[nodiscard]] int open_private(const std::function<int()>& open);
/// Call it before you close such a descriptor. Ignores other numbers.
void forget_private(int descriptor);

/// The process that an object belongs to.
class ProcessOwner {
public:
    void claim();
    /// True in the descendants of the process that has called claim(). Takes no lock.
    [[nodiscard]] bool inherited() const;
    /// For an inherited object: whether this process takes the owner's place, as a daemon does. The first descendant
    /// that asks after the owner's end does. A daemon may run before its parent exits, so the first call waits up to
    /// 0.5 s.
    [[nodiscard]] bool succeeds() const;

private:
    std::atomic<std::uint32_t> generation_ = 0;  // 0: not claimed
    std::atomic<int>* heir_ = nullptr;  // the id of the owner, and then of its successor; shared with forked children
};

/// Makes an object that is never destroyed.
template <class T, class... Arguments>
T& immortal(Arguments&&... arguments) {
    return *new T(std::forward<Arguments>(arguments)...);
}

using CallbackErrorHandler = std::function<void(std::exception_ptr)>;

/// Call it in `catch (...)`. Passes the exception to `handler`. If that is empty or throws, writes a line that names
/// `callback` to standard error.
void report_callback_error(const CallbackErrorHandler& handler, std::string_view callback);

}  // namespace zabd::client
