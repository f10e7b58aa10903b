// Decides whether a caller could read a node at an earlier zxid, and still may.
//
// Why       The log does not say which ACL a node had when it was set or deleted. The tree does, unless that ACL has been
//           replaced since, or the node is gone. So this remembers when that last happened to a path.
// Format    A table of fixed size, indexed by a hash of the path. Paths that share an entry may cause a doubt, but never
//           a wrong verdict. A node that is deleted with the open ACL leaves no trace.
// Rules     A node that is gone is judged by the ACL with which it was deleted. This process knows that only of the
//           deletions that it has applied itself. Earlier changes of ACLs can be learned from the log.
#pragma once

#include "base/ids.hpp"
#include "core/state_machine.hpp"
#include "znode/acl_rules.hpp"
#include "znode/acl_table.hpp"
#include "znode/apply.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace zabd::core {

class AclChanges {
public:
    /// Transactions up to `zxid` are not known.
    explicit AclChanges(Zxid zxid) { forget(zxid); }

    void forget(Zxid zxid) { deletions_known_after_ = sets_known_after_ = zxid; }
    /// A node was deleted that had another ACL than the open one.
    void note_deletion(Zxid zxid, const znode::Trigger& deletion, const znode::AclTable& acls);
    /// In any order.
    void note_set(Zxid zxid, std::string_view path);
    /// All sets after `zxid` are noted.
    void know_sets_after(Zxid zxid) { sets_known_after_ = std::min(sets_known_after_, zxid); }
    [[nodiscard]] Zxid sets_known_after() const { return sets_known_after_; }
    /// No ACL was set after the returned zxid.
    [[nodiscard]] Zxid last_set() const { return std::max(last_set_, deletions_known_after_); }

    enum class Verdict : std::uint8_t { kReadable, kHidden, kDoubt };
    struct Question {
        const znode::State& state;
        znode::Permissions& permissions;
        Zxid zxid;             // after sets_known_after()
        bool deletes = false;  // the transaction does, so a node with its czxid may have replaced another
    };
    struct Judgement {
        Verdict verdict = Verdict::kReadable;
        std::string_view path{};  // of the highest node that is not readable
    };
    /// For all nodes from `root` down to `path`, which existed at the question's zxid.
    [[nodiscard]] Judgement judge(const Question& question, std::string_view root, std::string_view path) const;
    /// For the node that the transaction has created with `acl`. An empty list is the open one.
    [[nodiscard]] Verdict judge_created(const Question& question, std::string_view path,
                                        const wire::AclList& acl) const;

private:
    struct Entry {
        Zxid set_at;
        Zxid deleted_at;
        znode::SharedAcl deleted_with;  // by all deletions after `mixed_until`
        Zxid mixed_until;
    };
    [[nodiscard]] Entry& entry_for(std::string_view path);
    [[nodiscard]] const Entry& entry_of(std::string_view path) const;
    /// `node` is at `path` now, if any is.
    [[nodiscard]] Verdict judge_one(const Question& question, std::string_view path, const znode::Node* node) const;

    std::vector<Entry> entries_;  // empty until one is needed
    Zxid deletions_known_after_;
    Zxid sets_known_after_;
    Zxid last_set_;
};

}  // namespace zabd::core
