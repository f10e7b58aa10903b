#include "recipes/subtree/walk.hpp"

#include "base/number.hpp"
#include "client/as_value.hpp"
#include "recipes/paths.hpp"
#include "recipes/subtree/child_list.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;
using client::Errc;

/// The nodes that are next, in the order of the walk, and their requests.
///
/// Each time the first one is not ready, fill() goes through them from the front, and sends what is due until the window
/// is full. New children push later nodes out of the window, which keep what they have.
class Walk::Window : public std::enable_shared_from_this<Window> {
public:
    Window(const client::Handle& client, std::string root, WalkOptions options)
        : client_(client), options_(std::move(options)) {
        insert(slots_.end(), {.path = std::move(root)});
    }

    [[nodiscard]] bool ended() const { return slots_.empty(); }
    [[nodiscard]] bool has_next() const { return !ended() && slots_.front().is_done(); }

    /// nullopt: that node is gone.
    std::optional<Visit> take() {
        auto slot = std::move(slots_.front());
        erase(slots_.begin());
        if (!slot.error) return std::move(slot.visit);
        const bool below_root = slot.visit.depth > 0;
        if (slot.error == Errc::kNoNode && (below_root || slot.stage == Stage::kChildren)) return std::nullopt;
        const bool may_skip = options_.unreadable == Unreadable::kSkip ||
                              (options_.unreadable == Unreadable::kSkipBelowRoot && below_root);
        if (slot.error != Errc::kNoAuth || !may_skip || slot.stage == Stage::kChildren)
            throw Failure{slot.error, slot.visit.path, why_unlisted(slot)};
        return Visit{std::move(slot.visit.path), slot.visit.depth, slot.visit.last_sibling, false};
    }

    asio::awaitable<void> wait_for_next() {
        const auto executor = co_await asio::this_coro::executor;
        const auto cancellation = co_await asio::this_coro::cancellation_state;
        if (!timer_) timer_.emplace(executor);
        for (fill(); !ended() && !has_next(); fill()) {
            const auto before = client_.counters();
            timer_->expires_after(client_.operation_timeout());
            const auto [woken] = co_await timer_->async_wait(client::kAsValue);
            const auto& path = slots_.front().visit.path;
            if (cancellation.cancelled() != asio::cancellation_type::none) throw Failure{woken, path};
            if (!woken && !has_received_since(before))
                throw Failure{Errc::kOperationTimeout, path, "no reply for " + path + " within the timeout"};
        }
    }

private:
    using Error = boost::system::error_code;

    static constexpr std::size_t kRequestsMax = 1000;  // ZooKeeper's globalOutstandingLimit
    static constexpr std::size_t kGuessedNameBytes = 64;
    static constexpr int kLossesMax = 3;
    static constexpr client::Millis kNoTimeout = std::chrono::days(7);  // for a request: wait_for_next() decides

    enum class Stage : std::uint8_t {
        kNamed,    // its stat and ACL are next
        kSized,    // its data and listing are next
        kListing,  // until some children can be visited
        kReady,
        kChildren,  // not a node, but those of its children that have no slot yet
    };

    struct Slot {
        Visit visit;
        Detail detail = Detail::kSizes;
        Stage stage = Stage::kNamed;
        int requests = 0;  // in flight; meanwhile it is not erased
        int losses = 0;    // of connections, during its next page
        std::error_code error{};
        std::optional<Zxid> plain_at{};  // a page of this time has stood in for the requests for its ACL and owner
        std::size_t list_bytes = 0;
        std::size_t bytes = 0;  // its share of the window
        std::unique_ptr<ChildList> list{};

        [[nodiscard]] bool is_done() const { return requests == 0 && (error || stage == Stage::kReady); }
    };
    using Place = std::list<Slot>::iterator;

    void fill() {
        // Each level of a deep and wide tree would push out a whole window.
        const auto window = options_.window_bytes / (bytes_ > 8 * options_.window_bytes ? 32 : 1);
        // If replies come one by one, to pass all waiting slots for each would take longer than the server does.
        const bool is_busy = requests_ > kRequestsMax * 3 / 4;
        std::size_t ahead = 0;
        for (auto slot = slots_.begin(); slot != slots_.end() && ahead < window && requests_ < kRequestsMax;) {
            if (is_busy && slot->requests != 0) return;
            if (slot->stage == Stage::kChildren && slot->requests == 0 && !slot->error && !slot->list->needs_page()) {
                slot = unfold(slot);
                continue;
            }
            advance(slot);
            ahead += resize(*slot++);
        }
    }

    /// Gives the next child a slot. Returns where to go on.
    Place unfold(Place parent) {
        const auto child = parent->list->take();
        if (!child) return erase(parent);
        const auto slot =
            insert(parent, {child_of(parent->visit.path, child->name), parent->visit.depth + 1, child->last});
        if (child->summary) apply(*child->summary, parent->list->stat().pzxid, *slot);
        // At once: if the caller deletes this child first, the server must search for the cursor's place.
        advance(parent);
        return slot;
    }

    static void apply(const wire::ChildSummary& summary, Zxid listed_at, Slot& slot) {
        using enum wire::ChildSummary::Kind;
        slot.visit.stat.num_children = summary.children;
        slot.visit.stat.data_length = summary.data_bytes;
        slot.list_bytes = static_cast<std::size_t>(summary.list_bytes);
        if (summary.kind == kUnreadable) slot.error = Errc::kNoAuth;
        if (summary.kind == kPlain && slot.detail == Detail::kContents) slot.plain_at = listed_at;
        if (slot.plain_at || slot.detail == Detail::kSizes) slot.stage = Stage::kSized;
    }

    void advance(Place place) {
        auto& slot = *place;
        if (slot.requests != 0 || slot.error || slot.stage == Stage::kReady) return;
        if (slot.stage == Stage::kNamed) {
            slot.stage = Stage::kSized;
            return read_acl(slot);
        }
        if (slot.stage == Stage::kSized) {
            slot.stage = Stage::kListing;
            slot.list = has_listing(slot) ? std::make_unique<ChildList>(options_.sorted) : nullptr;
            if (slot.detail == Detail::kContents) read_data(slot);
        }
        if (slot.list && slot.list->needs_page()) {
            // A reply that breaks the connection takes the later ones with it. The last try shows which one it is.
            if (slot.losses < kLossesMax - 1 || place == slots_.begin()) read_page(slot);
        } else if (slot.stage == Stage::kListing && slot.requests == 0) {
            slot.stage = Stage::kReady;
            if (!slot.list) return;
            const auto children = insert(std::next(place), {slot.visit.path, slot.visit.depth});
            children->stage = Stage::kChildren;
            children->list = std::move(slot.list);
        }
    }

    [[nodiscard]] bool has_listing(const Slot& slot) const {
        return slot.visit.depth < options_.depth_max && (slot.visit.stat.num_children != 0 || slot.visit.depth == 0);
    }

    // --- requests ---

    /// The completion handler of a request for `slot`, which passes the result to `store`.
    template <class Result, void (Window::*store)(Slot&, const Error&, Result&&)>
    auto reply_to(Slot& slot) {
        ++requests_;
        ++slot.requests;
        return asio::bind_executor(timer_->get_executor(),
                                   [weak = weak_from_this(), &slot](Error error, Result result) {
                                       const auto self = weak.lock();
                                       if (!self) return;
                                       --self->requests_;
                                       --slot.requests;
                                       if (!slot.error) (*self.*store)(slot, error, std::move(result));
                                       self->timer_->cancel();
                                   });
    }

    void read_acl(Slot& slot) {
        client_.get_acl(slot.visit.path, {kNoTimeout}, reply_to<client::NodeAcl, &Window::store_acl>(slot));
        if (slot.visit.depth == 0 || (is_zabd_ && slot.detail == Detail::kContents))
            client_.get_owner(slot.visit.path, {kNoTimeout}, reply_to<client::NodeData, &Window::store_owner>(slot));
    }

    void read_data(Slot& slot) {
        client_.get_nullable(slot.visit.path, {.timeout = kNoTimeout},
                             reply_to<client::NullableData, &Window::store_data>(slot));
    }

    void read_page(Slot& slot) {
        const auto cursor = is_zabd_ ? std::optional<std::string_view>(slot.list->cursor()) : std::nullopt;
        client_.children_page(slot.visit.path, cursor, {kNoTimeout}, reply_to<std::string, &Window::store_page>(slot));
    }

    void store_acl(Slot& slot, const Error& error, client::NodeAcl&& node) {
        if (error) slot.error = error;
        slot.visit.stat = node.stat;
        slot.visit.acl = std::move(node.acl);
        if (slot.list_bytes == 0)
            slot.list_bytes = static_cast<std::size_t>(node.stat.num_children) * kGuessedNameBytes;
    }

    void store_owner(Slot& slot, const Error& error, client::NodeData&& node) {
        if (error && error != Errc::kNoNode) slot.error = error;
        if (error) return;
        is_zabd_ = true;
        if (node.stat.czxid == slot.visit.stat.czxid)
            slot.visit.owner = parse_number<std::int64_t>(node.data).value_or(0);
    }

    void store_data(Slot& slot, const Error& error, client::NullableData&& node) {
        if (error) slot.error = error;
        slot.visit.data = std::move(node.data);
        const auto plain_at = std::exchange(slot.plain_at, std::nullopt);
        if (!plain_at) return;
        slot.visit.stat = node.stat;
        slot.visit.acl = client::open_acl();
        if (node.stat.aversion != 0 || node.stat.czxid > *plain_at) slot.stage = Stage::kNamed;  // the page is outdated
    }

    void store_page(Slot& slot, const Error& error, std::string&& reply) {
        if ((error == Errc::kConnectionLoss || error == Errc::kNotSent) && ++slot.losses < kLossesMax) return;
        const bool continues = !slot.list->cursor().empty();
        if (error) {
            slot.error = error;
        } else if (!slot.list->add(std::move(reply))) {
            slot.error = continues ? Errc::kBadArguments : Errc::kMarshallingError;
        }
        if (!slot.error) slot.losses = 0;
        if (slot.error != Errc::kBadArguments || !continues) return;
        // Another server has refused the cursor. If no child was visited yet, the listing begins again.
        slot.error = slot.stage == Stage::kChildren ? make_error_code(Errc::kConnectionLoss) : std::error_code();
        *slot.list = ChildList(options_.sorted);
    }

    static std::string why_unlisted(const Slot& slot) {
        if (!slot.list || (slot.error != Errc::kConnectionLoss && slot.error != Errc::kSystemError)) return {};
        if (slot.stage == Stage::kChildren)
            return "the connection was lost among the children of " + slot.visit.path + ": try again";
        return "cannot list the " + std::to_string(slot.visit.stat.num_children) + " children of " + slot.visit.path +
               ": ZooKeeper sends all names in one reply, which must fit into the server's free memory "
               "and the client's limit (jute.maxbuffer in zabctl.conf, reply_bytes_max in C++)";
    }

    /// A long reply counts before it is complete, but pings and new connections do not.
    [[nodiscard]] bool has_received_since(const client::Counters& before) const {
        constexpr std::uint64_t kPingBytesMax = 4096;
        const auto now = client_.counters();
        return now.answers != before.answers ||
               (now.connections == before.connections && now.bytes_received - before.bytes_received > kPingBytesMax);
    }

    // --- slots ---

    Place insert(Place before, Visit visit) {
        const auto detail = !options_.detailed || options_.detailed(visit.path) ? options_.detail : Detail::kSizes;
        return slots_.insert(before, {std::move(visit), detail});
    }

    Place erase(Place slot) {
        bytes_ -= slot->bytes;
        return slots_.erase(slot);
    }

    /// Counts what the slot has, and what it has asked for.
    std::size_t resize(Slot& slot) {
        auto bytes = slot.visit.memory_bytes();
        if (slot.list) bytes += std::max(slot.list_bytes, slot.list->bytes());
        if (slot.detail == Detail::kContents && !slot.visit.data)
            bytes += static_cast<std::size_t>(slot.visit.stat.data_length);
        bytes = std::min(bytes, options_.window_bytes);
        bytes_ += bytes - std::exchange(slot.bytes, bytes);
        return bytes;
    }

    client::Handle client_;
    WalkOptions options_;
    std::list<Slot> slots_;
    std::size_t bytes_ = 0;                    // of all slots
    std::size_t requests_ = 0;                 // in flight
    std::optional<asio::steady_timer> timer_;  // each reply cancels it
    bool is_zabd_ = false;                     // ClickHouse Keeper must not get a request with an extension
};

std::size_t Visit::memory_bytes() const {
    auto bytes = sizeof *this + path.size() + (data ? data->size() : 0);
    for (const auto& entry : acl) bytes += sizeof entry + entry.id.id.size();
    return bytes;
}

Walk::Walk(const client::Handle& client, std::string root, WalkOptions options)
    : window_(std::make_shared<Window>(client, std::move(root), std::move(options))) {}

asio::awaitable<std::optional<Visit>> Walk::next() {
    while (!window_->ended()) {
        if (!window_->has_next()) {
            co_await window_->wait_for_next();
        } else if (auto visit = window_->take()) {
            co_return visit;
        }
    }
    co_return std::nullopt;
}

asio::awaitable<std::vector<std::string>> all_paths(client::Handle client, std::string root) {
    std::vector<std::string> paths;
    Walk walk(client, std::move(root), {.sorted = true});
    while (auto visit = co_await walk.next()) paths.push_back(std::move(visit->path));
    co_return paths;
}

}  // namespace zabd::recipes::subtree
