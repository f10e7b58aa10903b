// Runs a command and turns its outcome into an exit code and, if it failed, an error message.
#pragma once

#include "programs/zabctl/command_line.hpp"
#include "programs/zabctl/event_loop.hpp"

#include <exception>

namespace zabd::zabctl {

/// Returns the exit code. Prints the error if the command fails.
int run_invocation(EventLoop& loop, Context& context, const Invocation& invocation);

/// Describes any exception as a Failure.
[[nodiscard]] Failure failure_of(const std::exception_ptr& exception);

}  // namespace zabd::zabctl
