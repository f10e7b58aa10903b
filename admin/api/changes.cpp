// GET /api/v1/changes/PATH: the feed of a subtree, as a long poll or as Server-Sent Events.
#include "admin/api/tree_reads.hpp"
#include "admin/body.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/waiting/follower.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

struct FeedOptions {
    std::optional<wire::Position> after;  // nullopt: from now on
    std::chrono::milliseconds wait{};
    Format format = Format::kAuto;
};

/// EventSource reconnects with the first URL, so the header overrides the parameter.
FeedOptions parse_feed_options(const http::Request& request) {
    Parameters parameters(request);
    FeedOptions wanted;
    auto after = parameters.text("after");
    if (const auto last_id = request.header("last-event-id"); !last_id.empty()) after = last_id;
    if (after) wanted.after = wire::parse_position(*after);
    if (after && !wanted.after)
        throw BadRequest{
            "after and Last-Event-ID must be a position from an earlier answer or X-Zabd-Position, not a zxid"};
    wanted.wait = std::chrono::milliseconds(parameters.number("wait_ms", 0, kWaitMsMax).value_or(kWaitMsDefault));
    wanted.format = format_parameter(parameters);
    parameters.finish();
    return wanted;
}

asio::awaitable<wire::Position> position_now(Services& services, const Call& call) {
    const TreeReader reader(services.queries, call);
    SnapshotReader snapshot(reader, znode_path(call), {.depth = wire::Depth::kNode, .values = false});
    const auto page = co_await snapshot.next_page(*call.request.memory);
    call.request.memory->reset(0);
    co_return page.head.position;
}

/// A batch as JSON. Followers of one subtree mostly get the same batch one after the other, so the last small one is kept.
class BatchTexts {
public:
    struct Batch {
        std::string root;
        Format format{};
        HistoryId history{};
        std::string entries;
        bool operator==(const Batch&) const = default;
    };
    struct Transaction {
        std::string position;
        std::string json;
    };

    void for_each(Batch batch, const auto& visit) {
        constexpr std::size_t kKeptBytesMax = 128 << 10;
        if (batch.entries.empty()) return;
        if (batch != batch_) {
            transactions_ = transactions_of(batch);
            batch_ = std::move(batch);
        }
        for (const auto& transaction : transactions_) visit(transaction.position, transaction.json);
        if (batch_.entries.size() > kKeptBytesMax) static_cast<void>(std::exchange(*this, {}));
    }

private:
    static std::vector<Transaction> transactions_of(const Batch& batch) {
        std::vector<Transaction> transactions;
        std::string changes;
        wire::FeedChange first;
        const auto finish = [&] {
            if (changes.empty()) return;
            const auto position = wire::position_text({batch.history, first.zxid});
            transactions.push_back({position, transaction_text(first, position, std::exchange(changes, {}))});
        };
        const bool whole = wire::for_each_entry<wire::FeedChange>(batch.entries, [&](const wire::FeedChange& change) {
            if (change.zxid != first.zxid) finish();
            if (changes.empty()) first = change;
            changes.append(changes.empty() ? "" : ",").append(change_text(batch.root, change, batch.format));
        });
        ZABD_ASSERT(whole);
        finish();
        return transactions;
    }

    Batch batch_;
    std::vector<Transaction> transactions_;
};

class ChangeFeed {
public:
    ChangeFeed(Services& services, std::shared_ptr<BatchTexts> texts, Call call, const FeedOptions& wanted)
        : services_(services),
          texts_(std::move(texts)),
          call_(std::move(call)),
          root_(znode_path(call_)),
          wanted_(wanted) {
        follower_.move_to(*wanted.after, false);
    }

    /// Throws RequestFailed if the feed cannot go on.
    asio::awaitable<void> read(Clock::time_point deadline) {
        batch_ = co_await follower_.next(wait_, deadline);
        if (batch_.failed() && batch_.entries.empty()) throw RequestFailed{failure()};
    }

    [[nodiscard]] http::Response poll_reply() {
        auto text = fmt::format(R"({{"position":"{}","transactions":[)", wire::position_text(follower_.position()));
        take_transactions([&](std::string_view, std::string_view transaction) {
            text.append(text.ends_with('[') ? "" : ",").append(transaction);
        });
        text += "]}";
        return json_text_reply(std::move(text));
    }

    /// Throws RequestFailed if too many requests wait.
    void admit_stream() {
        if (!wait_.admit()) throw RequestFailed{wait_.refusal()};
    }
    /// After the first read().
    asio::awaitable<void> stream(http::Stream& out) {
        using std::chrono::milliseconds;
        const auto silence_max = std::clamp(wanted_.wait, milliseconds(100), milliseconds(kWaitMsDefault));
        std::optional<http::Response> refusal;
        while (!refusal) {
            const bool quiet = batch_.entries.empty();
            auto events = quiet ? position_event() : transaction_events();
            co_await send(out, events);
            if (quiet && wait_.is_over(Clock::time_point::max())) co_return;
            if (call_.request.exchange->must_answer()) co_return;
            try {
                co_await read(Clock::now() + silence_max);
            } catch (const RequestFailed& failed) {
                refusal = failed.response;
            } catch (const http::NoMemory& lack) {
                refusal = no_memory_reply(lack);
            }
        }
        auto end = fmt::format("event: end\ndata: {}\n", refusal->body);  // the body ends its line
        co_await send(out, end);
    }

private:
    [[nodiscard]] http::Response failure() const {
        if (batch_.status == wire::BatchStatus::kNoAuth) return error_reply(wire::ErrorCode::kNoAuth, root_);
        const auto message = [&](std::string_view why) {
            return fmt::format("{}: {}. Read the subtree again, and continue from its {}",
                               wire::position_text(follower_.position()), why, kPositionHeader);
        };
        if (batch_.status == wire::BatchStatus::kTooOld)
            return error_reply(410, "TooOld", message("the log no longer has the changes after this position"));
        return error_reply(409, "OtherHistory",
                           message("this position is mistyped, of another ensemble, or from before a restore"));
    }

    /// Passes the position and the JSON of each transaction in the batch.
    void take_transactions(const auto& visit) {
        texts_->for_each({root_, wanted_.format, follower_.position().history, std::exchange(batch_, {}).entries},
                         visit);
    }

    [[nodiscard]] std::string transaction_events() {
        std::string text;
        take_transactions([&](std::string_view position, std::string_view transaction) {
            text.append("event: transaction\nid: ").append(position);
            text.append("\ndata: ").append(transaction).append("\n\n");
        });
        return text;
    }

    [[nodiscard]] std::string position_event() const {
        return fmt::format("event: position\nid: {0}\ndata: {{\"position\":\"{0}\"}}\n\n",
                           wire::position_text(follower_.position()));
    }

    /// Frees the text afterwards.
    asio::awaitable<void> send(http::Stream& out, std::string& text) const {
        text.shrink_to_fit();
        call_.request.memory->reset(text.size());
        co_await out.write(text);
        call_.request.memory->reset(0);
        std::string().swap(text);
    }

    Services& services_;
    std::shared_ptr<BatchTexts> texts_;
    Call call_;
    std::string root_;
    FeedOptions wanted_;
    Wait wait_{services_, call_.request, http::Capacity::Use::kWaitingRead};
    Follower follower_{services_, call_, {.root = root_}};
    FeedBatch batch_;
};

asio::awaitable<http::Response> get_changes(Services& services, std::shared_ptr<BatchTexts> texts, Call call) {
    auto wanted = parse_feed_options(call.request);
    const bool streams = call.request.header("accept").contains("text/event-stream");
    const auto deadline = streams || !wanted.after ? Clock::now() : Clock::now() + wanted.wait;
    if (!call.linearizable) co_await services.gate.confirm();  // or a member that lags would not know the position
    if (!wanted.after) wanted.after = co_await position_now(services, call);
    const auto feed = std::make_shared<ChangeFeed>(services, std::move(texts), std::move(call), wanted);
    if (streams) feed->admit_stream();
    co_await feed->read(deadline);
    if (!streams) co_return feed->poll_reply();
    http::Response response;
    response.content_type = "text/event-stream";
    response.stream = [feed](http::Stream& out) { return feed->stream(out); };
    co_return response;
}

}  // namespace

void add_change_routes(Router& router, Services& services) {
    router.add(reading_state({"GET", "/api/v1/changes*", kReadsNodes,
                              std::bind_front(get_changes, std::ref(services), std::make_shared<BatchTexts>())}));
}

}  // namespace zabd::admin
