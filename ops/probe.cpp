#include "ops/probe.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "client/four_letter_word.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <system_error>
#include <utility>

namespace zabd::ops {
namespace {

constexpr std::size_t kVersionBytesMax = 80;
constexpr std::array<std::string_view, 5> kModes{"leader", "follower", "observer", "standalone", "read-only"};

/// The average in "min/avg/max", for example 0.4 in "0/0.4/12".
std::optional<double> parse_average(std::string_view text) {
    const auto first = text.find('/');
    if (first == std::string_view::npos) return std::nullopt;
    const auto second = text.find('/', first + 1);
    if (second == std::string_view::npos) return std::nullopt;
    const auto average = text.substr(first + 1, second - first - 1);
    double value = 0;
    const auto* const end = average.data() + average.size();
    const auto [stop, error] = std::from_chars(average.data(), end, value, std::chars_format::fixed);
    if (error != std::errc{} || stop != end || !std::isfinite(value) || value < 0) return std::nullopt;
    return value;
}

void parse_field(std::string_view name, std::string_view value, SrvrAnswer& answer) {
    if (name == "Zookeeper version") {
        answer.version = printable(value.substr(0, std::min(value.find(','), kVersionBytesMax)));
    } else if (name == "Latency min/avg/max") {
        answer.latency_ms = printable(value);
        answer.latency_avg_ms = parse_average(value);
    } else if (name == "Connections") {
        answer.connections = parse_number<std::uint64_t>(value);
    } else if (name == "Outstanding") {
        answer.outstanding = parse_number<std::uint64_t>(value);
    } else if (name == "Node count") {
        answer.nodes = parse_number<std::uint64_t>(value);
    } else if (name == "Tree bytes free") {
        answer.tree_bytes_free = parse_number<std::uint64_t>(value);
    } else if (name == "Zxid") {
        if (const auto zxid = parse_hex(value)) answer.zxid = Zxid{*zxid};
    } else if (name == "Mode") {
        if (std::ranges::find(kModes, value) != kModes.end()) answer.role = value;
    } else if (name == "Server id") {
        answer.id = wire::parse_server_number(value);
    }
}

std::string configuration_in(std::string_view text) {
    constexpr std::string_view kField = "\nConfig: ";
    std::string lines;
    for (auto at = text.find(kField); at != std::string_view::npos; at = text.find(kField)) {
        text.remove_prefix(at + kField.size());
        lines.append(lines.empty() ? "" : "\n").append(printable(text.substr(0, text.find('\n'))));
    }
    return lines;
}

Probe probe_of(const client::FourLetterWordReply& reply) {
    if (reply.error) return {.error = reply.message(), .timed_out = reply.error == boost::asio::error::timed_out};
    auto answer = parse_srvr(reply.text);
    if (answer && answer->connections.value_or(0) != 0) --*answer->connections;
    return {.answer = std::move(answer)};
}

bool has_health(const Probe& probe) { return probe.answer && probe.answer->health; }

boost::asio::awaitable<Probe> probe_on(client::WordConnection& connection, const char* word) {
    auto question = connection.send(word, kProbeBytesMax);
    const auto reply = co_await std::move(question);
    co_return probe_of(reply);
}

boost::asio::awaitable<Probe> probe_with(const char* word, client::Host host, client::Millis timeout,
                                         std::optional<client::Tls> tls) {
    const auto executor = co_await boost::asio::this_coro::executor;
    client::WordConnection connection(executor, std::move(host), timeout, std::move(tls));
    co_return co_await probe_on(connection, word);
}

/// Both connections open at once. ZooKeeper gets srvr twice: it would log an unused connection, too, and its first
/// answer may count that one.
boost::asio::awaitable<Probe> probe_unknown(const client::Host& host, client::Millis timeout,
                                            const std::optional<client::Tls>& tls) {
    const auto executor = co_await boost::asio::this_coro::executor;
    client::WordConnection first(executor, host, timeout, tls), second(executor, host, timeout, tls);
    auto found = co_await probe_on(first, "srvr");
    if (found.timed_out) co_return found;
    // Near maxClientCnxns, either connection may have been refused because of the other.
    const char* word = !found.answer || found.answer->is_zookeeper() ? "srvr" : "hlth";
    auto more = co_await probe_on(second, word);
    const bool hangs = more.timed_out;
    if (more.answer) found = std::move(more);
    if (hangs || !found.answer || found.answer->is_zookeeper() || has_health(found)) co_return found;
    more = co_await probe_with("hlth", host, timeout, tls);
    co_return has_health(more) ? more : found;
}

boost::asio::awaitable<Probe> probe_zabd(const client::Host& host, client::Millis timeout,
                                         const std::optional<client::Tls>& tls) {
    auto found = co_await probe_with("hlth", host, timeout, tls);
    if (has_health(found) || found.timed_out) co_return found;
    co_return co_await probe(host, timeout, tls);
}

}  // namespace

std::string SrvrAnswer::refusal() const {
    if (health) return health->refusal ? health->refusal->text : "";
    if (looking()) return "running, but not serving requests (no quorum?)";
    return role == "read-only" ? "no quorum: only read-only clients are served" : "";
}

std::optional<SrvrAnswer> parse_srvr(std::string_view text) {
    SrvrAnswer answer{.role = {}, .health = wire::parse_health_lines(text)};
    if (answer.health && !answer.health->voters.empty()) answer.id = answer.health->id;
    if (answer.health) answer.configuration = configuration_in(text);
    if (text.starts_with("This ZooKeeper instance is not currently serving requests")) answer.role = "looking";
    for (const auto& [name, value] : client::fields_of(text, ": ")) parse_field(name, trimmed(value, "\r"), answer);
    if (answer.role.empty()) return std::nullopt;
    return answer;
}

std::optional<ServerId> id_in_conf(std::string_view text) {
    return wire::parse_server_number(client::fields_of(text, "=")["serverId"]);
}

std::optional<client::Host> client_host(const wire::EnsembleServer& member, bool tls) {
    const auto endpoint = tls && member.secure_client ? member.for_secure_clients() : member.for_clients();
    return endpoint ? std::optional(client::Host{endpoint->host, endpoint->port}) : std::nullopt;
}

boost::asio::awaitable<Probe> probe(client::Host host, client::Millis timeout, std::optional<client::Tls> tls) {
    return probe_with("srvr", std::move(host), timeout, std::move(tls));
}

boost::asio::awaitable<Probe> probe_health(client::Host host, client::Millis timeout, std::optional<client::Tls> tls,
                                           ServerKind kind) {
    auto question = kind == ServerKind::kZabd ? probe_zabd(host, timeout, tls) : probe_unknown(host, timeout, tls);
    auto found = co_await std::move(question);
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
    for (client::Millis pause{5}; has_health(found) && found.answer->health->checking;
         pause = std::min(2 * pause, client::Millis(500))) {
        timer.expires_after(pause);
        if (timer.expiry() > deadline) break;
        co_await timer.async_wait(boost::asio::use_awaitable);
        auto more = co_await probe_with("hlth", host, timeout, tls);
        if (!has_health(more)) break;
        found = std::move(more);
    }
    co_return found;
}

}  // namespace zabd::ops
