#include "admin/api/long_polls.hpp"

#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

constexpr const char* kAbsentMark = "absent";

/// nullopt: the node does not exist.
using ChangeMark = std::optional<Zxid>;

struct NodeState {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    ChangeMark mark{};
    Zxid applied{};

    [[nodiscard]] bool is_after(const ChangeMark& known) const {
        if (!known) return mark.has_value();
        return mark ? *mark > *known : applied >= *known;
    }
};

asio::awaitable<NodeState> state_of_node(Services& services, const Call& call, WaitsFor watched) {
    auto query = [path = znode_path(call), identities = call.caller.identities,
                  watched](server::QueryContext& context) {
        const auto& core = context.core();
        const auto [error, node] = core.inspect().node(path, identities);
        NodeState state{.applied = core.inspect().zxid_applied()};
        if (error == wire::ErrorCode::kOk) {
            state.mark = watched == WaitsFor::kData ? node.stat.mzxid : std::max(node.stat.mzxid, node.stat.pzxid);
        } else if (error != wire::ErrorCode::kNoNode) {
            state.error = error;
        }
        return state;
    };
    co_return co_await ask(services.queries, std::move(query));
}

/// The mark of the new state; `known` if the time is up.
asio::awaitable<ChangeMark> await_change(Services& services, const Call& call, WaitsFor watched, ChangeMark known,
                                         std::chrono::milliseconds limit) {
    using enum NodeWait::Outcome;
    const auto deadline = Clock::now() + limit;
    NodeWait wait(services, call.request, http::Capacity::Use::kWaitingRead);
    wait.watch(znode_path(call), watched);
    for (bool over = limit.count() == 0;;) {
        const auto state = co_await state_of_node(services, call, watched);
        if (state.error != wire::ErrorCode::kOk) throw RequestFailed{error_reply(state.error, znode_path(call))};
        if (state.is_after(known)) co_return state.mark;
        if (over && state.applied < known)
            throw RequestFailed{error_reply(503, "NotServing",
                                            "the zxid in after is ahead of this ensemble: begin again with after=0x0")};
        if (over) co_return known;
        const auto outcome = co_await wait.next(deadline);
        if (outcome == kRefused) throw RequestFailed{too_many_waiting_reply(services.capacity)};
        over = outcome != kLookAgain;
        if (over) co_await services.gate.confirm();  // "no change" must be current too
    }
}

asio::awaitable<http::Response> read_after_change(Services& services, WaitsFor watched, Handler read, Call call) {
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
    auto reading = read(std::move(call));
    response = co_await std::move(reading);
    // The node may have changed again since the mark. Then the next wait ends at once, and nothing is missed.
    if (response.status == 200) response.headers.emplace_back("X-Zabd-Change", hex(mark.value_or(Zxid{})));
    if (response.status == 404) response.headers.emplace_back("X-Zabd-Change", kAbsentMark);
    co_return response;
}

}  // namespace

Handler long_poll(Services& services, WaitsFor watched, Handler read) {
    return [&services, watched, read = std::move(read)](Call call) {
        if (call.request.parameter("after")) return read_after_change(services, watched, read, std::move(call));
        if (call.request.parameter("wait_ms")) throw BadRequest{"wait_ms needs the parameter after; begin with 0x0"};
        return read(std::move(call));
    };
}

}  // namespace zabd::admin
