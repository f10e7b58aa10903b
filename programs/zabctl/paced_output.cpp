#include "programs/zabctl/paced_output.hpp"

#include "programs/zabctl/command_failure.hpp"
#include "recipes/attempts.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstring>

namespace zabd::zabctl {
namespace {

Failure cannot_print(int error) { return {kFailed, fmt::format("cannot write: {}", std::strerror(error))}; }

}  // namespace

/// Asio would make the descriptor non-blocking, for all processes that share it. A pipe that is ready takes PIPE_BUF.
boost::asio::awaitable<void> print_paced(std::string_view bytes) {
    constexpr int kWaitMs = 50;
    std::fflush(stdout);
    while (!bytes.empty()) {
        if (pollfd output{STDOUT_FILENO, POLLOUT, 0}; ::poll(&output, 1, kWaitMs) != 1) {
            co_await recipes::pause_for(client::Millis(1));
            continue;
        }
        // Whole lines if possible, so that an interrupted stream does not end within one.
        auto piece = bytes.substr(0, PIPE_BUF);
        if (const auto end = piece.rfind('\n'); end != std::string_view::npos) piece = piece.substr(0, end + 1);
        const auto written = ::write(STDOUT_FILENO, piece.data(), piece.size());
        if (written < 0 && errno != EINTR && errno != EAGAIN) throw cannot_print(errno);
        if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
    }
}

void require_reader() {
    pollfd output{STDOUT_FILENO, 0, 0};
    if (::poll(&output, 1, 0) != 1 || (output.revents & POLLERR) == 0) return;
    std::raise(SIGPIPE);
    throw cannot_print(EPIPE);
}

}  // namespace zabd::zabctl
