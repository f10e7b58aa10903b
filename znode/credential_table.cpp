#include "znode/credential_table.hpp"

#include "base/assert.hpp"
#include "wire/auth_refusals.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace zabd::znode {
namespace {

std::size_t shard_of(std::string_view fingerprint) {
    std::uint8_t first = 0;
    if (fingerprint.size() >= 2) std::from_chars(fingerprint.data(), fingerprint.data() + 2, first, 16);
    return first;
}

auto place_in(auto& shard, std::string_view fingerprint) {
    return std::ranges::lower_bound(shard, fingerprint, {},
                                    [](const auto& entry) { return std::string_view(entry->fingerprint); });
}

wire::Id token_identity(std::string_view name) { return {"token", std::string(name)}; }

}  // namespace

std::string_view text_of(TokenCheck::Verdict verdict) {
    using enum TokenCheck::Verdict;
    ZABD_ASSERT(verdict != kValid);
    return verdict == kExpired ? wire::kTokenExpired : verdict == kRevoked ? wire::kTokenRevoked : wire::kTokenUnknown;
}

CredentialTable::CredentialTable(std::vector<Entry> entries) : size_(entries.size()) {
    std::ranges::sort(entries, {}, &Entry::fingerprint);
    std::array<Shard, std::tuple_size_v<Shards>> filled;
    for (auto& entry : entries) {
        auto& shard = filled.at(shard_of(entry.fingerprint));
        shard.push_back(std::make_shared<const Entry>(std::move(entry)));
    }
    Shards shards;
    std::ranges::transform(filled, shards.begin(),
                           [](Shard& shard) { return std::make_shared<const Shard>(std::move(shard)); });
    shards_ = std::make_shared<const Shards>(std::move(shards));
}

CredentialTable CredentialTable::with(std::string_view fingerprint, std::optional<Entry> entry) const {
    ZABD_ASSERT(!entry || entry->fingerprint == fingerprint);
    auto shards = shards_ ? *shards_ : Shards{};
    auto& changed = shards.at(shard_of(fingerprint));
    auto shard = changed ? *changed : Shard{};
    CredentialTable table;
    table.size_ = size_ - shard.size();
    auto place = place_in(shard, fingerprint);
    if (place != shard.end() && (*place)->fingerprint == fingerprint) place = shard.erase(place);
    if (entry) shard.insert(place, std::make_shared<const Entry>(*std::move(entry)));
    table.size_ += shard.size();
    changed = std::make_shared<const Shard>(std::move(shard));
    table.shards_ = std::make_shared<const Shards>(std::move(shards));
    return table;
}

const CredentialTable::Entry* CredentialTable::find(std::string_view fingerprint) const {
    const auto* shard = shards_ ? shards_->at(shard_of(fingerprint)).get() : nullptr;
    if (!shard) return nullptr;
    const auto place = place_in(*shard, fingerprint);
    return place != shard->end() && (*place)->fingerprint == fingerprint ? place->get() : nullptr;
}

void CredentialTable::for_each(const std::function<bool(const Entry&)>& visit, std::string_view from) const {
    for (auto index = shard_of(from); shards_ && index < shards_->size(); ++index) {
        const auto* shard = (*shards_)[index].get();
        if (!shard) continue;
        for (auto place = place_in(*shard, from); place != shard->end(); ++place)
            if (!visit(**place)) return;
    }
}

TokenCheck CredentialTable::check_token(std::string_view fingerprint, const FileTokens& files, WallTime now) const {
    using enum TokenCheck::Verdict;
    const auto* entry = find(fingerprint);
    if (entry && entry->revoked) return {kRevoked};
    if (entry && entry->kind == Credential::Kind::kToken) {
        if (entry->expires && now >= *entry->expires) return {kExpired};
        TokenCheck check{kValid, true, entry->role, entry->expires, {token_identity(entry->name)}};
        if (entry->tenant.empty()) check.identities.push_back(token_identity(name_of(entry->role)));
        return check;
    }
    TokenCheck check;
    for (const auto& file : files) {  // the last one counts
        const bool same = file.fingerprint.size() == fingerprint.size() &&
                          CRYPTO_memcmp(file.fingerprint.data(), fingerprint.data(), fingerprint.size()) == 0;
        if (same) check = {kValid, false, file.role, {}, {token_identity(name_of(file.role))}};
    }
    return check;
}

bool CredentialTable::is_revoked(const PresentedCertificate& certificate) const {
    const auto* own = find(certificate.key);
    if (own && own->revoked) return true;
    const auto* subject = find(certificate.subject_fingerprint);
    if (!subject || !subject->revoked || certificate.begins > *subject->revoked) return false;
    return !own || own->changed_at <= subject->changed_at;
}

}  // namespace zabd::znode
