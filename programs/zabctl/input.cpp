#include "programs/zabctl/input.hpp"

#include "base/plain_text.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/job/processes.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <iostream>
#include <iterator>

namespace zabd::zabctl {

std::string read_file(const std::string& name) {
    if (name == "-") return {std::istreambuf_iterator<char>(std::cin), {}};
    auto bytes = read_bytes(name);
    if (!bytes) throw Failure(kFailed, "'" + name + "' " + bytes.error().where);
    return *std::move(bytes);
}

std::string read_lines(const std::string& name) {
    auto text = plain_text(read_file(name));
    if (!text) throw Failure(kFailed, name + " " + text.error().where);
    return *std::move(text);
}

bool input_is_piped() {
    if (::isatty(STDIN_FILENO) == 1) return false;
    const auto own = input_of(::getpid());
    const bool passed_on = !own.empty() && own == input_of(::getppid());
    if (::lseek(STDIN_FILENO, 0, SEEK_CUR) > 0) return false;  // the list of a `while read` loop
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (::poll(&input, 1, 0) != 1) return !passed_on;
    int bytes = 0;
    return ::ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

boost::asio::awaitable<void> require_yes(boost::asio::any_io_executor executor) {
    boost::asio::posix::stream_descriptor terminal(executor, ::dup(STDIN_FILENO));
    co_await terminal.async_wait(boost::asio::posix::descriptor_base::wait_read, boost::asio::use_awaitable);
    terminal.native_non_blocking(false);
    if (std::string answer; !std::getline(std::cin, answer) || trimmed(answer) != "yes")
        throw Failure(kFailed, "nothing was changed");
}

}  // namespace zabd::zabctl
