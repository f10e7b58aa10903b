// Retries of background work: errors as values, and exponential backoff.
#pragma once

#include "client/client.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <functional>
#include <random>
#include <string>

namespace zabd::recipes {

/// Runs `work` and returns its error, or no error. Catches system_error only.
boost::asio::awaitable<boost::system::error_code> outcome_of(boost::asio::awaitable<void> work);

/// Calls `attempt` until it succeeds or fails with an error that is not retryable. Pauses grow up to a second.
boost::asio::awaitable<void> retry(std::function<boost::asio::awaitable<boost::system::error_code>()> attempt);
/// As retry(), but also stops when the session has expired. For the removal of the client's own ephemeral nodes, which
/// the server then deletes itself. Throws if an ACL forbids the removal of `path`.
boost::asio::awaitable<void> retry_in_session(
    std::string path, std::function<boost::asio::awaitable<boost::system::error_code>()> attempt);

/// Starts `work` in the background. Its failure goes to Options::on_background_error.
void run_reported(const client::Handle& client, const boost::asio::any_io_executor& executor,
                  boost::asio::awaitable<void> work);

/// Starts `work` in the background at once. The result waits for its end; cancelling ends that wait, not the work.
/// An exception of the work is rethrown by that wait.
boost::asio::awaitable<void> run_shielded(const boost::asio::any_io_executor& executor,
                                          boost::asio::awaitable<void> work);

/// client::is_retryable(): whether a recipe retries after this error.
[[nodiscard]] bool is_retryable(const boost::system::error_code& error);

boost::asio::awaitable<void> pause_for(client::Millis time);

/// Exponential backoff with jitter: random pauses up to a limit that doubles from 50 ms to 5 s. They are random so that
/// clients which failed at the same time do not retry at the same time.
class Backoff {
public:
    Backoff() = default;
    explicit Backoff(client::Millis limit_max) : limit_max_(limit_max) {}

    [[nodiscard]] client::Millis next();
    void reset() { limit_ = kMin; }

private:
    static constexpr client::Millis kMin{50};
    static constexpr client::Millis kMax{5'000};

    client::Millis limit_{kMin};
    client::Millis limit_max_{kMax};
};

}  // namespace zabd::recipes
