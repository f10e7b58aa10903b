#include "client/process.hpp"

#include "base/assert.hpp"
#include "base/system/descriptor.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <mutex>
#include <vector>

namespace zabd::client {
namespace {

thread_local bool on_library_thread = false;

/// Keeps the number in use, because its owner may still close it. Unlike /dev/null, a socket can be given to epoll.
void replace_by_unconnected_socket(int descriptor) {
    ::close(descriptor);  // first, because the process may be at its limit
    const int unconnected = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (unconnected < 0 || unconnected == descriptor) return;
    ::dup3(unconnected, descriptor, O_CLOEXEC);
    ::close(unconnected);
}

bool ends_soon(pid_t process) {
    constexpr int kWaitMs = 500;
    const Descriptor end(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
    if (!end.valid()) return errno == ESRCH;
    pollfd ended{end.get(), POLLIN, 0};
    return TEMP_FAILURE_RETRY(::poll(&ended, 1, kWaitMs)) == 1;
}

/// What fork() changes in the child.
class ForkState {
public:
    static ForkState& get() {
        static auto& state = immortal<ForkState>();
        return state;
    }
    ForkState() {
        const int error =
            ::pthread_atfork([] { get().mutex_.lock(); }, [] { get().mutex_.unlock(); }, [] { get().begin_child(); });
        ZABD_ASSERT(error == 0);
    }

    [[nodiscard]] std::uint32_t generation() const { return generation_; }
    /// See ProcessOwner::heir_. nullptr: there is no memory for it.
    std::atomic<pid_t>* heir() {
        const std::scoped_lock lock(mutex_);
        if (heir_ != nullptr) return heir_;
        void* shared = ::mmap(nullptr, sizeof *heir_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        if (shared != MAP_FAILED) heir_ = new (shared) std::atomic<pid_t>(::getpid());
        return heir_;
    }
    /// A process that has seen the owner live on is an ordinary child, and stays one.
    bool succeed(std::atomic<pid_t>& heir) {
        const std::scoped_lock lock(mutex_);
        pid_t owner = heir;
        if (owner == ::getpid()) return true;
        ordinary_child_ = ordinary_child_ || !ends_soon(owner) || !heir.compare_exchange_strong(owner, ::getpid());
        return !ordinary_child_;
    }
    int add(const std::function<int()>& open) {
        const std::scoped_lock lock(mutex_);
        const int descriptor = open();
        if (descriptor >= 0) descriptors_.push_back(descriptor);
        return descriptor;
    }
    void remove(int descriptor) {
        const std::scoped_lock lock(mutex_);
        std::erase(descriptors_, descriptor);
    }

private:
    void begin_child() {
        ++generation_;
        heir_ = nullptr;
        for (const int descriptor : descriptors_) replace_by_unconnected_socket(descriptor);
        descriptors_.clear();  // a daemon closes them all, uses the numbers for its own files, and forks again
        mutex_.unlock();
        if (!std::exchange(on_library_thread, false)) return;
        sigset_t none;
        ::sigemptyset(&none);
        ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
    }

    std::uint32_t generation_ = 1;  // changes only while the process has one thread
    std::mutex mutex_;              // held during fork()
    std::vector<int> descriptors_;
    std::atomic<pid_t>* heir_ = nullptr;
    bool ordinary_child_ = false;
};

void print_current_exception(std::string_view callback) {
    const auto print = [&](const char* what) {
        std::fprintf(stderr, "zabd: exception in %.*s: %s\n", static_cast<int>(callback.size()), callback.data(), what);
    };
    try {
        throw;
    } catch (const std::exception& error) {
        print(error.what());
    } catch (...) {
        print("not a std::exception");
    }
}

}  // namespace

SignalsBlocked::SignalsBlocked() {
    sigset_t blocked;
    ::sigfillset(&blocked);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) ::sigdelset(&blocked, fault);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &before_);
}

SignalsBlocked::~SignalsBlocked() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

std::thread start_thread(std::function<void()> work) {
    const SignalsBlocked blocked;
    return std::thread([work = std::move(work)] {
        on_library_thread = true;
        work();
    });
}

int open_private(const std::function<int()>& open) { return ForkState::get().add(open); }

void forget_private(int descriptor) { ForkState::get().remove(descriptor); }

void ProcessOwner::claim() {
    heir_ = ForkState::get().heir();
    generation_ = ForkState::get().generation();
}

bool ProcessOwner::succeeds() const { return heir_ != nullptr && ForkState::get().succeed(*heir_); }

bool ProcessOwner::inherited() const { return generation_ != 0 && generation_ != ForkState::get().generation(); }

void report_callback_error(const CallbackErrorHandler& handler, std::string_view callback) {
    const auto error = std::current_exception();
    if (!error) throw;  // pthread_exit() unwinds the stack, and aborts if that is stopped
    if (!handler) return print_current_exception(callback);
    try {
        handler(error);
    } catch (...) {
        report_callback_error({}, callback);
    }
}

}  // namespace zabd::client
