#include "admin/members.hpp"

#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/four_letter_word.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <system_error>
#include <utility>

namespace zabd::admin {

namespace asio = boost::asio;
using client::kAsValue;

namespace {

constexpr std::size_t kVersionBytesMax = 80;

template <class Number>
std::optional<Number> parse_number(std::string_view text, int base) {
    Number value{};
    const auto* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value, base);
    if (error != std::errc{} || stop != end) return std::nullopt;
    return value;
}

std::optional<ServerId> parse_id(std::string_view text) {
    const auto number = parse_number<std::uint32_t>(text, 10);
    return number ? std::optional(ServerId{*number}) : std::nullopt;
}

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

std::optional<std::string_view> value_of(std::string_view line, std::string_view name) {
    if (!line.starts_with(name) || !line.substr(name.size()).starts_with(": ")) return std::nullopt;
    line.remove_prefix(name.size() + 2);
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

void parse_line(std::string_view line, MemberAnswer& answer) {
    if (const auto version = value_of(line, "Zookeeper version")) {
        answer.version = printable(version->substr(0, version->find(',')).substr(0, kVersionBytesMax));
    } else if (const auto latency = value_of(line, "Latency min/avg/max")) {
        answer.latency_avg_ms = parse_average(*latency);
    } else if (const auto connections = value_of(line, "Connections")) {
        answer.connections = parse_number<std::uint64_t>(*connections, 10);
    } else if (const auto outstanding = value_of(line, "Outstanding")) {
        answer.outstanding = parse_number<std::uint64_t>(*outstanding, 10);
    } else if (const auto zxid = value_of(line, "Zxid"); zxid && zxid->starts_with("0x")) {
        if (const auto value = parse_number<std::uint64_t>(zxid->substr(2), 16)) answer.zxid = Zxid{*value};
    } else if (const auto mode = value_of(line, "Mode")) {
        constexpr std::array<std::string_view, 5> kModes{"leader", "follower", "observer", "standalone", "read-only"};
        if (std::ranges::find(kModes, *mode) != kModes.end()) answer.role = *mode;
    } else if (const auto id = value_of(line, "Server id")) {
        answer.id = parse_id(*id);
    }
}

}  // namespace

std::optional<MemberAnswer> parse_srvr(std::string_view text) {
    MemberAnswer answer;
    if (text.starts_with("This ZooKeeper instance is not currently serving requests")) {
        answer.role = "looking";
        return answer;
    }
    while (!text.empty()) {
        const auto end = std::min(text.find('\n'), text.size());
        parse_line(text.substr(0, end), answer);
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    if (answer.role.empty()) return std::nullopt;
    return answer;
}

std::optional<ServerId> parse_conf(std::string_view text) {
    const auto fields = client::fields_of(text, "=");
    const auto id = fields.find("serverId");
    return id == fields.end() ? std::nullopt : parse_id(id->second);
}

wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port) {
    return member.for_clients().value_or(wire::Endpoint{member.host, own_client_port});
}

std::map<ServerId, wire::Endpoint> client_endpoints(const server::Ensemble& ensemble, std::uint16_t own_client_port) {
    std::map<ServerId, wire::Endpoint> endpoints;
    std::map<std::pair<std::string, std::uint16_t>, std::size_t> members_at;
    const auto key = [](const wire::Endpoint& at) { return std::pair(lowered(at.host), at.port); };
    for (const auto& [id, server] : ensemble.servers) {
        const auto& at = endpoints[id] = client_endpoint(server, own_client_port);
        ++members_at[key(at)];
    }
    std::erase_if(endpoints, [&](const auto& entry) {
        const auto& [id, at] = entry;
        return id == ensemble.self || (!ensemble.servers.at(id).client && members_at[key(at)] > 1);
    });
    return endpoints;
}

// --- queries ---------------------------------------------------------------------------------------------------------

struct Members::Impl {
    Impl(asio::io_context& context, std::map<ServerId, wire::Endpoint> other_members)
        : io(context), members(std::move(other_members)), done(context, Clock::time_point::max()) {}

    asio::io_context& io;
    std::map<ServerId, wire::Endpoint> members;
    std::map<ServerId, MemberReport> reports;
    std::size_t asked = 0;  // servers that have not answered yet
    std::optional<Clock::time_point> asked_at;
    asio::steady_timer done;  // cancelled when all have answered
};

asio::awaitable<void> Members::ask_one(std::shared_ptr<Impl> impl, ServerId server) {
    const auto& at = impl->members.at(server);
    auto question = client::ask_word({at.host, at.port}, "srvr", kAnswerTimeout, {}, kAnswerBytesMax);
    const auto text = co_await std::move(question);
    auto answer = text.error ? std::nullopt : parse_srvr(text.text);
    if (answer && !answer->id && answer->role != "looking") {
        auto id = ask_id(impl, server);
        answer->id = co_await std::move(id);
    }
    // A member of an ensemble is never standalone.
    const bool other = answer && (answer->role == "standalone" || answer->id.value_or(server) != server);
    if (other) answer.reset();
    impl->reports[server] = {.checked = Clock::now(), .answer = std::move(answer), .other_answers = other};
    if (--impl->asked == 0) impl->done.cancel();
}

/// While a server keeps answering, its id stays the same.
asio::awaitable<std::optional<ServerId>> Members::ask_id(std::shared_ptr<Impl> impl, ServerId server) {
    const auto& before = impl->reports[server];
    if (before.answer && before.answer->role != "looking" && Clock::now() - before.checked < kIdAgeMax)
        co_return before.answer->id;
    const auto& at = impl->members.at(server);
    auto question = client::ask_word({at.host, at.port}, "conf", kAnswerTimeout, {}, kAnswerBytesMax);
    const auto answer = co_await std::move(question);
    co_return answer.answered() ? parse_conf(answer.text) : std::nullopt;
}

void Members::ask_all() {
    impl_->asked = impl_->members.size();
    impl_->asked_at = Clock::now();
    for (const auto& [server, at] : impl_->members) asio::co_spawn(impl_->io, ask_one(impl_, server), asio::detached);
}

Members::Members(asio::io_context& io, std::map<ServerId, wire::Endpoint> members)
    : impl_(std::make_shared<Impl>(io, std::move(members))) {}
Members::~Members() = default;

void Members::set_others(std::map<ServerId, wire::Endpoint> others) {
    if (others != impl_->members) impl_ = std::make_shared<Impl>(impl_->io, std::move(others));
}

asio::awaitable<std::map<ServerId, MemberReport>> Members::reports() {
    const auto impl = impl_;
    const auto age = impl->asked_at ? Clock::now() - *impl->asked_at : Clock::duration::max();
    if (impl->asked == 0 && age >= kAgeMax && !impl->members.empty()) ask_all();
    if (impl->asked != 0) co_await impl->done.async_wait(kAsValue);
    co_return impl->reports;
}

// --- lag -------------------------------------------------------------------------------------------------------------

void ProposalTimes::note(Clock::time_point now, Zxid proposed) {
    // The history of a new leader may be shorter than ours was.
    if (!times_.empty() && proposed < times_.back().proposed) times_.clear();
    if (!times_.empty() && proposed == times_.back().proposed) return;
    times_.push_back({now, proposed});
    if (times_.size() > kTimesMax) times_.pop_front();
}

std::chrono::milliseconds ProposalTimes::lag(Clock::time_point now, Zxid acked) const {
    const auto behind = std::ranges::upper_bound(times_, acked, {}, &Time::proposed);
    if (behind == times_.end()) return std::chrono::milliseconds(0);
    return std::chrono::duration_cast<std::chrono::milliseconds>(now - behind->seen);
}

}  // namespace zabd::admin
