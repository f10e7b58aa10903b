// Makes teams take turns at requests that search the whole server, so that a loop of them cannot exhaust it.
//
// Rules     The requests of a line run one at a time, in order. After each, the line rests for as long as it has run.
// Bounds    A caller has at most kPerCallerMax requests in line, and each waits for at most kWaitMax.
// Errors    RequestFailed with 503 beyond these bounds, and when the server stops.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/router.hpp"
#include "net/http/capacity.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>

namespace zabd::admin {

class TeamTurns {
public:
    static constexpr std::ptrdiff_t kPerCallerMax = 4;
    static constexpr std::chrono::seconds kWaitMax{30};

    enum class Lines : std::uint8_t { kOnePerCaller, kOneForAll };
    explicit TeamTurns(Lines lines) : is_shared_(lines == Lines::kOneForAll) {}

    /// The turn lasts as long as the permit.
    [[nodiscard]] boost::asio::awaitable<http::Permit> take(const Call& call);

private:
    using Clock = std::chrono::steady_clock;
    struct Line {
        std::list<std::string> users;
        Clock::time_point rested_at{};
    };
    class Place;

    bool is_shared_;
    std::map<std::string, std::shared_ptr<Line>> lines_;
};

}  // namespace zabd::admin
