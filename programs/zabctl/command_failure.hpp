// The error of a command: a message for people and an exit code for scripts.
//
// Errors    commands throw Failure. at() converts the client library's errors to Failure and adds the path.
#pragma once

#include "programs/zabctl/exit_code.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/system_error.hpp>

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

namespace zabd::zabctl {

class Failure : public std::runtime_error {
public:
    /// What ZooKeeper's zkCli.sh prints for it, and its exit code.
    struct ZkCli {
        std::string text;
        int code = kFailed;
        bool to_stdout = false;
    };

    Failure(ExitCode code, const std::string& message) : std::runtime_error(message), code_(code) {}
    Failure(ExitCode code, const std::string& message, ZkCli zkcli)
        : std::runtime_error(message), code_(code), zkcli_(std::make_shared<const ZkCli>(std::move(zkcli))) {}

    [[nodiscard]] ExitCode code() const { return code_; }
    /// nullptr: zkCli.sh has no words of its own for it.
    [[nodiscard]] const ZkCli* zkcli() const { return zkcli_.get(); }
    /// The same failure with a more exact message.
    [[nodiscard]] Failure reworded(const std::string& message) const {
        auto same = *this;
        static_cast<std::runtime_error&>(same) = std::runtime_error(message);
        return same;
    }

    /// Of a NoAuth, which does not say whether an ACL or a tenant has refused.
    struct Refused {
        std::string path;
        std::string blame;  // the part of the message that supposes an ACL
    };
    [[nodiscard]] const Refused* refused() const { return refused_.get(); }
    [[nodiscard]] Failure refused_at(std::string path, std::string blame) const {
        auto same = *this;
        same.refused_ = std::make_shared<const Refused>(Refused{std::move(path), std::move(blame)});
        return same;
    }

private:
    ExitCode code_;
    std::shared_ptr<const ZkCli> zkcli_;  // shared, so that a copy never throws
    std::shared_ptr<const Refused> refused_;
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
