#include "client/process.hpp"

#include "base/assert.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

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

void ProcessOwner::claim() { generation_ = ForkState::get().generation(); }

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
