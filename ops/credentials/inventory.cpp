#include "ops/credentials/inventory.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace zabd::ops::credentials {
namespace {

using znode::Credential;

constexpr std::size_t kIdDigits = 12;

/// Collects the credentials of one page. Any source may end it earlier, because the rest of that source is unknown.
class PageBuilder {
public:
    PageBuilder(const znode::CredentialTable& table, const std::string& from) : table_(table), from_(from) {}

    void add_records(std::size_t limit) {
        const auto add_record = [&](const Credential& record) {
            if (found_.size() == limit) end_before(record.fingerprint);
            return add(record, true) != nullptr;
        };
        table_.for_each(add_record, from_);
    }

    void add_files(ServerId server, const MemberReport& report) {
        const auto add_configured = [&](Credential credential) {
            if (auto* listed = add(std::move(credential), false)) listed->configured_at.insert(server);
        };
        for (const auto& [fingerprint, role] : report.file_tokens)
            add_configured({.kind = Credential::Kind::kFileToken,
                            .fingerprint = fingerprint,
                            .role = znode::role_named(role).value_or(znode::Role::kApplication)});
        for (const auto& [fingerprint, subject] : report.own_certificates)
            add_configured({.kind = Credential::Kind::kCertificate, .fingerprint = fingerprint, .name = subject});
    }

    /// A token that has neither a record nor a file any more is left out.
    void add_uses(const MemberReport& report) {
        if (!report.next.empty()) end_before(report.next);
        for (const auto& use : report.uses) {
            if (!use.subject.empty())
                add({.kind = Credential::Kind::kCertificate, .fingerprint = use.fingerprint, .name = use.subject},
                    false);
            const auto known = found_.find(use.fingerprint);
            if (known == found_.end()) continue;
            auto& listed = known->second;
            listed.last_used = std::max(listed.last_used, std::optional(use.at));
            listed.connections += use.connections;
            if (!listed.is_stored && !use.subject.empty())
                listed.credential.expires = std::max(listed.credential.expires, std::optional(use.expires));
        }
    }

    Page finish(std::size_t limit) {
        Page page;
        for (auto& [fingerprint, listed] : found_) {
            if (page.listed.size() == limit) end_before(fingerprint);
            if (!covers(fingerprint)) break;
            listed.is_revoked = is_revoked(listed);
            page.listed.push_back(std::move(listed));
        }
        page.next = next_;
        return page;
    }

private:
    [[nodiscard]] bool covers(const std::string& fingerprint) const {
        return fingerprint >= from_ && (next_.empty() || fingerprint < next_);
    }
    void end_before(const std::string& fingerprint) {
        if (covers(fingerprint)) next_ = fingerprint;
    }
    /// The first source of a credential counts. Null: it belongs to another page.
    Listed* add(Credential credential, bool is_stored) {
        if (!covers(credential.fingerprint)) return nullptr;
        auto fingerprint = credential.fingerprint;
        return &found_.try_emplace(std::move(fingerprint), Listed{std::move(credential), is_stored}).first->second;
    }
    /// Of a certificate without a record, we know only that it began before its last use.
    [[nodiscard]] bool is_revoked(const Listed& listed) const {
        const auto& one = listed.credential;
        if (one.revoked || one.kind != Credential::Kind::kCertificate) return one.revoked.has_value();
        const auto begins = listed.is_stored ? one.issued : listed.last_used.value_or(WallTime{INT64_MAX});
        return table_.is_revoked(znode::PresentedCertificate::of(one.fingerprint, one.name, begins, {}));
    }

    const znode::CredentialTable& table_;
    const std::string& from_;
    std::string next_;
    std::map<std::string, Listed> found_;
};

const char* state_of(const Listed& listed, WallTime now) {
    const auto& expires = listed.credential.expires;
    if (listed.is_revoked) return "revoked";
    if (expires && now >= *expires) return "expired";
    return znode::expires_soon(listed.credential, now) ? "expiring" : "valid";
}

}  // namespace

Page page_of(const znode::CredentialTable& table, const MemberReports& reports, const std::string& from,
             std::size_t limit) {
    PageBuilder builder(table, from);
    builder.add_records(limit);
    for (const auto& [server, report] : reports) builder.add_files(server, report);
    for (const auto& [server, report] : reports) builder.add_uses(report);
    return builder.finish(limit);
}

std::string id_of(const Credential& credential) { return credential.fingerprint.substr(0, kIdDigits); }

nlohmann::ordered_json json_of(const Listed& listed, WallTime now) {
    using Json = nlohmann::ordered_json;
    const auto& one = listed.credential;
    const auto time = [](std::optional<WallTime> at) {
        return at > WallTime{} ? Json(std::to_underlying(*at)) : Json();
    };
    const auto text = [](std::string_view value) { return value.empty() ? Json() : Json(value); };
    const bool is_token = one.kind == Credential::Kind::kToken || one.kind == Credential::Kind::kFileToken;
    return {{"id", id_of(one)},
            {"fingerprint", one.fingerprint},
            {"name", text(one.name)},
            {"kind", name_of(one.kind)},
            {"role", text(is_token && one.tenant.empty() ? name_of(one.role) : "")},
            {"tenant", text(one.tenant)},
            {"state", state_of(listed, now)},
            {"recorded", listed.is_stored},
            {"issued_ms", time(one.issued)},
            {"expires_ms", time(one.expires)},
            {"revoked_ms", time(one.revoked)},
            {"last_used_ms", time(listed.connections > 0 ? now : listed.last_used)},
            {"connections", listed.connections},
            {"servers", listed.configured_at}};
}

}  // namespace zabd::ops::credentials
