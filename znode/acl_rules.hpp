// ACL schemes, identities, and the permission check.
//
// The schemes are world, auth (expanded when an ACL is set), digest, ip, x509 (the subject of a client's certificate),
// sasl (a user or principal), super (only as an identity), token (the name or the role of a token). Entries of other schemes
// are refused when an ACL is set, and match nobody.
//
// Format    An ip entry is "10.1.2.3", "10.0.0.0/8" or "2001:db8::/32". An IPv4 address in IPv6 form is that IPv4
//           address.
// Source    ZooKeeper's rules. Permission bits are stored as given; an entry grants an operation if they share a bit.
#pragma once

#include "wire/acl.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace zabd::znode {

using Identities = std::span<const wire::Id>;

/// Most entries of a list after its "auth" entries are expanded.
inline constexpr std::size_t kAclEntriesMax = 100'000;
/// Most bytes of identities that a list's "auth" entries may expand to.
inline constexpr std::size_t kAclExpansionBytesMax = 8 << 20;

/// Does `list` grant one of the bits of `wanted` to a client with these identities? An empty list grants everything to
/// everybody, and every list grants everything to super.
[[nodiscard]] bool allowed(const wire::AclList& list, std::int32_t wanted, Identities identities);

/// allowed() for the many checks of one request. Together they cost the sum of the identities and of the different
/// lists, not their product.
class Permissions {
public:
    /// `identities` must outlive this object.
    explicit Permissions(Identities identities) : identities_(identities) {}

    /// Results are kept by the address of `list`, so it has to stay there unchanged as long as this is used.
    [[nodiscard]] bool allow(const wire::AclList& list, std::int32_t wanted);
    [[nodiscard]] Identities identities() const { return identities_; }

private:
    struct Index {
        explicit Index(Identities identities);
        [[nodiscard]] bool has_match(const wire::Id& entry) const;

        bool super;
        /// By the hash of the id. A table of the ids would compare secrets in a time that depends on them.
        std::unordered_multimap<std::size_t, const wire::Id*> literal;
        std::vector<const wire::Id*> others;  // these also match entries with another text
        std::map<std::pair<const wire::AclList*, std::int32_t>, bool> results;
    };

    Identities identities_;
    std::size_t comparisons_ = 0;
    std::unique_ptr<Index> index_;  // built once there have been many comparisons
};

/// What an ACL may name besides world, auth, digest and ip.
struct AclSchemes {
    bool x509 = false;  // only with mTLS: otherwise such an entry would lock everybody out
    bool sasl = false;  // likewise
};

/// The list to store: without duplicates, and with "auth" replaced by the client's authenticated identities.
/// nullopt (InvalidACL): the list is null or empty, has an invalid entry, or would exceed a limit above.
[[nodiscard]] std::optional<wire::AclList> normalized_acl(std::optional<wire::AclList> list, Identities identities,
                                                          AclSchemes schemes = {});

/// The list to store for a node whose creator names none (wire/inherited_acl.hpp).
[[nodiscard]] wire::AclList inherited_acl(const wire::AclList& parent, Identities creator);

/// The list as getACL returns it to a client without ADMIN permission: with digest hashes hidden.
[[nodiscard]] wire::AclList redacted(const wire::AclList& list);

/// "user:" + base64(hash("user:password")). In a text without a colon, everything is the user.
[[nodiscard]] std::string digest_identity(std::string_view user_and_password, const std::string& algorithm = "SHA1");
/// Whether digest_identity() knows a hash of this name, such as "SHA-256".
[[nodiscard]] bool is_digest_algorithm(const std::string& algorithm);
/// Whether `identity`, one of `identities`, is only another spelling of a certificate's subject: an x509 identity
/// after the first. It matches the ACLs that have this spelling, and is neither shown nor written into new ones.
[[nodiscard]] bool is_other_spelling(const wire::Id& identity, Identities identities);
/// A super user, or the holder of an operator's token.
[[nodiscard]] bool is_operator(Identities identities);
/// 1 to 64 letters, digits and "-_.@".
[[nodiscard]] bool is_token_name(std::string_view name);
/// Whether it is token:ROLE, which all tokens of a role share.
[[nodiscard]] bool is_token_role(const wire::Id& identity);
/// The id as others may see it: of a digest only the user, because its hash would allow guessing the password.
[[nodiscard]] std::string_view public_id(const wire::Id& identity);

}  // namespace zabd::znode
