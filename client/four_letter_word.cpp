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

/// Shared with the coroutine, which may outlive a caller that has timed out.
struct WordQuery {
    WordQuery(const asio::any_io_executor& executor, Millis timeout)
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
    FourLetterWordReply answer;
};

asio::awaitable<boost::system::error_code> send_and_receive(WordQuery& query, const Host& host, const std::string& word,
                                                            std::size_t bytes_max) {
    auto lookup = resolve(host, [&query] { return query.stopped; }, query.lookup_timeout);
    const auto found = co_await std::move(lookup);
    if (found.error) co_return found.error;
    auto error = co_await query.channel.connect(found.endpoints);
    if (error) co_return error;
    if (query.tls) {
        const auto encrypted = co_await query.channel.encrypt(*query.tls, host.name);
        if (!encrypted) {
            query.answer.cause = "TLS: " + encrypted.error().where;
            co_return asio::error::connection_aborted;
        }
    }
    query.channel.write_some(word, error);  // four bytes always fit into a new socket's send buffer
    std::array<char, 4096> buffer{};
    for (auto& text = query.answer.text; !error && text.size() < bytes_max;) {
        const auto space = std::span(buffer).first(std::min(buffer.size(), bytes_max - text.size()));
        text.append(buffer.data(), query.channel.read_some(space, error));
        if (error != asio::error::would_block) continue;
        const auto [ended] = co_await query.channel.socket().async_wait(tcp::socket::wait_read, kAsValue);
        error = ended;
    }
    if (error == asio::error::eof) error.clear();
    if (error) query.answer.cause = query.channel.explain(error);
    co_return error;
}

asio::awaitable<void> run_query(std::shared_ptr<WordQuery> query, Host host, std::string word, std::size_t bytes_max) {
    query->answer.error = co_await send_and_receive(*query, host, word, bytes_max);
    query->finished = true;
    query->deadline.cancel();
}

}  // namespace

bool FourLetterWordReply::answered() const {
    return !error && !text.empty() && text.find("not in the whitelist") == std::string::npos &&
           text.find("not currently serving") == std::string::npos;
}

asio::awaitable<FourLetterWordReply> send_four_letter_word(Host host, std::string word, Millis timeout,
                                                           std::optional<Tls> tls, std::size_t bytes_max) {
    const auto executor = co_await asio::this_coro::executor;
    const auto query = std::make_shared<WordQuery>(executor, timeout);
    query->tls = std::move(tls);
    auto running = run_query(query, std::move(host), std::move(word), bytes_max);
    asio::co_spawn(executor, std::move(running), asio::detached);
    if (!query->finished) co_await query->deadline.async_wait(kAsValue);
    if (query->finished) co_return std::move(query->answer);
    query->stop();
    co_return FourLetterWordReply{asio::error::timed_out, {}};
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
