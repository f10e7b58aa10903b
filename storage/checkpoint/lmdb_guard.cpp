#include "storage/checkpoint/lmdb_guard.hpp"

#include "base/assert.hpp"

#include <signal.h>

#include <array>
#include <mutex>
#include <string>
#include <utility>

namespace zabd::storage {
namespace {

constexpr std::array kCrashSignals{SIGSEGV, SIGBUS, SIGFPE};
std::array<struct sigaction, NSIG> former_handlers;

void jump_if_guarded() {
    if (auto* const jump_buffer = std::exchange(guard_jump_buffer(), nullptr)) siglongjmp(*jump_buffer, 1);
}

void on_crash(int signal, siginfo_t* info, void*) {
    const bool sent = info->si_code <= 0;
    if (!sent) jump_if_guarded();
    ::sigaction(signal, &former_handlers[signal], nullptr);
    if (sent) (void)::raise(signal);  // else the instruction fails again
}

void on_assertion(MDB_env*, const char* what) {
    jump_if_guarded();
    fatal("checkpoint: LMDB assertion failed: " + std::string(what));
}

}  // namespace

sigjmp_buf*& guard_jump_buffer() {
    thread_local sigjmp_buf* jump_buffer = nullptr;
    return jump_buffer;
}

void guard_environment(MDB_env* env) {
    (void)mdb_env_set_assert(env, on_assertion);
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    for (const int signal : kCrashSignals) {
        struct sigaction action{};
        ::sigaction(signal, nullptr, &action);
        if (action.sa_sigaction == on_crash) continue;
        former_handlers[signal] = std::exchange(action, {});
        action.sa_sigaction = on_crash;
        action.sa_flags =
            SA_SIGINFO | SA_NODEFER;  // the jump does not restore the mask, which would cost a system call
        ::sigaction(signal, &action, nullptr);
    }
}

}  // namespace zabd::storage
