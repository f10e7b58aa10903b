#include "ops/credentials/plans.hpp"

#include "base/text.hpp"
#include "base/token_text.hpp"
#include "znode/limit_rules.hpp"
#include "znode/super_password.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace zabd::ops::credentials {
namespace {

using znode::Credential;

constexpr std::size_t kIdDigitsMin = 8;
constexpr std::size_t kHoldersNamedMax = 5;
constexpr std::string_view kTokenScheme = "token:", kSubjectScheme = "x509:";

WallTime later_by(WallTime time, Millis span) { return WallTime{std::to_underlying(time) + span.count()}; }

Credential valid_record(Credential credential) {
    // The parser would take what follows a line break for another field.
    const auto parsed = znode::parse_credential(credential.fingerprint, znode::text_of(credential));
    if (parsed != credential)
        throw Refusal{Refusal::Kind::kInvalid, parsed ? "the name has a control character" : parsed.error().where};
    return credential;
}

Credential record_of(const znode::PresentedCertificate& certificate) {
    return valid_record({.kind = Credential::Kind::kCertificate,
                         .fingerprint = certificate.key,
                         .name = certificate.subject,
                         .issued = std::max(certificate.begins, WallTime{}),
                         .expires = std::max(certificate.expires, WallTime{})});
}

// --- names -----------------------------------------------------------------------------------------------------------

std::string_view without_scheme(std::string_view name, std::string_view scheme) {
    return name.substr(name.starts_with(scheme) ? scheme.size() : 0);
}

std::string_view common_name_of(std::string_view subject) {
    while (!subject.empty())
        if (const auto part = take_until(",+", subject); part.starts_with("CN=")) return part.substr(3);
    return {};
}

bool has_subject(const Credential& credential) {
    return credential.kind == Credential::Kind::kCertificate || credential.kind == Credential::Kind::kSubject;
}

bool names_subject(std::string_view name, std::string_view subject) {
    return !name.empty() && (without_scheme(name, kSubjectScheme) == subject || name == common_name_of(subject));
}

/// The holder that `name` means by this credential, in a form that means no other. Empty: it does not mean it.
std::string holder_named(std::string_view name, const Credential& credential) {
    if (credential.kind == Credential::Kind::kToken && without_scheme(name, kTokenScheme) == credential.name)
        return std::string(kTokenScheme) + credential.name;
    if (has_subject(credential) && names_subject(name, credential.name))
        return std::string(kSubjectScheme) + credential.name;
    if (name.size() >= kIdDigitsMin && credential.fingerprint.starts_with(name)) return credential.fingerprint;
    return {};
}

Listed unstored_subject(const std::string& subject) {
    auto record = valid_record({.kind = Credential::Kind::kSubject,
                                .fingerprint = znode::fingerprint_of_subject(subject),
                                .name = subject,
                                .revoked = WallTime{}});
    record.revoked.reset();
    return {std::move(record)};
}

std::vector<Listed> select_by_name(const Revocation& wanted, std::vector<Listed> concerned,
                                   const std::set<std::string>& granted) {
    std::set<std::string> holders;
    for (const auto& listed : concerned) holders.insert(holder_named(wanted.name, listed.credential));
    for (const auto& subject : granted)
        if (names_subject(wanted.name, subject)) holders.insert(std::string(kSubjectScheme) + subject);
    if (holders.empty() && wanted.unseen && wanted.name.contains('='))
        holders.insert(std::string(kSubjectScheme).append(without_scheme(wanted.name, kSubjectScheme)));
    if (holders.empty())
        throw Refusal{Refusal::Kind::kUnknown,
                      wanted.name.contains('=')
                          ? "no member has seen a certificate with this subject since its start. Name the "
                            "certificate's file, or if the subject is right, add --unseen"
                          : "no credential has this name or id. See zabctl credential list"};
    if (holders.size() > 1) {
        std::vector<std::string> named(holders.begin(), holders.end());
        named.resize(std::min(named.size(), kHoldersNamedMax));
        throw Refusal{Refusal::Kind::kAmbiguous,
                      fmt::format("this is ambiguous. Name one of: {}", fmt::join(named, " or "))};
    }
    const auto& holder = *holders.begin();
    const auto is_subject = [](const Listed& listed) { return listed.credential.kind == Credential::Kind::kSubject; };
    if (holder.starts_with(kSubjectScheme) && std::ranges::none_of(concerned, is_subject))
        concerned.push_back(unstored_subject(holder.substr(kSubjectScheme.size())));
    return concerned;
}

std::vector<Listed> select_tokens(const Revocation& wanted, std::vector<Listed> concerned) {
    for (const auto& fingerprint : wanted.tokens) {
        const auto is_it = [&](const Listed& listed) { return listed.credential.fingerprint == fingerprint; };
        if (std::ranges::any_of(concerned, is_it)) continue;
        if (!wanted.unseen)
            throw Refusal{
                Refusal::Kind::kUnknown,
                "no member that has answered knows this token. If it is in the file of another, add --unseen"};
        concerned.push_back({{.kind = Credential::Kind::kFileToken, .fingerprint = fingerprint}});
    }
    return concerned;
}

// --- voters ----------------------------------------------------------------------------------------------------------

bool is_own(const Credential& credential, const MemberReport& report) {
    return std::ranges::any_of(report.own_certificates, [&](const auto& own) {
        return credential.kind == Credential::Kind::kSubject ? own.subject == credential.name
                                                             : own.fingerprint == credential.fingerprint;
    });
}

/// A member's certificate names its host, or all members share one subject.
bool could_be_of(const Credential& credential, const Voter& voter, const MemberReports& reports) {
    const auto name = common_name_of(credential.name);
    std::string_view domain = voter.host;
    const auto machine = take_until(".", domain);
    const auto shares_subject = [&](const auto& other) {
        const auto& own = other.second.own_certificates;
        return std::ranges::find(own, credential.name, &MemberReport::OwnCertificate::subject) != own.end();
    };
    return voter.named_by_certificate || equal_but_for_case(name, voter.host) || equal_but_for_case(name, machine) ||
           equal_but_for_case(name, "*." + std::string(domain)) || std::ranges::count_if(reports, shares_subject) > 1;
}

}  // namespace

Credential token_record(const WantedToken& wanted, std::string fingerprint, const znode::CredentialTable& table,
                        WallTime now) {
    if (has_token(wanted.name)) throw Refusal{Refusal::Kind::kInvalid, "the name must not be a token"};
    if (wanted.name == znode::kSuperPasswordName)
        throw Refusal{Refusal::Kind::kInvalid, "this name is that of the super user's password"};
    if (wanted.role && wanted.tenant) throw Refusal{Refusal::Kind::kInvalid, "name a role or a tenant, not both"};
    if (wanted.tenant && !znode::is_rule_name(*wanted.tenant))
        throw Refusal{Refusal::Kind::kInvalid, "a tenant's name has only letters, digits, - and _"};
    Credential record{.fingerprint = std::move(fingerprint),
                      .name = wanted.name,
                      .role = wanted.role.value_or(znode::Role::kApplication),
                      .tenant = wanted.tenant.value_or(""),
                      .issued = now};
    if (wanted.lifetime) record.expires = later_by(now, *wanted.lifetime);
    table.for_each([&](const Credential& other) {
        if (wanted.role || wanted.tenant) return false;
        if (other.kind != Credential::Kind::kToken || other.name != wanted.name) return true;
        if (other.role != znode::Role::kOperator) record.role = other.role;
        record.tenant = other.tenant;
        return false;
    });
    return valid_record(std::move(record));
}

Credential certificate_record(const znode::PresentedCertificate& certificate, const znode::CredentialTable& table,
                              WallTime now) {
    constexpr Millis kBackdatedMax = std::chrono::days(1) + std::chrono::minutes(1);  // as by `zabd init`
    if (certificate.expires <= now) throw Refusal{Refusal::Kind::kRefused, "this certificate has expired"};
    const auto* stored = table.find(certificate.key);
    if (stored && stored->revoked)
        throw Refusal{Refusal::Kind::kRefused, "the key of this certificate has been revoked. Make one with a new key"};
    const auto* subject = table.find(certificate.subject_fingerprint);
    if (table.is_revoked(certificate) && later_by(certificate.begins, kBackdatedMax) < subject->revoked)
        throw Refusal{Refusal::Kind::kRefused,
                      "this certificate is older than the revocation of its subject. Make a new one, with a new key"};
    if (!stored) return record_of(certificate);
    Credential renewed = *stored;
    renewed.expires = std::max(stored->expires, std::optional(certificate.expires));
    return renewed;
}

std::vector<std::string> ended_tokens(const znode::CredentialTable& table, const MemberReports& reports, WallTime now,
                                      std::size_t max) {
    std::set<std::string_view> in_files;  // only its record keeps such a token out
    for (const auto& [server, report] : reports)
        for (const auto& token : report.file_tokens) in_files.insert(token.fingerprint);
    const Millis kept = table.size() < znode::kCredentialsMax / 2 ? kEndedTokensKept : Millis(0);
    const auto has_passed = [&](std::optional<WallTime> end) { return end && *end <= later_by(now, -kept); };
    std::vector<std::string> ended;
    table.for_each([&](const Credential& one) {
        if (one.kind == Credential::Kind::kToken && (has_passed(one.revoked) || has_passed(one.expires)) &&
            !in_files.contains(one.fingerprint) && one.name != znode::kSuperPasswordName)  // zoo.cfg may have that
            ended.push_back(one.fingerprint);
        return ended.size() < max;
    });
    return ended;
}

bool Revocation::concerns(const Credential& credential) const {
    if (certificate) return credential.fingerprint == certificate->key;
    return tokens.contains(credential.fingerprint) || !holder_named(name, credential).empty();
}

std::vector<Listed> select(const Revocation& wanted, std::vector<Listed> concerned,
                           const std::set<std::string>& granted) {
    if (!wanted.tokens.empty()) return select_tokens(wanted, std::move(concerned));
    if (!wanted.certificate) return select_by_name(wanted, std::move(concerned), granted);
    if (concerned.empty()) concerned.emplace_back();
    if (!concerned.front().is_stored) concerned.front().credential = record_of(*wanted.certificate);
    return concerned;
}

void require_no_voter(const std::vector<Listed>& selected, const std::vector<Voter>& voters,
                      const MemberReports& reports) {
    for (const auto& listed : selected) {
        const auto& one = listed.credential;
        if (!has_subject(one) || (one.revoked && one.kind != Credential::Kind::kSubject)) continue;
        for (const auto& voter : voters) {
            const auto report = reports.find(voter.id);
            const bool is_known = report != reports.end();
            if (!(is_known ? is_own(one, report->second) : could_be_of(one, voter, reports))) continue;
            const auto server = voter.id == ServerId{}
                                    ? "the server itself"
                                    : fmt::format("server {}, a voter", std::to_underlying(voter.id));
            throw Refusal{Refusal::Kind::kRefused,
                          is_known ? fmt::format("{} is the certificate of {}. Give it one with a new key first, and "
                                                 "then revoke the old file",
                                                 one.name, server)
                                   : fmt::format("{} could be the certificate of {}, which has not answered. Start "
                                                 "it, or remove it from the ensemble",
                                                 one.name, server)};
        }
    }
}

std::vector<Credential> revoked_records(const Revocation& wanted, const std::vector<Listed>& selected, WallTime now) {
    std::vector<Credential> records;
    for (const auto& listed : selected) {
        const auto& one = listed.credential;
        if (one.revoked &&
            (one.kind != Credential::Kind::kSubject || holder_named(wanted.name, one) == one.fingerprint))
            continue;
        auto& record = records.emplace_back(one);
        record.revoked = std::max(record.revoked, std::optional(now));
    }
    return records;
}

}  // namespace zabd::ops::credentials
