// Keeps a restore from reviving credentials: finds the revocations that an archive has after the restored state, and
// repeats them there.
//
// Rules     - The end of every history counts that was written later, also of one that was restored in between.
//           - A token that is missing from a later state of the same history has ended, because no other can be deleted.
//           - A certificate that was added after its subject's last revocation stays admitted. It may be a member's.
//           - The result depends only on the state and on the revocations. So members that are restored one by one get the
//             same, or else are refused (new_history.hpp).
#pragma once

#include "core/imported_state.hpp"
#include "storage/backup/history_chain.hpp"
#include "znode/credential_table.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace zabd::backup {

/// The last state of a chain, with nothing but the servers' own nodes, such as tenants and credentials.
struct LastRecords {
    std::unique_ptr<core::ImportedState> state{};  // null: none could be read
    bool is_complete = false;                      // false: the state is the last before a file that is unreadable
};
[[nodiscard]] LastRecords read_last_records(const HistoryChain& chain);

class LaterRevocations {
public:
    explicit LaterRevocations(const core::ImportedState& restored)
        : restored_(restored.state().credentials.table()), zxid_(restored.zxid()) {}

    void add(const znode::CredentialTable& later);
    /// `descends`: that state has come from the restored one.
    void add(const LastRecords& later, bool descends);
    /// The other histories that were written from `time_ms` on. Leaves out `begun`, which another member's restore has
    /// begun from the same state, and its successors.
    void add_others(const HistoryChain& own, std::int64_t time_ms, std::optional<HistoryId> begun) {
        add_histories(own.catalog(), own, time_ms, begun);
    }
    /// The same for all histories in another store than that of `own`.
    void add_archive(Store& archive, const HistoryChain& own, std::int64_t time_ms, std::optional<HistoryId> begun);

    /// `state` is the restored one.
    void apply_to(core::ImportedState& state) const;
    /// The end of the last history that add_others() or add_archive() has read.
    [[nodiscard]] std::int64_t known_until_ms() const { return known_until_ms_; }
    /// Lines for the operator.
    [[nodiscard]] std::string notes() const;

private:
    struct Admitted {
        znode::Credential certificate;
        WallTime after{};  // the revocation of its subject
    };

    void add_histories(const Catalog& catalog, const HistoryChain& own, std::int64_t time_ms,
                       std::optional<HistoryId> begun);
    void keep_latest(const znode::Credential& record);

    znode::CredentialTable restored_;
    Zxid zxid_;
    std::map<std::string, znode::Credential> revoked_;  // by fingerprint
    std::map<std::string, Admitted> admitted_;          // likewise
    std::size_t lost_ = 0;                              // valid credentials that the restored state lacks
    std::int64_t known_until_ms_ = 0;
    bool is_complete_ = true;
};

}  // namespace zabd::backup
