// Turns the committed log into the entries of one feed (wire/feed.hpp).
//
// Rules     Every entry comes from the log, whether the feed is a moment or minutes behind. So a feed keeps nothing but
//           its cursor, and a slow reader costs no memory.
// Bounds    A call looks at about a thousand transactions. It stops at the last one that may concern the subtree.
#pragma once

#include "core/context.hpp"
#include "core/feeds/acl_changes.hpp"
#include "core/feeds/committed_log.hpp"
#include "wire/feed.hpp"
#include "znode/apply.hpp"
#include "znode/event_replay_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

struct FeedCursor {
    Zxid read{};     // all entries up to here are written
    Zxid scouted{};  // if above `read`: the log up to here has been searched for changes of ACLs

    /// The zxid after which the cursor needs the log.
    [[nodiscard]] Zxid needed() const { return std::max(read, scouted); }
};

class ChangeReader {
public:
    /// The references outlive this.
    ChangeReader(const CoreContext& core, CommittedLog& log, AclChanges& acl_changes,
                 const znode::EventReplayBuffer& replay_buffer)
        : core_(core), log_(log), acl_changes_(acl_changes), replay_buffer_(replay_buffer) {}

    struct Asked {
        std::string_view root;
        wire::Scope scope;
        znode::Identities identities;
        /// Whether there is memory for the entries of a transaction of this size.
        std::function<bool(std::size_t bytes)> fits;
        bool as_watch = false;  // this and the next as in SubtreeQuery
        bool with_lists = false;
    };
    enum class Stop : std::uint8_t {
        kComplete,   // the cursor is at the applied zxid
        kEnough,     // for one turn
        kAwaitsLog,  // FeedCursor::needed() has to be read
        kNoSpace,
        kNoAuth,  // for the root
    };
    /// Appends the entries of whole transactions to `entries`, and advances the cursor. The state is consistent.
    [[nodiscard]] Stop read(const Asked& asked, FeedCursor& cursor, std::string& entries);

private:
    /// No transaction after the returned zxid concerns the subtree.
    [[nodiscard]] Zxid last_change(std::string_view root, const znode::Node* node) const;
    /// Lets AclChanges know all ACLs that were set after the cursor.
    [[nodiscard]] Stop scout(FeedCursor& cursor);
    /// If other tenants were in force after the cursor, it moves on to that change, and the caller has to read again.
    void skip_former_tenants(const Asked& asked, FeedCursor& cursor, std::string& entries) const;
    /// Leaves those of the transaction's effects in effects_ that are in the scope, and that no tenant hides.
    [[nodiscard]] wire::TxnHeader select(const LogRecord& record, const Asked& asked, znode::Permissions& permissions);
    void write(const wire::TxnHeader& header, const Asked& asked, znode::Permissions& permissions, bool checks_acls,
               std::string& entries) const;

    CoreContext core_;
    CommittedLog& log_;
    AclChanges& acl_changes_;
    const znode::EventReplayBuffer& replay_buffer_;
    std::vector<znode::Effect> effects_;  // scratch
};

}  // namespace zabd::core
