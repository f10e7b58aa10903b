// The finder of a priority or delay queue, where a new entry may come first. It lists the names once, and then follows
// the events of a persistent watch. It lists again only if it may have missed some.
#include "recipes/paths.hpp"
#include "recipes/queue_finder.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <tuple>

namespace zabd::recipes {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::EventType;

constexpr std::size_t kQueueEventsMax = 16'384;  // that wait while the consumer works on an entry

/// Rounded down, so that an entry is never due too early.
std::int64_t ms_now() {
    return std::chrono::floor<client::Millis>(std::chrono::system_clock::now().time_since_epoch()).count();
}

struct ComesFirst {
    /// After 2147483647, ZooKeeper's numbers are negative.
    static auto key(const QueueEntry& entry) {
        return std::tuple(entry.rank, static_cast<std::uint32_t>(entry.number), std::string_view(entry.name));
    }
    bool operator()(const QueueEntry& a, const QueueEntry& b) const { return key(a) < key(b); }
};

class QueueMirror final : public EntryFinder {
public:
    QueueMirror(const client::Handle& client, QueueLayout layout) : EntryFinder(client, std::move(layout)) {}

    asio::awaitable<QueueSight> look(Deadline deadline) override {
        const auto& paths = layout();
        for (;;) {
            while (const auto event = watch_.poll()) apply(*event);
            if (!listed_) {
                co_await list(deadline);
                continue;
            }
            if (free_.empty() || !is_due(*free_.begin())) co_return QueueSight();
            const auto name = free_.begin()->name;
            client::MultiRead reads;
            reads.get(child_of(paths.path, name)).get(paths.line_path);
            if (paths.has_claims()) reads.children(child_of(paths.lock_path, name));
            auto results = co_await read(std::move(reads), deadline);
            auto& entry = results[0];
            if (entry.error == Errc::kNoNode) {
                entry_changed(name, /*exists=*/false);
                continue;
            }
            throw_if(entry.error, child_of(paths.path, name));
            if (paths.has_claims() && results[2].error != Errc::kNoNode) {
                claim_changed(name, /*exists=*/true);
                continue;
            }
            const std::size_t clients = results[1].stat.num_children;
            co_return QueueSight{.entry = FreeEntry{name, std::move(entry.data), entry.stat},
                                 .clients_in_line = clients,
                                 .has_enough = paths.form == QueueForm::kPriority && free_.size() > clients};
        }
    }

    asio::awaitable<void> wait(Deadline deadline) override {
        if (!free_.empty() && is_due(*free_.begin())) co_return;
        if (!free_.empty()) deadline = std::min(deadline, deadline_in(client::Millis(free_.begin()->rank - ms_now())));
        const auto event = co_await next_until(watch_, deadline);
        if (event) apply(*event);
    }

    // The events tell the first, and are needed in spite of the second.
    void got_entry() override {}
    void stand_back() override {}

private:
    [[nodiscard]] bool is_due(const QueueEntry& entry) const {
        return layout().form != QueueForm::kDelay || entry.rank <= ms_now();
    }

    /// Events from before the listing do no harm, because all later ones follow them.
    asio::awaitable<void> list(Deadline deadline) {
        if (!watch_.open()) watch_ = co_await watch_queue(kQueueEventsMax, deadline);
        client::Children locks;
        if (layout().has_claims()) locks = co_await list_below(layout().lock_path, deadline);
        const auto children = co_await list_below(layout().path, deadline);
        free_.clear();
        claims_.clear();
        for (const auto& name : locks.names) claim_changed(name, /*exists=*/true);
        for (const auto& name : children.names) entry_changed(name, /*exists=*/true);
        listed_ = true;
    }

    void apply(const client::Event& event) {
        if (event.type != EventType::kCreated && event.type != EventType::kDeleted) {
            if (event.path.empty() && makes_stale(event)) listed_ = false;
            return;
        }
        const auto parent = parent_of(event.path);
        const auto name = event.path.substr(event.path.rfind('/') + 1);
        if (parent == layout().path) entry_changed(name, event.type == EventType::kCreated);
        if (parent == layout().lock_path) claim_changed(name, event.type == EventType::kCreated);
    }

    void entry_changed(const std::string& name, bool exists) {
        auto entry = parse_entry(layout().form, name);
        if (!entry) return;
        if (const auto claim = claims_.find(name); claim != claims_.end()) {
            claim->second = exists;
        } else if (exists) {
            free_.insert(*std::move(entry));
        } else {
            free_.erase(*entry);
        }
    }

    void claim_changed(const std::string& name, bool exists) {
        auto entry = parse_entry(layout().form, name);
        if (!entry) return;
        if (exists) {
            claims_.try_emplace(name, free_.erase(*entry) != 0);
        } else if (const auto claim = claims_.extract(name); claim && claim.mapped()) {
            free_.insert(*std::move(entry));
        }
    }

    client::Watch watch_;
    bool listed_ = false;
    std::set<QueueEntry, ComesFirst> free_;
    std::map<std::string, bool> claims_;  // whether the claim's entry exists
};

}  // namespace

std::unique_ptr<EntryFinder> make_queue_mirror(const client::Handle& client, QueueLayout layout) {
    return std::make_unique<QueueMirror>(client, std::move(layout));
}

}  // namespace zabd::recipes
