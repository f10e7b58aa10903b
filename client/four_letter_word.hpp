// A server's four-letter words ("srvr", "ruok", "mntr", "conf"), which need no session and no quorum. For zabctl and
// the admin endpoint.
#pragma once

#include "client/hosts.hpp"
#include "client/options.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::client {

struct FourLetterWordReply {
    boost::system::error_code error;
    std::string text;
    std::string cause{};  // details of the error, such as those from TLS; may be empty

    /// The error message.
    [[nodiscard]] std::string message() const { return cause.empty() ? error.message() : cause; }
    /// False after an error, if the word is not in the server's whitelist, or if the server does not serve requests.
    [[nodiscard]] bool answered() const;
};

/// Returns the reply, truncated to `bytes_max`. Fails with asio::error::timed_out after `timeout`, even if the lookup
/// of the host's name, which cannot be interrupted, takes longer.
boost::asio::awaitable<FourLetterWordReply> send_four_letter_word(Host host, std::string word, Millis timeout,
                                                                  std::optional<Tls> tls = {},
                                                                  std::size_t bytes_max = 1 << 20);

/// A connection for one four-letter word. It opens in the background, while the caller finds out which word to send.
class WordConnection {
public:
    WordConnection(const boost::asio::any_io_executor& executor, Host host, Millis timeout, std::optional<Tls> tls);
    WordConnection(const WordConnection&) = delete;
    WordConnection& operator=(const WordConnection&) = delete;
    ~WordConnection();

    /// As send_four_letter_word(). The timeout counts from this call. Call it once at most.
    boost::asio::awaitable<FourLetterWordReply> send(std::string word, std::size_t bytes_max);

private:
    struct Query;
    std::shared_ptr<Query> query_;
};

/// Parses lines of "key<separator>value". The separator is ": " for "srvr" and "\t" for "mntr".
[[nodiscard]] std::map<std::string, std::string> fields_of(std::string_view text, std::string_view separator);

}  // namespace zabd::client
