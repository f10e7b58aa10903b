#include "recipes/subtree/snapshot.hpp"

#include "recipes/attempts.hpp"
#include "recipes/subtree/requests.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <deque>
#include <functional>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;
using boost::system::error_code;
using client::Errc;
using wire::BatchStatus;

namespace {

constexpr std::size_t kUsualPageBytes = 256 << 10;
constexpr client::Millis kPageNeverTimesOut = std::chrono::days(7);  // as a request: it may wait for earlier pages
constexpr unsigned kLossesMax = 8;                                   // without a new node in between
constexpr client::Millis kPausePerLoss{50};

}  // namespace

/// The replies for one snapshot in the server. A small subtree takes one request.
class Snapshot::Pages : public std::enable_shared_from_this<Pages> {
public:
    struct Reply {
        error_code error;
        std::string body;
    };

    Pages(const Snapshot& snapshot, const asio::any_io_executor& executor)
        : client_(snapshot.client_),
          root_(snapshot.root_),
          scope_(snapshot.scope_),
          window_bytes_(snapshot.window_bytes_),
          executor_(executor) {}
    Pages(const Pages&) = delete;
    Pages& operator=(const Pages&) = delete;
    ~Pages() {  // NOLINT(bugprone-exception-escape): only when memory is exhausted
        if (!ended_) send_close(client_, root_, id_);
    }

    asio::awaitable<Reply> next() {
        using enum wire::SubtreeRequest::Action;
        const auto ahead = taken_ == 0 ? 1 : std::max<std::size_t>(window_bytes_ / page_bytes_, 1);
        for (; !ended_ && asked_ < taken_ + ahead; ++asked_) {
            auto done = [weak = weak_from_this()](error_code error, std::string body) {
                if (const auto self = weak.lock()) self->add({error_of_reply(error, body), std::move(body)});
            };
            client_.subtree(root_, {asked_ == 0 ? kFirstPage : kNextPage, id_, scope_},
                            {.timeout = asked_ == 0 ? client::Millis() : kPageNeverTimesOut},
                            asio::bind_executor(executor_, std::move(done)));
        }
        if (replies_.empty()) arrived_.expires_after(client_.operation_timeout());
        while (replies_.empty()) {
            const auto [woken] = co_await arrived_.async_wait(as_value);
            if (!woken && replies_.empty()) co_return Reply{Errc::kOperationTimeout, {}};
        }
        ++taken_;
        auto reply = std::move(replies_.front());
        replies_.pop_front();
        co_return reply;
    }
    /// Whether the session has expired since the first request. Those that were waiting then fail with kNotSent.
    [[nodiscard]] bool outlived_session() const { return client_.counters().sessions_lost != sessions_lost_; }

private:
    void add(Reply reply) {
        const auto head = wire::decoded<wire::BatchHead>(std::string_view(reply.body).substr(reply.error ? 0 : 4));
        ended_ = ended_ || reply.error == Errc::kUnimplemented || (head && head->status != BatchStatus::kMore);
        page_bytes_ = std::max(reply.body.size(), kUsualPageBytes);
        replies_.push_back(std::move(reply));
        arrived_.cancel();
    }

    client::Handle client_;
    std::string root_;
    wire::Scope scope_;
    std::size_t window_bytes_;
    std::size_t page_bytes_ = kUsualPageBytes;  // of the last one
    asio::any_io_executor executor_;
    std::int64_t id_ = new_request_id();
    std::uint64_t sessions_lost_ = client_.counters().sessions_lost;
    asio::steady_timer arrived_{executor_};  // each reply cancels it
    std::deque<Reply> replies_;
    std::size_t asked_ = 0;
    std::size_t taken_ = 0;
    bool ended_ = false;  // in the server
};

void Snapshot::Prefix::add(std::string_view entry) {
    ++nodes;
    hash = hash * 0x9e3779b97f4a7c15 + std::hash<std::string_view>()(entry);
}

Snapshot::Snapshot(const client::Handle& client, std::string root, wire::Scope scope, std::size_t window_bytes)
    : client_(client), root_(std::move(root)), scope_(scope), window_bytes_(window_bytes) {}

Snapshot::~Snapshot() = default;

asio::awaitable<std::optional<Visit>> Snapshot::next() {
    for (;;) {
        while (!entries_.empty())
            if (auto visit = take_entry()) co_return visit;
        if (complete_ && read_.nodes < returned_.nodes) fail(Errc::kSnapshotLost, root_);
        if (complete_) co_return std::nullopt;
        co_await read_page();
    }
}

asio::awaitable<void> Snapshot::read_page() {
    if (!pages_) pages_ = std::make_shared<Pages>(*this, co_await asio::this_coro::executor);
    auto [error, body] = co_await pages_->next();
    page_ = std::move(body);
    wire::Decoder in(page_);
    wire::BatchHead head;
    in.get_int();
    wire::decode(in, head);
    if (!error && in.failed()) error = Errc::kMarshallingError;
    if (!error && head.status == BatchStatus::kNoAuth) error = Errc::kNoAuth;
    if (!error && (head.status == BatchStatus::kMore || head.status == BatchStatus::kComplete)) {
        entries_ = in.rest();
        complete_ = head.status == BatchStatus::kComplete;
        position_ = head.position;
        co_return;
    }
    const bool expired = error == Errc::kSessionExpired || (error == Errc::kNotSent && pages_->outlived_session());
    pages_.reset();  // also before a throw, or another call of next() would skip this page
    read_ = {};
    if (error && error != Errc::kConnectionLoss && !expired) fail(error, root_);
    if (++losses_ > kLossesMax) fail(error ? error : error_code(make_error_code(Errc::kSnapshotLost)), root_);
    co_await pause_for(kPausePerLoss * (losses_ - 1) * losses_);
}

std::optional<Visit> Snapshot::take_entry() {
    wire::Decoder in(entries_);
    wire::SubtreeNode node;
    wire::decode(in, node);
    if (in.failed()) fail(Errc::kMarshallingError, root_);
    read_.add(entries_.substr(0, entries_.size() - in.rest().size()));
    entries_ = in.rest();
    if (read_.nodes == returned_.nodes && read_.hash != returned_.hash) fail(Errc::kSnapshotLost, root_);
    if (read_.nodes <= returned_.nodes) return std::nullopt;
    returned_ = read_;
    losses_ = 0;
    return Visit{.path = wire::absolute_path(root_, node.path),
                 .depth = static_cast<std::size_t>(std::ranges::count(node.path, '/')),
                 .readable = node.readable,
                 .stat = node.stat,
                 .acl = std::move(node.acl),
                 .data = std::optional<std::string>(node.data),
                 .owner = node.owner};
}

}  // namespace zabd::recipes::subtree
