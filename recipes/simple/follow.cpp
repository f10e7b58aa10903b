// Positions, the read of a subtree, and its feed.
#include "recipes/feed.hpp"
#include "recipes/simple/owned.hpp"
#include "recipes/subtree/snapshot.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>

#include <exception>

namespace zabd::simple {

namespace asio = boost::asio;

namespace {

wire::Position inner_position(Position position) { return {HistoryId{position.history}, Zxid{position.zxid}}; }

Position outer_position(wire::Position position) { return {std::to_underlying(position.history), position.zxid.value}; }

Changes outer_changes(recipes::Changes inner) {
    static_assert(std::to_underlying(Change::Type::kReadAgain) == std::to_underlying(wire::ChangeType::kReadAgain));
    Changes changes{{}, outer_position(inner.position)};
    changes.list.reserve(inner.list.size());
    for (auto& one : inner.list) {
        changes.list.push_back({static_cast<Change::Type>(one.type), std::move(one.path),
                                std::move(one.data).value_or(""), one.zxid.value, one.time_ms, one.version,
                                one.ephemeral_owner});
    }
    return changes;
}

asio::awaitable<Subtree> read_snapshot(client::Handle client, std::string path) {
    recipes::subtree::Snapshot snapshot(client, std::move(path));
    Subtree subtree;
    for (;;) {
        auto node = co_await snapshot.next();
        if (!node) break;
        if (node->readable)
            subtree.nodes.emplace(std::move(node->path), outer_node({std::move(node->data).value_or(""), node->stat}));
    }
    subtree.position = outer_position(snapshot.position());
    co_return subtree;
}

}  // namespace

/// A wait that ends early leaves the feed's request running, or a program with short limits would never get a reply. Any
/// of the waiting threads takes the result.
class FeedReader {
public:
    FeedReader(const client::Handle& client, std::string path, wire::Position after)
        : shared_(std::make_shared<Shared>(client, std::move(path), after)) {}
    FeedReader(FeedReader&&) noexcept = default;
    ~FeedReader() {  // NOLINT(bugprone-exception-escape): only when memory is exhausted
        if (shared_) shared_->feed.close();
    }

    asio::awaitable<std::optional<Changes>> next(Millis limit) {
        co_await recipes::within(limit, await_outcome(shared_));
        if (auto failure = std::exchange(shared_->failure, nullptr)) std::rethrow_exception(failure);
        co_return std::exchange(shared_->changes, std::nullopt);
    }

private:
    struct Shared {
        Shared(const client::Handle& client, std::string path, wire::Position after)
            : feed(client, std::move(path), after), executor(client.get_executor()) {}

        recipes::Feed feed;
        asio::any_io_executor executor;
        recipes::Signal ended{executor};
        bool reading = false;
        std::optional<Changes> changes;
        std::exception_ptr failure;
    };

    static asio::awaitable<void> read(std::shared_ptr<Shared> shared) {
        for (const auto before = shared->feed.position().zxid; !shared->changes;) {
            auto changes = co_await shared->feed.next();
            if (changes.position.zxid != before) shared->changes = outer_changes(std::move(changes));
        }
    }
    static asio::awaitable<void> await_outcome(std::shared_ptr<Shared> shared) {
        while (!shared->changes && !shared->failure) {
            if (!std::exchange(shared->reading, true)) {
                asio::co_spawn(shared->executor, read(shared), [shared](const std::exception_ptr& failure) {
                    shared->reading = false;
                    shared->failure = failure;
                    shared->ended.notify();
                });
            }
            co_await shared->ended.wait();
        }
    }

    std::shared_ptr<Shared> shared_;
};

std::string Position::text() const { return wire::position_text(inner_position(*this)); }

Position Position::parse(std::string_view text) {
    if (const auto position = wire::parse_position(text)) return outer_position(*position);
    throw Error(Errc::kBadArguments, "'" + std::string(text) + "' is no position such as 2f3a9c0d11e84b76-0x200000007");
}

Subtree read_subtree(const Client& client, const std::string& path) {
    const auto& origin = Access::origin(client);
    return translated([&] { return origin.thread->run(read_snapshot(origin.handle, path)); });
}

struct Feed::Impl : Owned<FeedReader> {
    using Owned::Owned;
};

Feed::Feed(const Client& client, std::string path, Position after)
    : impl_(translated([&] { return std::make_shared<Impl>(client, std::move(path), inner_position(after)); })) {}

Changes Feed::next() {
    for (;;)
        if (auto changes = next(kLimitMax)) return *std::move(changes);
}

std::optional<Changes> Feed::next(Millis limit) {
    Cancellation never;
    return next(never, limit);
}

std::optional<Changes> Feed::next(Cancellation& cancellation, std::optional<Millis> limit) {
    return impl_->wait<std::optional<Changes>>(cancellation, &FeedReader::next, clamped(limit.value_or(kLimitMax)));
}

}  // namespace zabd::simple
