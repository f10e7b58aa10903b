#include "client/four_letter_word.hpp"

#include "client/as_value.hpp"
#include "client/background.hpp"
#include "client/security.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

/// Outlives a caller that has given up.
struct Conversation {
    Conversation(const asio::any_io_executor& executor, Millis timeout)
        : channel(executor), deadline(executor, timeout), lookup_timeout(timeout) {}

    void stop() {
        stopped = true;
        channel.close();
    }

    Channel channel;
    std::optional<Tls> tls;
    asio::steady_timer deadline;  // cancelled at the end
    Millis lookup_timeout;
    bool stopped = false;
    bool finished = false;
    WordAnswer answer;
};

asio::awaitable<boost::system::error_code> converse(Conversation& with, const Host& host, const std::string& word,
                                                    std::size_t bytes_max) {
    auto lookup = resolve(host, [&with] { return with.stopped; }, with.lookup_timeout);
    const auto found = co_await std::move(lookup);
    if (found.error) co_return found.error;
    auto error = co_await with.channel.connect(found.endpoints);
    if (error) co_return error;
    if (with.tls) {
        const auto encrypted = co_await with.channel.encrypt(*with.tls, host.name);
        if (!encrypted) {
            with.answer.cause = "TLS: " + encrypted.error().where;
            co_return asio::error::connection_aborted;
        }
    }
    with.channel.write_some(word, error);  // a new connection has room for a word
    std::array<char, 4096> buffer{};
    for (auto& text = with.answer.text; !error && text.size() < bytes_max;) {
        const auto room = std::span(buffer).first(std::min(buffer.size(), bytes_max - text.size()));
        text.append(buffer.data(), with.channel.read_some(room, error));
        if (error != asio::error::would_block) continue;
        const auto [ended] = co_await with.channel.socket().async_wait(tcp::socket::wait_read, kAsValue);
        error = ended;
    }
    if (error == asio::error::eof) error.clear();
    if (error) with.answer.cause = with.channel.explain(error);
    co_return error;
}

asio::awaitable<void> hold(std::shared_ptr<Conversation> conversation, Host host, std::string word,
                           std::size_t bytes_max) {
    conversation->answer.error = co_await converse(*conversation, host, word, bytes_max);
    conversation->finished = true;
    conversation->deadline.cancel();
}

}  // namespace

bool WordAnswer::answered() const {
    return !error && !text.empty() && text.find("not in the whitelist") == std::string::npos &&
           text.find("not currently serving") == std::string::npos;
}

asio::awaitable<WordAnswer> ask_word(Host host, std::string word, Millis timeout, std::optional<Tls> tls,
                                     std::size_t bytes_max) {
    const auto executor = co_await asio::this_coro::executor;
    const auto conversation = std::make_shared<Conversation>(executor, timeout);
    conversation->tls = std::move(tls);
    auto holding = hold(conversation, std::move(host), std::move(word), bytes_max);
    asio::co_spawn(executor, std::move(holding), asio::detached);
    if (!conversation->finished) co_await conversation->deadline.async_wait(kAsValue);
    if (conversation->finished) co_return std::move(conversation->answer);
    conversation->stop();
    co_return WordAnswer{asio::error::timed_out, {}};
}

std::map<std::string, std::string> fields_of(std::string_view text, std::string_view separator) {
    std::map<std::string, std::string> fields;
    while (!text.empty()) {
        const auto line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        const auto at = line.find(separator);
        if (at != std::string_view::npos) fields.emplace(line.substr(0, at), line.substr(at + separator.size()));
    }
    return fields;
}

}  // namespace zabd::client
