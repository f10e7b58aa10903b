// Applies transactions to the tree. Nothing else changes the tree.
//
// The same transactions in the same order give the same state and the same changes on every server and in every replay.
//
// Errors    A request that fails does so in prepare, and arrives here as an error transaction. A transaction that does
//           not fit the tree is a broken invariant and aborts (but see ApplyMode). So apply() returns false only for
//           bytes that do not decode or an unknown type: corruption, or a newer version's log.
// Use       Changes contains views into the transaction's bytes and into itself. They are valid until the bytes are
//           gone or the next apply().
// Invariant After each transaction, in both modes, it is asserted that every node is below the root, no watch fires
//           without a changed node, a failed request changes no node, and a closed session owns no ephemeral.
#pragma once

#include "base/state_images.hpp"
#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "wire/stat.hpp"
#include "wire/txns.hpp"
#include "znode/changed_nodes.hpp"
#include "znode/state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

/// A watch event to send, in the order of the list. `acl` decides which clients may see it.
struct Trigger {
    wire::EventType type = wire::EventType::kNodeCreated;
    std::string_view path;
    AclId acl = AclId::kOpen;  // of the node, before its deletion; for kNodeChildrenChanged of the parent
};

/// The result of an operation, for the reply. A multi has one for each of its operations.
struct OperationResult {
    wire::OpCode type = wire::OpCode::kError;  // of the (sub-)transaction; in a failed multi kError for all
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::string_view path;    // creates: with the sequence number, if any
    wire::Stat stat;          // creates, setData, setACL: after the operation
    std::string_view data{};  // setData, reconfig
};

struct Changes {
    std::vector<NodeChange> nodes;
    std::vector<AclImage> acls;
    std::vector<Trigger> triggers;
    std::vector<OperationResult> results;  // exactly one, except for a multi
    std::vector<std::string> paths;        // of triggers whose paths are not in the transaction
    std::vector<SessionId> dispossessed;   // owners of ephemerals that another session has deleted

    void clear();
};

/// Whether the bytes decode as a transaction. It may still be inapplicable to the state.
[[nodiscard]] bool decodes(const wire::TxnHeader& header, std::string_view body);

/// What a transaction does to one node, as far as its own bytes tell.
struct Effect {
    /// kEndSession has no path: it deletes all ephemerals of a session, and does not list them.
    enum class Kind : std::uint8_t { kCreate, kSetData, kDelete, kSetAcl, kEndSession };
    Kind kind{};
    std::string_view path{};
    wire::NullableBuffer data{};
    std::int32_t version = 0;  // kSetData
    std::int64_t owner = 0;    // kCreate
    wire::AclList acl{};       // kCreate; may be empty for the open one
};
/// Replaces `effects` by those of a transaction that decodes, in order. They point into `txn`.
wire::TxnHeader read_effects(std::string_view txn, std::vector<Effect>& effects);

/// What apply() may assume about the tree.
enum class ApplyMode : std::uint8_t {
    kExact,  // the tree is as the previous transaction left it
    /// The tree comes from a snapshot that was written while transactions were being applied, as ZooKeeper does it: any
    /// node may already be as a later transaction left it. All these transactions are replayed in order; after the last
    /// one the tree is exact. Until then, each transaction leaves its own node as it would in an exact tree:
    ///   create        An existing node, and all below it, comes from a later transaction: it is removed first. If the
    ///                 parent is missing or cannot have children, nothing is created: a later transaction removed the
    ///                 right parent. The parent's count of creations and its pzxid only rise.
    ///   delete        Removes the node and all below it, which comes from later transactions. The parent's pzxid rises
    ///                 even if the node does not exist.
    ///   setData, setACL, check   Do nothing if the node does not exist.
    ///   closeSession  Removes all ephemerals that the session still owns, listed or not.
    /// Nodes that are removed because they come from later transactions raise no event.
    kFuzzy,
};

/// Who made a transaction. It matters only at the end of a sequence counter (sequence_counter.hpp).
enum class Author : std::uint8_t {
    kByDigest,  // ZooKeeper if its digest follows the record, else zabd. Logs and backups keep that digest
    kZookeeper,
};

/// Applies one transaction. Clears `changes` first. False: the bytes do not decode, and nothing has changed.
[[nodiscard]] bool apply(const wire::TxnHeader& header, std::string_view body, State& state, Changes& changes,
                         ApplyMode mode = ApplyMode::kExact, Author author = Author::kByDigest);

/// Applies the end of a session in slices, in ApplyMode::kExact. All slices together have the effect of apply().
/// Between two of them the tree holds half a transaction, which nobody may see.
class SessionEnd {
public:
    /// The transaction must decode, and `body` must outlive the object.
    SessionEnd(const wire::TxnHeader& header, std::string_view body, const State& state);

    /// Removes up to `nodes_max` ephemerals, and stops early once their paths total `bytes_max`. Clears `changes`
    /// first. True: this was the last slice.
    bool apply_slice(State& state, Changes& changes, std::size_t nodes_max, std::size_t bytes_max);
    [[nodiscard]] const wire::TxnHeader& header() const { return header_; }

private:
    wire::TxnHeader header_;
    std::optional<wire::Decoder> listed_;  // the paths that are left, if the transaction has a list
};

}  // namespace zabd::znode
