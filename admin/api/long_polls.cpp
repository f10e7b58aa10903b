#include "admin/api/long_polls.hpp"

#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/waiting/follower.hpp"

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

/// The zxid of the last change. nullopt: there is none, or only the tree can tell what has happened.
std::optional<Zxid> last_change_in(const FeedBatch& batch) {
    std::optional<Zxid> last;
    batch.for_each([&](const wire::FeedChange& change) {
        last = change.type == wire::ChangeType::kReadAgain ? std::nullopt : std::optional(change.zxid);
    });
    return last;
}

/// The mark of the new state; `known` if the time is up.
asio::awaitable<ChangeMark> await_change(Services& services, const Call& call, WaitsFor watched, ChangeMark known,
                                         std::chrono::milliseconds limit) {
    const auto deadline = Clock::now() + limit;
    const bool deep = watched == WaitsFor::kSubtree;
    Wait wait(services, call.request, http::Capacity::Use::kWaitingRead);
    Follower follower(services, call,
                      watch_of(znode_path(call), deep ? wire::Depth::kAll : wire::Depth::kNode,
                               watched == WaitsFor::kDataAndChildren));
    for (bool over = limit.count() == 0 && !deep, changed_below = false;;) {
        const auto state = co_await state_of_node(services, call, watched);
        if (state.error != wire::ErrorCode::kOk) throw RequestFailed{error_reply(state.error, znode_path(call))};
        if (changed_below || state.is_after(known)) co_return deep ? state.applied : state.mark;
        if (over && state.applied < known)
            throw RequestFailed{error_reply(503, "NotServing",
                                            "the zxid in after is ahead of this ensemble: begin again with after=0x0")};
        if (over) co_return known;
        const bool from_known = deep && known && *known <= state.applied;
        const auto from = from_known ? *known : state.applied;
        follower.move_to({.zxid = from}, from == state.applied);
        const auto batch = co_await follower.next(wait, deadline);
        call.request.memory->reset(0);
        if (const auto last = last_change_in(batch); !deep && last > known) co_return last;
        const bool has_news = batch.failed() || !batch.entries.empty();
        changed_below = from_known && has_news;
        over = !has_news || Clock::now() >= deadline;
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
