#include "client/first_session.hpp"

#include "client/error.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <chrono>
#include <string>

namespace zabd::client {
namespace {

namespace asio = boost::asio;

/// A mistyped name looks like an outage, so the client says once that it has no session, and why.
asio::awaitable<void> report_missing_session(Handle client) {
    constexpr Millis kLongWait = std::chrono::hours(24);
    for (bool reported = false;; reported = true) {
        try {
            co_return co_await client.connected(reported ? kLongWait : Millis(0));
        } catch (const Failure& failure) {
            if (failure.code() == Errc::kClosed) co_return;
            if (failure.code() != Errc::kOperationTimeout) co_return client.report(failure);
            if (!reported) client.report({failure.code(), std::string(failure.what()) + "; the client keeps trying"});
        }
    }
}

}  // namespace

asio::awaitable<void> first_session(Handle client, bool wait) {
    try {
        co_return co_await client.connected(Millis(wait ? 0 : 1));
    } catch (const Failure& failure) {
        if (wait || failure.code() == Errc::kBadArguments) throw;
    }
    asio::co_spawn(client.get_executor(), report_missing_session(client), asio::detached);
}

}  // namespace zabd::client
