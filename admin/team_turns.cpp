#include "admin/team_turns.hpp"

#include "admin/reply.hpp"

#include <algorithm>
#include <optional>

namespace zabd::admin {

class TeamTurns::Place {
public:
    Place(std::shared_ptr<Line> line, const std::string& user)
        : line_(std::move(line)), entry_(line_->users.insert(line_->users.end(), user)) {}
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() {
        if (const auto now = Clock::now(); begun_) line_->rested_at = now + (now - *begun_);
        line_->users.erase(entry_);
    }

    [[nodiscard]] bool try_begin() {
        if (entry_ == line_->users.begin() && Clock::now() >= line_->rested_at) begun_ = Clock::now();
        return begun_.has_value();
    }

private:
    std::shared_ptr<Line> line_;
    std::list<std::string>::iterator entry_;
    std::optional<Clock::time_point> begun_;
};

boost::asio::awaitable<http::Permit> TeamTurns::take(const Call& call) {
    constexpr std::chrono::milliseconds kPoll{20};
    const auto busy = [](std::string_view why) { return RequestFailed{error_reply(503, "TooManyWaiting", why)}; };
    std::erase_if(lines_, [now = Clock::now()](const auto& named) {
        return named.second->users.empty() && now >= named.second->rested_at;
    });
    const auto& user = call.caller.user;
    auto& line = lines_[is_shared_ ? "" : user];
    if (!line) line = std::make_shared<Line>();
    if (std::ranges::count(line->users, user) >= kPerCallerMax)
        throw busy("too many such requests of this caller are in flight: send one at a time");

    const auto place = std::make_shared<Place>(line, user);
    auto& exchange = *call.request.exchange;
    for (const auto deadline = Clock::now() + kWaitMax; !place->try_begin();) {
        if (Clock::now() >= deadline || exchange.must_answer())
            throw busy("earlier requests of this kind are still running: try again, or ask another member");
        co_await exchange.wait_until(Clock::now() + kPoll);
    }
    co_return place;
}

}  // namespace zabd::admin
