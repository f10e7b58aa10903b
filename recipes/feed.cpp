#include "recipes/feed.hpp"

#include "recipes/subtree/requests.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/detached.hpp>

#include <limits>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;
using wire::BatchStatus;

Feed::Feed(const client::Handle& client, std::string path, Position after, wire::Scope scope)
    : client_(client),
      path_(std::move(path)),
      scope_(scope),
      position_(after),
      id_(subtree::new_request_id()),
      watch_(client.make_watch(std::numeric_limits<std::size_t>::max())) {}  // the server's window bounds it

Feed::~Feed() { close(); }  // NOLINT(bugprone-exception-escape): only when memory is exhausted

void Feed::close() {
    if (!watch_.open()) return;
    watch_.close();
    subtree::send_close(client_, path_, id_);
}

wire::SubtreeRequest Feed::request() const { return {wire::SubtreeRequest::Action::kFollow, id_, scope_, position_}; }

/// A member refuses a position that it has not applied. It has applied all that this client has seen.
client::ReadOptions Feed::options() { return {.watch = &watch_, .linearizable = position_.zxid > client_.last_zxid()}; }

void Feed::refresh() {
    if (asked_) client_.subtree(path_, request(), options(), asio::detached);
}

asio::awaitable<bool> Feed::ask() {
    if (std::exchange(pauses_, true)) co_await pause_for(backoff_.next());
    const auto asked = request();
    const auto with = options();
    const auto [failed, body] = co_await client_.subtree(path_, asked, with, as_value);
    const auto error = subtree::error_of_reply(failed, body);
    if (!error) co_return true;
    if (error == Errc::kSystemError || !is_retryable(error)) fail(error, path_);
    if (error == Errc::kSessionExpired) {
        const auto [ended] = co_await client_.connected({}, as_value);
        if (ended != Errc::kOperationTimeout) throw_if(ended, path_);
    }
    co_return false;
}

asio::awaitable<Changes> Feed::next() {
    if (!asked_) asked_ = co_await ask();
    while (asked_) {
        const auto [error, event] = co_await watch_.next(as_value);
        throw_if(error, path_);
        if (event.type == client::kFeedBatch) co_return handle_batch(event.batch);
        if (event.type == client::kIdentityAdded) refresh();
        asked_ = event.state == client::State::kConnected;
    }
    co_return Changes{.position = position_};
}

Changes Feed::handle_batch(std::string_view batch) {
    wire::Decoder in(batch);
    wire::BatchHead head;
    wire::decode(in, head);
    Changes changes;
    // A new request makes the server repeat what was on its way.
    const bool valid = wire::for_each_entry<wire::FeedChange>(in.rest(), [&](const wire::FeedChange& change) {
        if (change.zxid <= position_.zxid) return;
        changes.list.push_back({change.type, wire::absolute_path(path_, change.path), change.zxid, change.time_ms,
                                std::optional<std::string>(change.data), change.version, change.ephemeral_owner});
    });
    asked_ = valid && (head.status == BatchStatus::kMore || head.status == BatchStatus::kComplete);
    if (in.failed() || !valid || head.status > BatchStatus::kNoAuth) fail(Errc::kMarshallingError, path_);
    if (head.status == BatchStatus::kTooOld) fail(Errc::kPositionTooOld, path_);
    if (head.status == BatchStatus::kOtherHistory) fail(Errc::kOtherHistory, path_);
    if (head.status == BatchStatus::kNoAuth) fail(Errc::kNoAuth, path_);
    if (head.position.zxid >= position_.zxid) position_ = head.position;
    if (head.status != BatchStatus::kInterrupted) {
        changes.state = head.status == BatchStatus::kComplete ? Changes::State::kCurrent : Changes::State::kBehind;
        pauses_ = false;
        backoff_.reset();
    }
    changes.position = position_;
    return changes;
}

}  // namespace zabd::recipes
