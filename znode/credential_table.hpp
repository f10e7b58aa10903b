// The credentials as of one moment, and the one check of a token or a certificate, for every port.
//
// Threads   A table never changes, and a copy is cheap. So any thread may keep and read one.
// Bounds    A check costs a look-up or two, whatever the number of credentials. A change copies 1/256 of the table.
// Why       A token is found by its SHA-256. So the time of a look-up says nothing about any token.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/acl.hpp"
#include "znode/credential.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace zabd::znode {

struct TokenCheck {
    enum class Verdict : std::uint8_t { kValid, kUnknown, kExpired, kRevoked } verdict = Verdict::kUnknown;
    bool is_issued = false;  // by the ensemble, and not in a file
    Role role{};
    std::optional<WallTime> expires{};
    std::vector<wire::Id> identities{};  // token:NAME first. Unless the token is a tenant's, also token:ROLE
};
/// "the token has expired", and the like. Not for kValid.
[[nodiscard]] std::string_view text_of(TokenCheck::Verdict verdict);

class CredentialTable {
public:
    struct Entry : Credential {
        Zxid changed_at;
    };

    CredentialTable() = default;
    explicit CredentialTable(std::vector<Entry> entries);
    /// nullopt removes the entry.
    [[nodiscard]] CredentialTable with(std::string_view fingerprint, std::optional<Entry> entry) const;

    /// A member that lags may not know a token yet: if one looks_issued(), sync and ask again before refusing it.
    [[nodiscard]] TokenCheck check_token(std::string_view fingerprint, const FileTokens& files, WallTime now) const;
    /// By its key, or by its subject. A certificate that has been added after its subject was revoked is not.
    [[nodiscard]] bool is_revoked(const PresentedCertificate& certificate) const;

    /// Valid as long as a copy of this table exists.
    [[nodiscard]] const Entry* find(std::string_view fingerprint) const;
    /// In the order of their fingerprints, from the first that is at least `from`, until `visit` returns false.
    void for_each(const std::function<bool(const Entry&)>& visit, std::string_view from = {}) const;
    [[nodiscard]] std::size_t size() const { return size_; }
    /// True only if one is a copy of the other.
    [[nodiscard]] bool is_same(const CredentialTable& other) const { return shards_ == other.shards_; }

private:
    using Shard = std::vector<std::shared_ptr<const Entry>>;       // sorted
    using Shards = std::array<std::shared_ptr<const Shard>, 256>;  // by the first byte. Null: empty

    std::shared_ptr<const Shards> shards_;  // likewise
    std::size_t size_ = 0;
};

}  // namespace zabd::znode
