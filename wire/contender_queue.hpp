// The queue below one path, which decides who blocks whom. A client builds it from a listing, and a zabd server keeps it
// up to date for the request of place_request.hpp.
//
// Order     by the number in the name, which comes from the parent's signed 32-bit counter. On ZooKeeper, numbers after
//           2147483647 become negative and may repeat. Then only the nodes' czxids tell which was created first.
// Rules     A writer is blocked by any earlier contender, and a reader by an earlier writer. A lease is blocked while
//           there are as many earlier leases as its limit. Nodes with other names (contenders.hpp) are ignored.
// Bounds    A change or a question takes O(log n), and one step for each contender that it unblocks. For a lease, add
//           one step for each lease beyond the limit.
#pragma once

#include "base/ids.hpp"
#include "wire/contenders.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// Where a contender stands. The name of a node that does not exist is empty.
struct Place {
    enum class State : std::uint8_t {
        kGone,
        kGranted,
        kBlocked,
        kMixed,       // see ContenderQueue::mixes_blind_dialects()
        kOtherLimit,  // a lease whose limit differs from that of an earlier one
    };
    State state = State::kGone;
    std::string holder{};   // the first contender, also if the one in question is gone
    std::string blocker{};  // the nearest contender that blocks it. No single lease blocks another
    std::string twin{};
    /// Set if the twin must be replaced. After a node that kazoo orders by number, a twin has to end in __lock__N with its
    /// contender's number. Earlier versions of go-zk fail on that name, so after their contender there is no twin.
    std::optional<std::string> better_twin{};

    static void fields(auto& self, auto&& visit) {
        visit(self.state, self.holder, self.blocker, self.twin, self.better_twin);
    }
    friend bool operator==(const Place&, const Place&) = default;
};

class ContenderQueue {
public:
    ContenderQueue() = default;
    explicit ContenderQueue(const std::vector<std::string>& children);
    /// Its orders point to its contenders.
    ContenderQueue(ContenderQueue&&) = default;
    ContenderQueue& operator=(ContenderQueue&&) = default;

    void add(std::string_view name);
    /// Returns the contenders that this may have unblocked. The views are valid until the next change.
    std::vector<std::string_view> remove(std::string_view name);

    /// False if the counter has wrapped, so that order_by_czxid() is needed. (A reader and a writer with the same number
    /// do not mean that. If the owner of Curator's write lock also takes the read lock, both have the same number.)
    [[nodiscard]] bool numbers_tell_order() const { return !wrapped_; }
    /// Contenders for which `czxid_of` gives nullopt are gone.
    void order_by_czxid(const std::function<std::optional<Zxid>(const std::string& name)>& czxid_of);

    [[nodiscard]] Place place_of(std::string_view name) const;
    /// True if there are contenders of kazoo, and contenders of Curator or go-zk without a twin. The two ignore each
    /// other's nodes, so two clients may hold the lock at the same time.
    [[nodiscard]] bool mixes_blind_dialects() const { return of_kazoo_ != 0 && hidden_from_kazoo_ != 0; }
    /// The contenders that this twin belongs to.
    [[nodiscard]] std::vector<std::string_view> owners_of(std::string_view twin) const;
    /// The contenders right after those, if this twin gives them a Place::better_twin.
    [[nodiscard]] std::vector<std::string_view> misnumbered_after(std::string_view twin) const;
    /// In order, and the leases last.
    [[nodiscard]] std::vector<Contender> contenders() const;
    [[nodiscard]] bool empty() const { return contenders_.empty(); }
    /// Of memory, roughly.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    /// The most that so many nodes add to bytes(), if their names have `name_bytes` together.
    [[nodiscard]] static std::size_t bytes_of(std::size_t nodes, std::size_t name_bytes);

private:
    struct ByName {
        using is_transparent = void;
        bool operator()(const Contender& a, const Contender& b) const { return a.name < b.name; }
        bool operator()(const Contender& a, std::string_view b) const { return a.name < b; }
        bool operator()(std::string_view a, const Contender& b) const { return a < b.name; }
    };
    struct Earlier {
        bool operator()(const Contender* a, const Contender* b) const;
    };
    using Order = std::set<const Contender*, Earlier>;

    void insert(Contender contender);
    Contender extract(std::string_view name);
    /// Adds the contender to the orders and counts that it belongs to, or removes it.
    enum class Change : std::uint8_t { kAdd, kRemove };
    void index(const Contender& contender, Change change);
    void assign_twin(std::string_view twin);
    [[nodiscard]] std::vector<std::string_view> unblocked_without(const Contender& removed) const;
    [[nodiscard]] std::optional<std::string> better_twin(const Contender& own) const;
    [[nodiscard]] Place::State state_of_lease(const Contender& own) const;

    std::set<Contender, ByName> contenders_;
    std::set<std::string, std::less<>> twins_;
    Order all_;  // without the leases
    Order writers_;
    Order of_go_zk_;
    Order numbered_for_kazoo_;
    Order leases_;
    std::map<std::size_t, std::size_t> leases_by_limit_;  // how many tell each limit
    std::size_t of_kazoo_ = 0;
    std::size_t hidden_from_kazoo_ = 0;
    std::size_t bytes_ = 0;
    bool wrapped_ = false;
};

}  // namespace zabd::wire
