#include "admin/waiting/follower.hpp"

#include "admin/read_gate.hpp"
#include "admin/reply.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using wire::BatchStatus;

constexpr std::size_t kUnreservedBatchBytes = 2 << 10;  // a connection's own memory covers it
constexpr std::size_t kBatchCopiesMax = 4;              // as entries, and as JSON with two hex digits for a byte
constexpr std::chrono::milliseconds kInterruptionPause{100};

}  // namespace

struct Follower::Lookup {
    // Of the admin thread:
    http::Exchange* exchange = nullptr;  // null: nobody takes the answer
    std::optional<core::SubtreeAnswer> answer{};
    // Of the core thread:
    ConnectionId id = ConnectionId::kNone;
    bool ended = false;  // which may come before it begins
};

core::SubtreeQuery watch_of(std::string root, wire::Depth depth, bool with_lists) {
    return {.root = std::move(root),
            .request = {.scope = {.depth = depth, .values = false}},
            .as_watch = true,
            .with_lists = with_lists};
}

Follower::Follower(Services& services, const Call& call, core::SubtreeQuery query)
    : services_(services),
      caller_(std::make_shared<server::LocalClient>(call.caller)),
      exchange_(*call.request.exchange),
      memory_(call.request.memory),
      query_(std::move(query)) {
    query_.request.action = wire::SubtreeRequest::Action::kFollow;
}

Follower::~Follower() { abandon(); }

void Follower::move_to(wire::Position position, bool is_latest) {
    abandon();
    query_.request.after = position;
    caught_up_ = is_latest;
}

void Follower::ask() {
    if (!lookup_) begin(caught_up_, kUnreservedBatchBytes);
}

bool Follower::is_answered() const { return lookup_ && lookup_->answer; }

void Follower::begin(bool waits, std::size_t bytes_max) {
    ZABD_ASSERT(!lookup_);
    lookup_ = std::make_shared<Lookup>(Lookup{&exchange_});
    query_.waits = waits;
    query_.bytes_max = bytes_max;
    auto look_up = [&io = services_.io, lookup = lookup_, caller = caller_, query = query_,
                    continues = std::exchange(begun_, true)](server::CommandContext& context) mutable {
        auto deliver = [&io, lookup](core::TreeAnswer answer) mutable {
            asio::post(
                io, [lookup = std::move(lookup), answer = std::get<core::SubtreeAnswer>(std::move(answer))]() mutable {
                    lookup->answer = std::move(answer);
                    if (lookup->exchange) lookup->exchange->wake();
                });
        };
        if (lookup->ended) query.waits = false;
        lookup->id = context.look_up(*caller, std::move(query), continues, std::move(deliver));
    };
    // After the other requests that are ready, so that a crowd gets its news before it asks again.
    asio::post(services_.io, [&queries = services_.queries, look_up = std::move(look_up)]() mutable {
        queries.ask(std::move(look_up));
    });
}

void Follower::end_wait() {
    if (!lookup_ || lookup_->answer || !query_.waits) return;
    services_.queries.ask([lookup = lookup_](server::CommandContext& context) {
        lookup->ended = true;
        if (lookup->id != ConnectionId::kNone) context.end_wait(lookup->id);
    });
}

void Follower::abandon() {
    end_wait();
    if (lookup_) std::exchange(lookup_, nullptr)->exchange = nullptr;
}

asio::awaitable<FeedBatch> Follower::take() {
    ZABD_ASSERT(lookup_);
    FeedBatch batch;
    for (bool reserved = false;; reserved = true) {
        while (!lookup_->answer) co_await exchange_.wait_until(Wait::Deadline::max());
        const auto answer = *std::move(std::exchange(lookup_, nullptr)->answer);
        if (answer.error == core::kTreeWithheld) {
            batch.status = BatchStatus::kInterrupted;
            co_return batch;
        }
        if (answer.error != wire::ErrorCode::kOk) throw RequestFailed{error_reply(answer.error, query_.root)};
        batch.status = answer.head.status;
        batch.entries += answer.entries;
        query_.request.after = answer.head.position;
        caught_up_ = batch.status == BatchStatus::kComplete || batch.status == BatchStatus::kPaused;
        if (reserved || answer.bytes_wanted == 0) co_return batch;
        const auto bytes = std::max(kBatchBytes, answer.bytes_wanted);
        co_await memory_->reserve(kBatchCopiesMax * bytes);
        begin(false, bytes);
    }
}

asio::awaitable<FeedBatch> Follower::next(Wait& wait, Wait::Deadline deadline) {
    using enum Wait::Outcome;
    for (;;) {
        ask();
        for (auto outcome = kLookAgain; query_.waits && !is_answered() && outcome == kLookAgain;) {
            outcome = co_await wait.next(deadline);
            if (outcome == kRefused) throw RequestFailed{wait.refusal()};
        }
        end_wait();
        auto batch = co_await take();
        const bool lags = batch.status == BatchStatus::kMore;
        if (!batch.entries.empty() || batch.failed() || wait.is_over(lags ? Wait::Deadline::max() : deadline))
            co_return batch;
        memory_->trim(0);
        if (batch.status != BatchStatus::kInterrupted) continue;
        co_await services_.gate.confirm();
        co_await exchange_.wait_until(http::Exchange::Clock::now() + kInterruptionPause);
    }
}

}  // namespace zabd::admin
