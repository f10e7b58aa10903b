#include "znode/acl_rules.hpp"

#include "base/assert.hpp"
#include "base/base64.hpp"
#include "base/number.hpp"
#include "base/token_text.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/role.hpp"

#include <arpa/inet.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>

namespace zabd::znode {

namespace {

using wire::Acl;
using wire::AclList;
using wire::Id;

constexpr std::string_view kWorld = "world";
constexpr std::string_view kAnyone = "anyone";
constexpr std::string_view kAuth = "auth";
constexpr std::string_view kDigest = "digest";
constexpr std::string_view kIp = "ip";
constexpr std::string_view kSuper = "super";
constexpr std::string_view kX509 = "x509";
constexpr std::string_view kSasl = "sasl";
constexpr std::string_view kToken = "token";

// --- addresses -------------------------------------------------------------------------------------------------------

struct Address {
    std::array<std::uint8_t, 16> bytes{};
    std::size_t size = 4;  // 4 or 16

    [[nodiscard]] int bits() const { return static_cast<int>(size) * 8; }
};

/// nullopt unless the whole text is a number from 0 to `max`, without sign or spaces.
std::optional<int> number(std::string_view text, int max) {
    const auto value = parse_number<int>(text);
    return value && !text.starts_with('-') && *value <= max ? value : std::nullopt;
}

std::optional<Address> parse_ipv4(std::string_view text) {
    Address address;
    for (std::size_t i = 0; i < 4; ++i) {
        const auto part = i < 3 ? text.substr(0, text.find('.')) : text;
        const auto value = number(part, 255);
        if (!value || (i < 3 && part.size() == text.size())) return std::nullopt;
        address.bytes[i] = static_cast<std::uint8_t>(*value);
        if (i < 3) text.remove_prefix(part.size() + 1);
    }
    return address;
}

bool ipv4_mapped(const std::array<std::uint8_t, 16>& bytes) {
    return std::all_of(bytes.begin(), bytes.begin() + 10, [](auto byte) { return byte == 0; }) && bytes[10] == 0xff &&
           bytes[11] == 0xff;
}

std::optional<Address> parse_ipv6(std::string_view text) {
    // Unlike inet_pton(), we accept leading zeros in a dotted end, and stored ACLs may have them.
    const auto head = text.substr(0, text.rfind(':') + 1);
    const auto dotted = parse_ipv4(text.substr(head.size()));
    const auto groups = dotted ? std::string(head) + "0:0" : std::string(text);
    Address address{.size = 16};
    if (text.contains('\0') || ::inet_pton(AF_INET6, groups.c_str(), address.bytes.data()) != 1) return std::nullopt;
    if (dotted) std::copy_n(dotted->bytes.begin(), 4, address.bytes.begin() + 12);
    if (!ipv4_mapped(address.bytes)) return address;
    Address mapped;
    std::copy_n(address.bytes.begin() + 12, 4, mapped.bytes.begin());
    return mapped;
}

std::optional<Address> parse_address(std::string_view text) {
    return text.find(':') == std::string_view::npos ? parse_ipv4(text) : parse_ipv6(text);
}

struct Network {
    Address address;
    int bits = 0;
};

std::optional<Network> parse_network(std::string_view text) {
    const auto slash = text.find('/');
    const auto address = parse_address(text.substr(0, slash));
    if (!address) return std::nullopt;
    if (slash == std::string_view::npos) return Network{*address, address->bits()};
    const auto bits = number(text.substr(slash + 1), address->bits());
    return bits ? std::optional(Network{*address, *bits}) : std::nullopt;
}

bool contains(const Network& network, const Address& address) {
    if (network.address.size != address.size) return false;
    for (int i = 0; i < network.bits; i += 8) {
        const auto mask = network.bits - i >= 8 ? 0xff : 0xff & (0xff << (8 - (network.bits - i)));
        const auto at = static_cast<std::size_t>(i / 8);
        if ((network.address.bytes[at] ^ address.bytes[at]) & mask) return false;
    }
    return true;
}

// --- schemes ---------------------------------------------------------------------------------------------------------

bool same_secret(std::string_view left, std::string_view right) {
    return left.size() == right.size() && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

/// Ignores the identity's scope ("%eth0" in "fe80::1%eth0"): it names our network interface, not the client.
bool matches_ip(std::string_view entry, std::string_view identity) {
    const auto network = parse_network(entry);
    const auto address = parse_address(identity.substr(0, identity.find('%')));
    return network && address && contains(*network, *address);
}

bool matches(const Id& entry, const Id& identity) {
    if (entry.scheme != identity.scheme) return false;
    if (entry.scheme == kDigest) return same_secret(entry.id, identity.id);
    if (entry.scheme == kX509 || entry.scheme == kToken) return entry.id == identity.id;
    if (entry.scheme == kSasl) return entry.id == identity.id || identity.id == kSuper;  // a rule of ZooKeeper's
    return entry.scheme == kIp && matches_ip(entry.id, identity.id);
}

/// "user:hash". Like ZooKeeper, ignores colons at the end and accepts an empty user.
bool valid_digest(std::string_view id) {
    id = id.substr(0, id.find_last_not_of(':') + 1);
    return std::count(id.begin(), id.end(), ':') == 1;
}

bool valid_entry(const Id& id, AclSchemes schemes) {
    if (id.scheme == kWorld) return id.id == kAnyone;
    if (has_token(id.id)) return false;  // pasted in place of a name or a hash, where others could read it
    if (id.scheme == kDigest) return valid_digest(id.id);
    if (id.scheme == kToken) return is_token_name(id.id);
    if (id.scheme == kX509) return schemes.x509 && id.id.find('=') != std::string::npos;
    if (id.scheme == kSasl) return schemes.sasl && std::ranges::count(id.id, '@') <= 1;
    return id.scheme == kIp && parse_network(id.id);
}

/// "auth" in an ACL stands for the identities that come from credentials.
bool authenticated(const Id& identity) {
    return identity.scheme == kDigest || identity.scheme == kX509 || identity.scheme == kSasl ||
           (identity.scheme == kToken && !is_token_role(identity));
}

/// True for an entry that came before. Not a nested loop, because a list may have a hundred thousand entries.
class Duplicates {
public:
    bool operator()(const Acl& entry) { return !seen_.insert(&entry).second; }

private:
    struct Less {
        bool operator()(const Acl* left, const Acl* right) const { return *left < *right; }
    };
    std::set<const Acl*, Less> seen_;
};

bool has_super(Identities identities) { return std::ranges::find(identities, kSuper, &Id::scheme) != identities.end(); }

bool grants(const AclList& list, std::int32_t wanted, const auto& has_match) {
    return list.empty() || std::ranges::any_of(list, [&](const Acl& entry) {
               if ((entry.permissions & wanted) == 0) return false;
               return entry.id.scheme == kWorld ? entry.id.id == kAnyone : has_match(entry.id);
           });
}

}  // namespace

bool allowed(const AclList& list, std::int32_t wanted, Identities identities) {
    return Permissions(identities).allow(list, wanted);
}

bool Permissions::allow(const AclList& list, std::int32_t wanted) {
    constexpr std::size_t kComparisonsMax = 64;
    // Against a single short list, an index of the identities would cost more than it saves.
    const bool first_and_short = comparisons_ == 0 && list.size() <= 4;
    comparisons_ += (list.size() + 1) * (identities_.size() + 1);
    if (first_and_short || comparisons_ <= kComparisonsMax) {
        const auto has_match = [&](const Id& entry) {
            return std::ranges::any_of(identities_, [&](const Id& identity) { return matches(entry, identity); });
        };
        return has_super(identities_) || grants(list, wanted, has_match);
    }
    if (!index_) index_ = std::make_unique<Index>(identities_);
    if (index_->super) return true;
    const auto [result, fresh] = index_->results.try_emplace({&list, wanted});
    if (fresh) result->second = grants(list, wanted, [&](const Id& entry) { return index_->has_match(entry); });
    return result->second;
}

Permissions::Index::Index(Identities identities) : super(has_super(identities)) {
    for (const auto& identity : identities) {
        if (identity.scheme == kIp || identity.id == kSuper) {
            others.push_back(&identity);
        } else {
            literal.emplace(std::hash<std::string>{}(identity.id), &identity);
        }
    }
}

bool Permissions::Index::has_match(const Id& entry) const {
    const auto [first, end] = literal.equal_range(std::hash<std::string>{}(entry.id));
    return std::any_of(first, end, [&](const auto& found) { return matches(entry, *found.second); }) ||
           std::ranges::any_of(others, [&](const Id* identity) { return matches(entry, *identity); });
}

std::optional<AclList> normalized_acl(std::optional<AclList> list, Identities identities, AclSchemes schemes) {
    if (!list || list->empty()) return std::nullopt;
    if (list->size() == 1 && list->front().id.scheme != kAuth)
        return valid_entry(list->front().id, schemes) ? std::move(list) : std::nullopt;
    AclList fixed;
    Duplicates repeated;
    std::size_t expanded_bytes = 0;
    for (const auto& entry : *list) {
        if (list->size() > 1 && repeated(entry)) continue;
        if (entry.id.scheme == kAuth) {
            const auto before = fixed.size();
            for (const auto& identity : identities)
                if (authenticated(identity) && !is_other_spelling(identity, identities))
                    expanded_bytes += fixed.emplace_back(Acl{entry.permissions, identity}).id.id.size();
            if (fixed.size() == before) return std::nullopt;
        } else if (valid_entry(entry.id, schemes)) {
            fixed.push_back(entry);
        } else {
            return std::nullopt;
        }
        if (fixed.size() > kAclEntriesMax || expanded_bytes > kAclExpansionBytesMax) return std::nullopt;
    }
    return fixed;
}

AclList inherited_acl(const AclList& parent, Identities creator) {
    auto list = parent;
    if (!wire::inherits_with_creator(parent)) return list;
    for (const auto& identity : creator) {
        if (!authenticated(identity) || is_other_spelling(identity, creator)) continue;
        if (Acl entry{wire::kAllPermissions, identity}; std::ranges::find(parent, entry) == parent.end())
            list.push_back(std::move(entry));
    }
    return list;
}

AclList redacted(const AclList& list) {
    AclList shown = list;
    for (auto& entry : shown) {
        const auto colon = entry.id.id.find(':');
        if (entry.id.scheme == kDigest && colon != std::string::npos)
            entry.id.id.replace(colon, std::string::npos, ":x");
    }
    return shown;
}

bool is_other_spelling(const Id& identity, Identities identities) {
    return identity.scheme == kX509 && &identity != &*std::ranges::find(identities, kX509, &Id::scheme);
}

bool is_operator(Identities identities) {
    return std::ranges::any_of(identities, [](const Id& identity) {
        return identity.scheme == kSuper || (identity.scheme == kToken && identity.id == "operator");
    });
}

bool is_token_name(std::string_view name) {
    const auto fits = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("-_.@").contains(c);
    };
    return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, fits) &&
           !has_token("token:" + std::string(name));
}

bool is_token_role(const Id& identity) { return identity.scheme == kToken && role_named(identity.id); }

std::string_view public_id(const Id& identity) {
    const std::string_view id = identity.id;
    return identity.scheme == kDigest ? id.substr(0, id.find(':')) : id;
}

bool is_digest_algorithm(const std::string& algorithm) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    std::size_t size = 0;
    return EVP_Q_digest(nullptr, algorithm.c_str(), nullptr, "", 0, hash.data(), &size) == 1 && size != 0;
}

std::string digest_identity(std::string_view user_and_password, const std::string& algorithm) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    std::size_t size = 0;
    const auto hashed = EVP_Q_digest(nullptr, algorithm.c_str(), nullptr, user_and_password.data(),
                                     user_and_password.size(), hash.data(), &size);
    ZABD_ASSERT(hashed == 1);
    std::string identity(user_and_password.substr(0, user_and_password.find(':')));
    identity += ':';
    return identity += base64_of({reinterpret_cast<const char*>(hash.data()), size});
}

}  // namespace zabd::znode
