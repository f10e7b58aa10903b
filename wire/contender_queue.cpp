#include "wire/contender_queue.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

namespace zabd::wire {
namespace {

bool number_repeats(const Contender& a, const Contender& b) {
    return a.number == b.number && (a.share == b.share || a.number == std::numeric_limits<std::int32_t>::max());
}

/// nullptr: none of `order` comes before `own`, which need not be in it.
const Contender* nearest_before(const auto& order, const Contender& own) {
    const auto next = order.lower_bound(&own);
    return next == order.begin() ? nullptr : *std::prev(next);
}

}  // namespace

/// The name counts too, so that the order does not depend on that of a listing.
bool ContenderQueue::Earlier::operator()(const Contender* a, const Contender* b) const {
    return std::tie(a->czxid, a->number, a->share, a->name) < std::tie(b->czxid, b->number, b->share, b->name);
}

ContenderQueue::ContenderQueue(const std::vector<std::string>& children) {
    for (const auto& child : children) add(child);
}

std::size_t ContenderQueue::bytes_of(std::size_t nodes, std::size_t name_bytes) {
    constexpr std::size_t kNodeBytes = 240;
    return nodes * kNodeBytes + 2 * name_bytes;
}

// --- changes ---------------------------------------------------------------------------------------------------------

void ContenderQueue::add(std::string_view name) {
    if (is_twin(name)) {
        if (twins_.emplace(name).second) bytes_ += bytes_of(1, name.size());
        return assign_twin(name);
    }
    auto contender = parse_contender(name);
    if (!contender) contender = parse_lease(name);
    if (contender && !contenders_.contains(name)) insert(*std::move(contender));
}

std::vector<std::string_view> ContenderQueue::remove(std::string_view name) {
    if (contenders_.contains(name)) return unblocked_without(extract(name));
    if (const auto twin = twins_.find(name); twin != twins_.end()) {
        twins_.erase(twin);
        bytes_ -= bytes_of(1, name.size());
        assign_twin(name);
    }
    return {};
}

void ContenderQueue::order_by_czxid(const std::function<std::optional<Zxid>(const std::string&)>& czxid_of) {
    for (const auto& listed : contenders()) {
        auto contender = extract(listed.name);
        const auto czxid = czxid_of(contender.name);
        if (!czxid) continue;
        contender.czxid = *czxid;
        insert(std::move(contender));
    }
}

void ContenderQueue::insert(Contender contender) {
    const auto begin = std::string(kTwinPrefix).append(contender.name, 0, kUniquePrefixBytes);
    const auto twin = twins_.lower_bound(begin);
    const bool has_twin =
        contender.name.size() > kUniquePrefixBytes && twin != twins_.end() && twin->starts_with(begin);
    contender.twin = has_twin ? *twin : "";
    bytes_ += bytes_of(1, contender.name.size());
    const auto& own = *contenders_.insert(std::move(contender)).first;

    const auto& order = own.share == Share::kLease ? leases_ : all_;
    const auto next = order.lower_bound(&own);
    wrapped_ = wrapped_ || own.number < 0 || (next != order.end() && number_repeats(own, **next)) ||
               (next != order.begin() && number_repeats(own, **std::prev(next)));
    index(own, Change::kAdd);
}

Contender ContenderQueue::extract(std::string_view name) {
    const auto found = contenders_.find(name);
    ZABD_ASSERT(found != contenders_.end());
    index(*found, Change::kRemove);
    bytes_ -= bytes_of(1, name.size());
    return std::move(contenders_.extract(found).value());
}

void ContenderQueue::index(const Contender& contender, Change change) {
    const auto enter = [&](Order& order) {
        const bool done = change == Change::kAdd ? order.insert(&contender).second : order.erase(&contender) != 0;
        ZABD_ASSERT(done);
    };
    const auto count = [&](std::size_t& number) { return change == Change::kAdd ? ++number : --number; };
    if (contender.share == Share::kLease) {
        enter(leases_);
        if (contender.limit && count(leases_by_limit_[*contender.limit]) == 0) leases_by_limit_.erase(*contender.limit);
        return;
    }
    const auto dialect = contender.dialect;
    const auto& twin = contender.twin;
    enter(all_);
    if (contender.share == Share::kExclusive) enter(writers_);
    if (dialect == Dialect::kGoZk) enter(of_go_zk_);
    if (dialect == Dialect::kKazoo || (!twin.empty() && !twin.ends_with(kFirstPlace))) enter(numbered_for_kazoo_);
    if (dialect == Dialect::kKazoo) count(of_kazoo_);
    if ((dialect == Dialect::kCurator || dialect == Dialect::kGoZk) && twin.empty()) count(hidden_from_kazoo_);
}

void ContenderQueue::assign_twin(std::string_view twin) {
    const auto owners = owners_of(twin);
    for (const auto& name : std::vector<std::string>(owners.begin(), owners.end())) insert(extract(name));
}

std::vector<std::string_view> ContenderQueue::unblocked_without(const Contender& removed) const {
    std::vector<std::string_view> names;
    if (removed.share == Share::kLease) {
        for (const auto& [limit, count] : leases_by_limit_) {
            if (limit == 0 || limit > leases_.size()) continue;
            const auto beyond = static_cast<std::ptrdiff_t>(leases_.size() - limit);
            names.emplace_back((*std::next(leases_.rbegin(), beyond))->name);
        }
        return names;
    }
    auto next = all_.lower_bound(&removed);
    if (next == all_.end() || nearest_before(writers_, removed)) return names;
    if ((*next)->share == Share::kExclusive && next == all_.begin()) names.emplace_back((*next)->name);
    if (removed.share != Share::kExclusive) return names;
    for (; next != all_.end() && (*next)->share == Share::kShared; ++next) names.emplace_back((*next)->name);
    return names;
}

// --- questions -------------------------------------------------------------------------------------------------------

Place ContenderQueue::place_of(std::string_view name) const {
    Place place;
    if (!all_.empty()) place.holder = (*all_.begin())->name;
    const auto own = contenders_.find(name);
    if (own == contenders_.end()) return place;
    if (own->share == Share::kLease) return {.state = state_of_lease(*own)};
    const auto* blocker = nearest_before(own->share == Share::kShared ? writers_ : all_, *own);
    if (blocker) place.blocker = blocker->name;
    place.twin = own->twin;
    if (mixes_blind_dialects()) {
        place.state = Place::State::kMixed;
        return place;
    }
    place.state = blocker ? Place::State::kBlocked : Place::State::kGranted;
    place.better_twin = better_twin(*own);
    return place;
}

std::optional<std::string> ContenderQueue::better_twin(const Contender& own) const {
    if (!own.twin.ends_with(kFirstPlace)) return std::nullopt;
    if (nearest_before(of_go_zk_, own)) return "";
    if (!nearest_before(numbered_for_kazoo_, own)) return std::nullopt;
    return own.twin.substr(0, own.twin.size() - kFirstPlace.size()) + own.name.substr(own.name.size() - kNumberDigits);
}

Place::State ContenderQueue::state_of_lease(const Contender& own) const {
    if (!own.limit) return Place::State::kOtherLimit;
    std::size_t of_other_limits = 0;
    for (const auto& [limit, count] : leases_by_limit_) of_other_limits += limit != own.limit ? count : 0;
    auto up_to_own = leases_.size();
    for (auto later = leases_.rbegin(); *later != &own; ++later, --up_to_own)
        if ((*later)->limit && (*later)->limit != own.limit) --of_other_limits;
    if (of_other_limits != 0) return Place::State::kOtherLimit;
    return up_to_own <= *own.limit ? Place::State::kGranted : Place::State::kBlocked;
}

std::vector<std::string_view> ContenderQueue::owners_of(std::string_view twin) const {
    ZABD_ASSERT(twin.size() > kTwinPrefix.size() + kUniquePrefixBytes);
    const auto prefix = twin.substr(kTwinPrefix.size(), kUniquePrefixBytes);
    std::vector<std::string_view> names;
    for (auto at = contenders_.lower_bound(prefix); at != contenders_.end() && at->name.starts_with(prefix); ++at)
        names.emplace_back(at->name);
    return names;
}

std::vector<std::string_view> ContenderQueue::misnumbered_after(std::string_view twin) const {
    std::vector<std::string_view> names;
    for (const auto owner : owners_of(twin))
        if (const auto next = all_.upper_bound(&*contenders_.find(owner)); next != all_.end() && better_twin(**next))
            names.emplace_back((*next)->name);
    return names;
}

std::vector<Contender> ContenderQueue::contenders() const {
    std::vector<Contender> ordered;
    ordered.reserve(contenders_.size());
    for (const auto* order : {&all_, &leases_})
        for (const auto* contender : *order) ordered.push_back(*contender);
    return ordered;
}

}  // namespace zabd::wire
