#include "server/admin/api/long_polls.hpp"

#include "client/as_value.hpp"
#include "server/admin/api/tree_reads.hpp"
#include "server/admin/ask.hpp"
#include "server/admin/body.hpp"
#include "server/admin/long_poll_limiter.hpp"
#include "server/admin/reply.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <expected>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

constexpr const char* kAbsentMark = "absent";
constexpr std::chrono::seconds kUnservedMax{2};  // longer than an election; after that the member may be stale

/// nullopt: the node does not exist.
using ChangeMark = std::optional<Zxid>;

struct PollResult {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    ChangeMark mark{};
    Zxid applied{};
    bool serving = false;

    [[nodiscard]] bool is_after(const ChangeMark& known) const {
        if (!known) return mark.has_value();
        return mark ? *mark > *known : applied >= *known;
    }
};

asio::awaitable<PollResult> poll_node(Services& services, const Call& call, Watched watched) {
    auto query = [path = znode_path(call), identities = call.caller.identities,
                  watched](server::QueryContext& context) {
        const auto& core = context.core();
        const auto [error, node] = core.inspect().node(path, identities);
        PollResult polled{.applied = core.inspect().zxid_applied(), .serving = core.inspect().status().serving};
        if (error == wire::ErrorCode::kOk) {
            polled.mark = watched == Watched::kData ? node.stat.mzxid : std::max(node.stat.mzxid, node.stat.pzxid);
        } else if (error != wire::ErrorCode::kNoNode) {
            polled.error = error;
        }
        return polled;
    };
    co_return co_await ask(services.queries, std::move(query));
}

/// The mark of the new state; `known` if the time is up.
asio::awaitable<std::expected<ChangeMark, http::Response>> await_change(Services& services, const Call& call,
                                                                        Watched watched, ChangeMark known,
                                                                        std::chrono::milliseconds limit) {
    auto served = Clock::now();
    const auto deadline = served + limit;
    asio::steady_timer pause(services.io);
    LongPollLimiter::Permit permit;
    for (;;) {
        const auto polled = co_await poll_node(services, call, watched);
        if (polled.error != wire::ErrorCode::kOk)
            co_return std::unexpected(error_reply(polled.error, znode_path(call)));
        if (polled.is_after(known)) co_return polled.mark;
        const auto now = Clock::now();
        if (polled.serving) served = now;
        const bool over = now >= deadline || call.request.hung_up();
        if (now - served >= kUnservedMax || (over && (!polled.serving || polled.applied < known)))
            co_return std::unexpected(
                error_reply(503, "NotServing", "this server has no quorum or lags behind: try another member"));
        if (over) co_return known;
        if (!permit) permit = services.waiting_reads.try_acquire();
        if (!permit) co_return std::unexpected(services.waiting_reads.full_reply());
        pause.expires_at(std::min<Clock::time_point>(deadline, now + kPollInterval));
        co_await pause.async_wait(client::kAsValue);
    }
}

asio::awaitable<http::Response> read_after_change(Services& services, Watched watched, Handler read, Call call) {
    Parameters parameters(call.request);
    const auto known = parameters.text("after") == kAbsentMark ? ChangeMark() : parameters.zxid("after");
    const std::chrono::milliseconds limit{parameters.number("wait_ms", 0, kWaitMsMax).value_or(kWaitMsDefault)};
    call.request.query.erase("after");
    call.request.query.erase("wait_ms");
    auto trial = read(call);  // rejects an invalid request before the wait
    auto response = co_await std::move(trial);
    if (response.status == 400) co_return response;
    static_cast<void>(std::exchange(response, {}));  // an assignment would keep the memory of its body
    call.request.memory->reset(0);

    const auto mark = co_await await_change(services, call, watched, known, limit);
    if (!mark) co_return mark.error();
    auto reading = read(std::move(call));
    response = co_await std::move(reading);
    // The node may have changed again since the mark. Then the next wait ends at once, and nothing is missed.
    if (response.status == 200) response.headers.emplace_back("X-Zabd-Change", hex(mark->value_or(Zxid{})));
    if (response.status == 404) response.headers.emplace_back("X-Zabd-Change", kAbsentMark);
    co_return response;
}

}  // namespace

Handler long_poll(Services& services, Watched watched, Handler read) {
    return [&services, watched, read = std::move(read)](Call call) {
        if (call.request.parameter("after")) return read_after_change(services, watched, read, std::move(call));
        if (call.request.parameter("wait_ms")) throw BadRequest{"wait_ms needs the parameter after; begin with 0x0"};
        return read(std::move(call));
    };
}

}  // namespace zabd::admin
