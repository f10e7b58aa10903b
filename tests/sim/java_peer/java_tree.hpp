// The state that a ZooKeeper server has in memory: nodes by path, and sessions.
//
// Source    an independent implementation of ZooKeeper's rules. It applies transactions without any code of znode/.
// Rules     A replay may repeat transactions whose effect is already there in full or in part, because ZooKeeper takes
//           snapshots while it applies transactions. Existing nodes are not created again, missing nodes are no error,
//           and counters do not decrease.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "wire/snapshot_stream.hpp"
#include "wire/txns.hpp"
#include "znode/apply.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace zabd::sim {

struct JavaNode {
    NodeRecord stat{};  // without id, parent, name and ACL
    Bytes data{};
    std::string acl{};  // the ACL list in jute encoding; empty: open to everyone
};

class JavaTree {
public:
    /// A new tree with only the built-in nodes.
    explicit JavaTree(std::string_view config_text);

    /// `txn`: header, body and perhaps a digest.
    void apply(std::string_view txn);
    /// clear() empties the tree; take() then adds the elements of a snapshot.
    void clear();
    void take(const wire::SnapshotElement& element);

    /// The whole state with its digest, in the form that znode needs to prepare transactions.
    [[nodiscard]] std::unique_ptr<znode::State> state() const;
    [[nodiscard]] const std::map<std::string, JavaNode, std::less<>>& nodes() const { return nodes_; }
    [[nodiscard]] const std::map<SessionId, std::int32_t>& sessions() const { return sessions_; }

    /// The zxid of the last applied transaction, or a value that a role has set.
    Zxid last{};

private:
    struct Creation {
        std::string_view path;
        wire::NullableBuffer data;
        const wire::AclList& acl;
        std::int64_t owner = 0;
        std::int32_t parent_creations = 0;
    };
    void apply(const wire::TxnHeader& header, std::string_view body);
    void create(const wire::TxnHeader& header, const Creation& creation);
    void remove(std::string_view path, Zxid zxid);
    void set_data(const wire::TxnHeader& header, const wire::SetDataTxn& txn);
    void close_session(const wire::TxnHeader& header, std::string_view body);
    void apply_multi(const wire::TxnHeader& header, std::string_view body);

    std::map<std::string, JavaNode, std::less<>> nodes_;  // parents come before their children
    std::map<SessionId, std::int32_t> sessions_;
    std::map<std::int64_t, std::string> snapshot_acls_;  // of the snapshot that is being read
};

}  // namespace zabd::sim
