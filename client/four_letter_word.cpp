#include "client/four_letter_word.hpp"

#include "base/text.hpp"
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

}  // namespace

/// Shared with the coroutine, which may outlive a caller that has timed out.
struct WordConnection::Query {
    Query(const asio::any_io_executor& executor, Millis limit)
        : channel(executor),
          timeout(limit),
          word_given(executor, asio::steady_timer::time_point::max()),
          deadline(executor) {}

    static asio::awaitable<void> run(std::shared_ptr<Query> query, Host host, std::optional<Tls> tls);
    asio::awaitable<boost::system::error_code> connect(const Host& host, const std::optional<Tls>& tls);
    asio::awaitable<boost::system::error_code> send_and_receive();

    Channel channel;
    Millis timeout;
    std::optional<std::string> word;
    std::size_t bytes_max = 0;
    asio::steady_timer word_given;  // cancelled then, or when the query is stopped
    asio::steady_timer deadline;    // cancelled at the end
    bool stopped = false;
    bool finished = false;
    FourLetterWordReply answer;
};

asio::awaitable<void> WordConnection::Query::run(std::shared_ptr<Query> query, Host host, std::optional<Tls> tls) {
    auto error = co_await query->connect(host, tls);
    if (!error) error = co_await query->send_and_receive();
    query->channel.close();
    query->answer.error = error;
    query->finished = true;
    query->deadline.cancel();
}

asio::awaitable<boost::system::error_code> WordConnection::Query::connect(const Host& host,
                                                                          const std::optional<Tls>& tls) {
    auto lookup = resolve(host, [this] { return stopped; }, timeout);
    const auto found = co_await std::move(lookup);
    if (found.error) co_return found.error;
    if (stopped) co_return asio::error::operation_aborted;
    const auto error = co_await channel.connect(found.endpoints);
    if (error || !tls) co_return error;
    const auto encrypted = co_await channel.encrypt(*tls, host.name);
    if (encrypted) co_return error;
    answer.cause = "TLS: " + encrypted.error().where;
    co_return asio::error::connection_aborted;
}

asio::awaitable<boost::system::error_code> WordConnection::Query::send_and_receive() {
    if (!word && !stopped) co_await word_given.async_wait(kAsValue);
    if (!word || stopped) co_return asio::error::operation_aborted;
    boost::system::error_code error;
    channel.write_some(*word, error);  // four bytes always fit into a new socket's send buffer
    std::array<char, 4096> buffer{};
    for (auto& text = answer.text; !error && text.size() < bytes_max;) {
        const auto space = std::span(buffer).first(std::min(buffer.size(), bytes_max - text.size()));
        text.append(buffer.data(), channel.read_some(space, error));
        if (error != asio::error::would_block) continue;
        const auto [ended] = co_await channel.socket().async_wait(asio::socket_base::wait_read, kAsValue);
        error = ended;
    }
    if (error == asio::error::eof) error.clear();
    if (error) answer.cause = channel.explain(error);
    co_return error;
}

WordConnection::WordConnection(const asio::any_io_executor& executor, Host host, Millis timeout, std::optional<Tls> tls)
    : query_(std::make_shared<Query>(executor, timeout)) {
    asio::co_spawn(executor, Query::run(query_, std::move(host), std::move(tls)), asio::detached);
}

WordConnection::~WordConnection() {  // NOLINT(bugprone-exception-escape): cancelling a timer cannot fail
    query_->stopped = true;
    query_->channel.close();
    query_->word_given.cancel();
}

asio::awaitable<FourLetterWordReply> WordConnection::send(std::string word, std::size_t bytes_max) {
    query_->word = std::move(word);
    query_->bytes_max = bytes_max;
    query_->word_given.cancel();
    query_->deadline.expires_after(query_->timeout);
    if (!query_->finished) co_await query_->deadline.async_wait(kAsValue);
    if (query_->finished) co_return std::move(query_->answer);
    co_return FourLetterWordReply{asio::error::timed_out, {}};
}

bool FourLetterWordReply::answered() const {
    return !error && !text.empty() && text.find("not in the whitelist") == std::string::npos &&
           text.find("not currently serving") == std::string::npos;
}

asio::awaitable<FourLetterWordReply> send_four_letter_word(Host host, std::string word, Millis timeout,
                                                           std::optional<Tls> tls, std::size_t bytes_max) {
    const auto executor = co_await asio::this_coro::executor;
    WordConnection connection(executor, std::move(host), timeout, std::move(tls));
    co_return co_await connection.send(std::move(word), bytes_max);
}

std::map<std::string, std::string> fields_of(std::string_view text, std::string_view separator) {
    std::map<std::string, std::string> fields;
    while (!text.empty()) {
        const auto line = take_until("\n", text);
        const auto at = line.find(separator);
        if (at != std::string_view::npos) fields.emplace(line.substr(0, at), line.substr(at + separator.size()));
    }
    return fields;
}

}  // namespace zabd::client
