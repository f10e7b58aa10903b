// The error of a command: a message for people and an exit code for scripts.
//
// Errors    commands throw Failure. at() converts the client library's errors to Failure and adds the path.
#pragma once

#include "ops/zabctl/exit_code.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/system_error.hpp>

#include <stdexcept>
#include <string>
#include <utility>

namespace zabd::zabctl {

class Failure : public std::runtime_error {
public:
    Failure(ExitCode code, const std::string& message) : std::runtime_error(message), code_(code) {}
    [[nodiscard]] ExitCode code() const { return code_; }

private:
    ExitCode code_;
};

/// `where` is the path of the request, or empty.
[[nodiscard]] Failure failure_of(const boost::system::error_code& error, const std::string& where);

/// Awaits the operation; if it fails, throws a Failure that names `path`. The caller keeps `path` alive.
template <class T>
boost::asio::awaitable<T> at(const std::string& path, boost::asio::awaitable<T> operation) {
    try {
        co_return co_await std::move(operation);
    } catch (const boost::system::system_error& error) {
        throw failure_of(error.code(), path);
    }
}

}  // namespace zabd::zabctl
