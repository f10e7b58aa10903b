// Assertions. ZABD_ASSERT is on in every build, because it costs less than a wrong answer. Never use it on input from
// outside: clients, other servers, files.
#pragma once

#include <string_view>

namespace zabd {

/// Writes `what` to standard error and aborts. For a broken invariant or a failed disk: later results would be unsafe.
/// If nobody reads standard error, the process ends after a few seconds.
[[noreturn]] void fatal(std::string_view what);
/// Like fatal(), for a failed allocation. It allocates no memory itself.
[[noreturn]] void out_of_memory();

[[noreturn]] void assertion_failed(const char* condition, const char* file, int line);

}  // namespace zabd

#define ZABD_ASSERT(condition) \
    (static_cast<bool>(condition) ? void(0) : ::zabd::assertion_failed(#condition, __FILE__, __LINE__))
