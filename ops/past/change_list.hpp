// The last changes of a subtree. If they are grouped, a recursive delete is one entry.
//
// The log has no record of a recursive delete. So a delete absorbs the deletes below its node that its session made
// directly before it. If their transactions check the same ancestor, as those of ops/subtree do, pauses and the
// session's other writes do not matter. Otherwise either of these ends the group.
#pragma once

#include "ops/past/past.hpp"

#include <map>
#include <utility>

namespace zabd::ops::past {

class ChangeList {
public:
    explicit ChangeList(const PastQuery& query) : grouped_(query.grouped), text_bytes_max_(query.bytes_max) {}

    /// `checked`: the first path that its transaction checks, or empty. `tree_nodes`: how many nodes there are now.
    void add(PastChange change, std::string_view checked, std::size_t tree_nodes);
    /// Oldest first. `count` is at most kPastChangesMax.
    [[nodiscard]] std::vector<PastChange> last(std::size_t count = kPastChangesMax) const;
    [[nodiscard]] std::int64_t total() const { return dropped_ + std::ssize(entries_); }

private:
    using Author = std::pair<SessionId, std::string>;  // with the checked ancestor
    struct Entry {
        PastChange change;
        std::int64_t begin_ms = 0;
    };
    using Entries = std::map<std::pair<Author, std::size_t>, Entry>;  // with a serial number
    void erase(Entries::iterator entry);

    bool grouped_;
    std::size_t text_bytes_max_;  // holds while there are more than kPastChangesMax entries
    std::size_t text_bytes_ = 0;
    Entries entries_;
    std::map<std::size_t, Entries::iterator> by_serial_;
    std::size_t serial_ = 0;
    std::size_t kept_max_ = kPastChangesMax;
    std::int64_t dropped_ = 0;
};

}  // namespace zabd::ops::past
