// A state read from ZooKeeper's files: a snapshot, which was written while transactions were being applied, and all
// transactions since the snapshot was begun.
//
// Use       add() every element, then load(), then replay() each transaction that follows, then finish(). The state is
//           exact only when every transaction that the snapshot may have seen is replayed (znode::ApplyMode::kFuzzy).
// Rules     Sessions keep the passwords that ZooKeeper computes.
// Errors    The object must not be used after a function has returned false.
#pragma once

#include "core/full_state.hpp"
#include "core/snapshot_state.hpp"
#include "wire/txns.hpp"

#include <cstddef>
#include <optional>
#include <string_view>

namespace zabd::core {

class ImportedState {
public:
    /// False: the element does not fit the earlier ones.
    [[nodiscard]] bool add(wire::SnapshotElement&& element);
    [[nodiscard]] std::uint64_t memory_bytes_loaded() const { return loading_.memory_bytes(); }
    /// Call it after the last element, with the zxid of the snapshot. False: there is no root node.
    [[nodiscard]] bool load(Zxid zxid);
    /// In place of the two above, for a state that is complete already.
    void load(znode::State state, session::Table sessions, Zxid zxid);
    /// For transactions of zabd: only sessions that were opened up to `zxid` have ZooKeeper's passwords.
    void limit_zookeeper_passwords(Zxid zxid) { zookeeper_until_ = zxid; }
    /// False: the bytes are not a transaction.
    [[nodiscard]] bool replay(const wire::TxnHeader& header, std::string_view body,
                              znode::Author author = znode::Author::kByDigest);
    /// Does what ZooKeeper does before it serves: deletes the ephemerals of sessions that are not open, and sets each
    /// quota's statistics to the real usage. Returns how many ephemerals were deleted.
    std::size_t finish();
    /// In place of finish(): ends all sessions, forgets the members, and moves the state to `zxid`.
    std::size_t begin_timeline(Zxid zxid);

    [[nodiscard]] Zxid zxid() const { return zxid_; }
    [[nodiscard]] const znode::State& state() const { return *state_; }
    [[nodiscard]] const session::Table& sessions() const { return sessions_; }

    void for_each_images(const ImagesVisitor& visit) const { visit_full_state(*state_, sessions_, zxid_, visit); }

private:
    void replay_session(const wire::TxnHeader& header, std::string_view body);
    void refresh_quota_statistics();

    SnapshotState loading_{true, [](SessionId) { return true; }};
    std::optional<znode::State> state_;
    session::Table sessions_;
    Zxid zxid_;
    Zxid zookeeper_until_ = kZxidUnknown;
    StateImages images_;      // scratch
    znode::Changes changes_;  // scratch
};

}  // namespace zabd::core
