// Runs a program as a child process, which inherits the terminal, the open files and the environment.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <string>
#include <vector>

namespace zabd::zabctl {

class ChildProcess {
public:
    /// Starts the program words[0], which is searched in PATH. Throws Failure (kCannotRun).
    ChildProcess(const boost::asio::any_io_executor& executor, std::vector<std::string> words);

    /// Waits for the end of the process. Returns its exit code, or 128 + the signal that ended it, as shells do. May be
    /// called again after it was cancelled, but not after it has returned.
    boost::asio::awaitable<int> exited();
    void send(int signal);

private:
    boost::asio::posix::stream_descriptor handle_;  // a pidfd, which becomes readable when the process ends
};

}  // namespace zabd::zabctl
