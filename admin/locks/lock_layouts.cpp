#include "admin/locks/lock_layouts.hpp"

#include "recipes/queue_entries.hpp"
#include "wire/contender_queue.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace zabd::admin {
namespace {

using recipes::QueueForm;
using wire::Contender;
using wire::Dialect;
using wire::Share;
using Limits = std::map<std::string, std::size_t>;

constexpr std::string_view kReady = "ready";          // node that marks a double barrier as open
constexpr std::string_view kLeaseBase = "lease-";     // lease of a Curator semaphore
constexpr std::string_view kMember = "-member";       // member of a double barrier of zabd's client
constexpr std::string_view kKazooLock = "-__lock__";  // suffix of a semaphore's path: the node with its queue
constexpr std::string_view kClaims = "-locks";        // suffix of a queue's path: the node with its claims
constexpr std::string_view kTaken = "taken";          // claims of kazoo's LockingQueue
constexpr std::string_view kEntry = "entry-";         // entry of a kazoo queue

std::string_view parent_of(std::string_view path) {
    const auto slash = path.rfind('/');
    return slash == 0 ? path.substr(0, 1) : path.substr(0, slash);
}
std::string_view base_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool is_sequence(std::string_view digits) {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    return digits.size() >= 10 && std::ranges::all_of(digits.substr(digits.starts_with('-') ? 1 : 0), is_digit);
}

/// For example entry-100-0000000007: sorting the names gives the order of the queue.
bool is_kazoo_entry(std::string_view name) {
    if (!name.starts_with(kEntry)) return false;
    name.remove_prefix(kEntry.size());
    return name.size() > 4 && name[3] == '-' && is_sequence(name.substr(4));
}

std::optional<QueueForm> queue_form_of(std::string_view name) {
    for (const auto form : {QueueForm::kPlain, QueueForm::kPriority, QueueForm::kDelay})
        if (recipes::parse_entry(form, name)) return form;
    return std::nullopt;
}

bool is_lease(std::string_view name) {
    const auto at = name.rfind(kLeaseBase);
    return at != std::string_view::npos && (at == 0 || name.starts_with("_c_")) &&
           is_sequence(name.substr(at + kLeaseBase.size()));
}

bool is_member(std::string_view name) {
    return name.starts_with("_c_") && name.ends_with(kMember) &&
           is_id(name.substr(3, name.size() - 3 - kMember.size()));
}

/// Names that only recipes use, so the node counts even if it is not ephemeral or not readable.
bool is_unmistakable(std::string_view name, const Contender& contender) {
    return contender.dialect == Dialect::kKazoo || name.starts_with("_c_");
}

/// The children of one node that can belong to a recipe.
struct Siblings {
    std::vector<LockNode> contenders;
    std::vector<std::string> twins;  // names
    std::vector<LockNode> leases;
    std::vector<LockNode> ids;      // ephemeral nodes whose name is only a random id
    std::vector<LockNode> members;  // members of a double barrier of zabd's client
    std::vector<LockNode> entries;
    std::vector<LockNode> kazoo_entries;
    std::vector<LockNode> claims;  // ephemeral nodes with the name of an entry
    std::optional<QueueForm> form;
    std::size_t unlisted = 0;
    bool ready = false;
    bool taken = false;  // the node for claims of a kazoo LockingQueue exists
};

/// The result points into `nodes`.
std::unordered_map<std::string_view, const LockNode*> by_name(const std::vector<LockNode>& nodes) {
    std::unordered_map<std::string_view, const LockNode*> named;
    for (const auto& node : nodes) named.emplace(base_of(node.path), &node);
    return named;
}

bool older(const LockNode& a, const LockNode& b) { return std::tie(a.czxid, a.path) < std::tie(b.czxid, b.path); }

std::vector<LockEntry> entries_of(std::vector<LockNode> nodes) {
    std::ranges::sort(nodes, older);
    std::vector<LockEntry> entries;
    entries.reserve(nodes.size());
    for (auto& node : nodes) entries.push_back({std::move(node), LockEntry::Mode::kNone});
    return entries;
}

// --- locks -----------------------------------------------------------------------------------------------------------

wire::ContenderQueue queue_of(const std::vector<LockNode>& nodes, const std::vector<std::string>& twins = {}) {
    wire::ContenderQueue queue(twins);
    for (const auto& node : nodes) queue.add(base_of(node.path));
    if (queue.numbers_tell_order()) return queue;
    const auto named = by_name(nodes);
    queue.order_by_czxid([&](const std::string& name) { return named.at(name)->czxid; });
    return queue;
}

/// In Curator, the owner of a write lock can also acquire the read lock. That contender has the write lock's number and
/// does not wait for it.
bool holds(const wire::ContenderQueue& queue, const Contender& contender, const Contender& first) {
    const auto blocker = queue.place_of(contender.name).blocker;
    return blocker.empty() ||
           (blocker == first.name && contender.share == Share::kShared && contender.number == first.number);
}

bool any_name_has(const std::vector<Contender>& line, std::string_view base) {
    return std::ranges::any_of(line, [&](const Contender& c) { return c.name.find(base) != std::string::npos; });
}

LockKind kind_of(const std::vector<Contender>& line) {
    const auto shares = [](const Contender& c) { return c.share == Share::kShared; };
    if (std::ranges::any_of(line, shares) || any_name_has(line, "__WRIT__")) return LockKind::kReadWriteLock;
    const auto elects = [](const Contender& c) { return c.name.starts_with("n_"); };
    if (any_name_has(line, "latch-") || std::ranges::any_of(line, elects)) return LockKind::kElection;
    return LockKind::kLock;
}

std::string_view layout_of(const std::vector<Contender>& line) {
    switch (line.front().dialect) {
        case Dialect::kKazoo: return "kazoo";
        case Dialect::kZooKeeper: return "zookeeper";
        default: return "curator";
    }
}

LockView lock_view_of(std::string path, const std::vector<LockNode>& nodes, const wire::ContenderQueue& queue) {
    const auto line = queue.contenders();
    LockView view{
        .path = std::move(path), .kind = kind_of(line), .layout = layout_of(line), .holders = {}, .waiting = {}};
    const auto named = by_name(nodes);
    for (const auto& contender : line) {
        LockEntry entry{*named.at(contender.name), LockEntry::Mode::kNone};
        if (view.kind == LockKind::kReadWriteLock)
            entry.mode = contender.share == Share::kShared ? LockEntry::Mode::kRead : LockEntry::Mode::kWrite;
        (holds(queue, contender, line.front()) ? view.holders : view.waiting).push_back(std::move(entry));
    }
    return view;
}

/// Contenders that do not see each other are in separate queues.
std::vector<LockView> lock_views_of(const std::string& path, const Siblings& family) {
    const auto& nodes = family.contenders;
    const auto queue = queue_of(nodes, family.twins);
    if (!queue.mixes_blind_dialects()) return {lock_view_of(path, nodes, queue)};
    const auto is_kazoo = [](const LockNode& node) {
        return wire::parse_contender(base_of(node.path))->dialect == Dialect::kKazoo;
    };
    std::vector<LockNode> of_kazoo;
    std::vector<LockNode> others;
    std::ranges::partition_copy(nodes, std::back_inserter(of_kazoo), std::back_inserter(others), is_kazoo);
    return {lock_view_of(path, others, queue_of(others)), lock_view_of(path, of_kazoo, queue_of(of_kazoo))};
}

// --- semaphores ------------------------------------------------------------------------------------------------------

/// An owner creates its lease while it is first in the queue, and may then have to wait. Such a lease does not count
/// yet.
LockView semaphore_of(std::string path, std::string_view layout, std::vector<LockNode> leases,
                      const std::vector<LockNode>& queue, std::optional<std::size_t> limit) {
    LockView view{
        .path = std::move(path), .kind = LockKind::kSemaphore, .layout = layout, .holders = {}, .waiting = {}};
    std::ranges::sort(leases, older);
    const auto named = by_name(queue);
    const auto line = queue_of(queue).contenders();
    for (const auto& contender : line) view.waiting.push_back({*named.at(contender.name), LockEntry::Mode::kNone});
    if (!view.waiting.empty() && !leases.empty() && view.waiting.front().node.session != SessionId::kNone) {
        const auto& first = view.waiting.front().node;
        if (leases.back().session == first.session && leases.back().czxid > first.czxid) {
            leases.pop_back();
            if (!leases.empty()) view.limit = leases.size();
        }
    }
    if (limit) view.limit = limit;
    if (limit && leases.size() > *limit) leases.resize(*limit);
    view.holders = entries_of(std::move(leases));
    return view;
}

// --- barriers and queues ---------------------------------------------------------------------------------------------

LockView barrier_of(std::string path, std::string_view layout, std::vector<LockNode> members, bool open) {
    LockView view{.path = std::move(path), .kind = LockKind::kBarrier, .layout = layout, .holders = {}, .waiting = {}};
    (open ? view.holders : view.waiting) = entries_of(std::move(members));
    return view;
}

/// `names` are the entries in the order of the queue. The node of a claim shows who claimed the entry, and when.
LockView queue_of(std::string path, std::string_view layout, const std::vector<std::string>& names,
                  const std::vector<LockNode>& entries, const std::vector<LockNode>& claims) {
    LockView view{.path = std::move(path), .kind = LockKind::kQueue, .layout = layout, .holders = {}, .waiting = {}};
    const auto entry_named = by_name(entries);
    const auto claim_named = by_name(claims);
    for (const auto& name : names) {
        const auto claim = claim_named.find(name);
        if (claim != claim_named.end()) {
            view.holders.push_back({*claim->second, LockEntry::Mode::kNone});
        } else {
            view.waiting.push_back({*entry_named.at(name), LockEntry::Mode::kNone});
        }
    }
    return view;
}

std::vector<std::string> names_of(const std::vector<LockNode>& nodes) {
    std::vector<std::string> names;
    names.reserve(nodes.size());
    for (const auto& node : nodes) names.emplace_back(base_of(node.path));
    std::ranges::sort(names);
    return names;
}

}  // namespace

bool is_id(std::string_view name) {
    const auto hex_or_dash = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || c == '-';
    };
    if (!std::ranges::all_of(name, hex_or_dash)) return false;
    const auto dashes = std::ranges::count(name, '-');
    const bool uuid = name.size() == 36 && dashes == 4 && name[8] == '-' && name[13] == '-' && name[18] == '-';
    return (name.size() == 32 && dashes == 0) || uuid;
}

bool is_persistent_recipe_name(std::string_view name) {
    if (name.empty() || name.back() < '0' || name.back() > '9') return false;  // quick, for most of the tree
    if (const auto contender = wire::parse_contender(name)) return is_unmistakable(name, *contender);
    return is_lease(name) || is_kazoo_entry(name) || queue_form_of(name);
}

bool is_recipe_name(std::string_view name) {
    return is_id(name) || is_member(name) || wire::parse_contender(name) || wire::is_twin(name) ||
           is_persistent_recipe_name(name);
}

std::string_view name_of(LockKind kind) {
    switch (kind) {
        case LockKind::kLock: break;
        case LockKind::kReadWriteLock: return "read_write_lock";
        case LockKind::kSemaphore: return "semaphore";
        case LockKind::kElection: return "election";
        case LockKind::kBarrier: return "barrier";
        case LockKind::kQueue: return "queue";
    }
    return "lock";
}

struct LockFinder::Impl {
    std::map<std::string, Siblings, std::less<>> families;  // by the path of the parent
    std::unordered_set<std::string> seen;

    [[nodiscard]] const Siblings* family(const std::string& path) const {
        const auto found = families.find(path);
        return found == families.end() ? nullptr : &found->second;
    }
    Siblings& family_of(const LockNode& node) { return families[std::string(parent_of(node.path))]; }
    [[nodiscard]] bool curator_semaphore(const std::string& path) const {
        const auto* leases = family(path + "/leases");
        return leases != nullptr && !leases->leases.empty();
    }
    [[nodiscard]] bool kazoo_semaphore(const std::string& path) const {
        const auto* own = family(path);
        const auto* queue = family(path + std::string(kKazooLock));
        const bool leases = own != nullptr && !own->ids.empty() && !own->ready;
        return leases && own->contenders.empty() && (queue == nullptr || !queue->contenders.empty());
    }
    [[nodiscard]] bool part_of_semaphore(const std::string& path, const Limits& limits) const;
    [[nodiscard]] std::vector<LockNode> contenders_below(const std::string& path) const {
        const auto* queue = family(path);
        return queue ? queue->contenders : std::vector<LockNode>{};
    }
    void find_at(const std::string& path, const Siblings& own, const Limits& limits,
                 std::vector<LockView>& found) const;
    void find_queues_at(const std::string& path, const Siblings& own, std::vector<LockView>& found) const;
};

LockFinder::LockFinder() : impl_(std::make_unique<Impl>()) {}
LockFinder::~LockFinder() = default;
LockFinder::LockFinder(LockFinder&&) noexcept = default;

void LockFinder::add(LockNode node) {
    auto& impl = *impl_;
    if (!impl.seen.insert(node.path).second) return;
    const auto name = base_of(node.path);
    const bool ephemeral = node.session != SessionId::kNone;
    if (const auto contender = wire::parse_contender(name)) {
        if (ephemeral || is_unmistakable(name, *contender)) impl.family_of(node).contenders.push_back(std::move(node));
    } else if (wire::is_twin(name)) {
        impl.family_of(node).twins.emplace_back(name);
    } else if (is_lease(name)) {
        impl.family_of(node).leases.push_back(std::move(node));
    } else if (is_member(name)) {
        impl.family_of(node).members.push_back(std::move(node));
    } else if (name == kReady) {
        impl.family_of(node).ready = true;
    } else if (name == kTaken) {
        impl.family_of(node).taken = true;
    } else if (ephemeral && is_id(name)) {
        impl.family_of(node).ids.push_back(std::move(node));
    } else if (is_kazoo_entry(name)) {
        auto& family = impl.family_of(node);
        (ephemeral ? family.claims : family.kazoo_entries).push_back(std::move(node));
    } else if (const auto form = queue_form_of(name)) {
        auto& family = impl.family_of(node);
        if (!ephemeral) family.form = form;
        (ephemeral ? family.claims : family.entries).push_back(std::move(node));
    }
}

void LockFinder::set_unlisted(const std::string& path, std::size_t children) {
    impl_->families[path].unlisted = children;
}

std::vector<std::string> LockFinder::markers_wanted() const {
    const auto child = [](std::string_view parent, std::string_view name) {
        return std::string(parent == "/" ? "" : parent) + "/" + std::string(name);
    };
    std::vector<std::string> paths;
    for (const auto& [path, family] : impl_->families) {
        if (!family.ids.empty() || !family.members.empty()) paths.push_back(child(path, kReady));
        if (!family.kazoo_entries.empty()) paths.push_back(child(parent_of(path), kTaken));
    }
    return paths;
}

std::vector<std::string> LockFinder::limits_wanted() const {
    std::vector<std::string> paths;
    for (const auto& [path, family] : impl_->families)
        if (impl_->kazoo_semaphore(path)) paths.push_back(path);
    return paths;
}

bool LockFinder::Impl::part_of_semaphore(const std::string& path, const Limits& limits) const {
    const std::string above(parent_of(path));
    if (base_of(path) == "locks" && curator_semaphore(above)) return true;
    if (!path.ends_with(kKazooLock)) return false;
    const auto semaphore = path.substr(0, path.size() - kKazooLock.size());
    return limits.contains(semaphore) && kazoo_semaphore(semaphore);
}

void LockFinder::Impl::find_at(const std::string& path, const Siblings& own, const Limits& limits,
                               std::vector<LockView>& found) const {
    if (!own.contenders.empty() && !part_of_semaphore(path, limits))
        std::ranges::move(lock_views_of(path, own), std::back_inserter(found));
    if (!own.leases.empty() && base_of(path) == "leases") {
        std::string above(parent_of(path));
        auto queue = contenders_below(above + "/locks");
        found.push_back(semaphore_of(std::move(above), "curator", own.leases, queue, std::nullopt));
    }
    const auto limit = limits.find(path);
    if (limit != limits.end() && kazoo_semaphore(path))
        found.push_back(
            semaphore_of(path, "kazoo", own.ids, contenders_below(path + std::string(kKazooLock)), limit->second));
    if (!own.members.empty() || (own.ready && !own.ids.empty())) {
        auto members = own.members;
        members.insert(members.end(), own.ids.begin(), own.ids.end());
        const bool kazoo = own.members.empty() && base_of(own.ids.front().path).size() == 32;
        found.push_back(barrier_of(path, kazoo ? "kazoo" : "curator", std::move(members), own.ready));
    }
    find_queues_at(path, own, found);
}

void LockFinder::Impl::find_queues_at(const std::string& path, const Siblings& own,
                                      std::vector<LockView>& found) const {
    const auto claims_at = [&](const std::string& claims_path) {
        const auto* family_of_claims = family(claims_path);
        return family_of_claims ? family_of_claims->claims : std::vector<LockNode>{};
    };
    if (!own.entries.empty()) {
        const auto entries = recipes::parse_entries(*own.form, names_of(own.entries));
        std::vector<std::string> names;
        names.reserve(entries.size());
        for (const auto& entry : entries) names.push_back(entry.name);
        found.push_back(queue_of(path, "curator", names, own.entries, claims_at(path + std::string(kClaims))));
        found.back().unlisted = own.unlisted;
    }
    if (own.kazoo_entries.empty()) return;
    // A kazoo LockingQueue has two child nodes, one for entries and one for claims.
    const auto* above = family(std::string(parent_of(path)));
    const bool locking = base_of(path) == "entries" && above != nullptr && above->taken;
    const std::string top(locking ? parent_of(path) : std::string_view(path));
    const auto claims = locking ? claims_at(top + "/taken") : std::vector<LockNode>{};
    found.push_back(queue_of(top, "kazoo", names_of(own.kazoo_entries), own.kazoo_entries, claims));
    found.back().unlisted = own.unlisted;
}

std::vector<LockView> LockFinder::find(const std::map<std::string, std::size_t>& limits) const {
    std::vector<LockView> found;
    for (const auto& [path, family] : impl_->families) impl_->find_at(path, family, limits, found);
    std::ranges::stable_sort(found, {}, &LockView::path);
    return found;
}

}  // namespace zabd::admin
