#include "base/assert.hpp"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace zabd {
namespace {

/// SIGALRM ends the process if writing the message blocks.
constexpr unsigned kPrintSecondsMax = 3;

}  // namespace

void fatal(std::string_view what) {
    ::alarm(kPrintSecondsMax);
    std::fprintf(stderr, "fatal: %.*s\n", static_cast<int>(what.size()), what.data());
    std::abort();
}

void out_of_memory() {
    fatal("out of memory: an allocation failed. Raise the memory limit, or set zabd.memoryMaxMiB below it");
}

void assertion_failed(const char* condition, const char* file, int line) {
    ::alarm(kPrintSecondsMax);
    std::fprintf(stderr, "fatal: %s:%d: assertion failed: %s\n", file, line, condition);
    std::abort();
}

}  // namespace zabd
