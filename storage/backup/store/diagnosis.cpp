#include "storage/backup/store/diagnosis.hpp"

#include "base/text.hpp"

#include <re2/re2.h>

#include <ranges>
#include <utility>
#include <vector>

namespace zabd::backup {
namespace {

struct Symptom {
    RE2 pattern;
    Cause cause;
    const char* remedy;
};

/// An entry begins with its time, and may have several lines.
std::vector<std::string> entries_of(std::string_view log) {
    static const RE2 kStart(R"((?:<\d>|\d{4}/\d\d/\d\d \d\d:\d\d:\d\d )(?:[A-Z]+ *: )?(.*))", RE2::Latin1);
    std::vector<std::string> entries(1);
    while (!log.empty()) {
        const std::string line(take_until("\n", log));
        if (std::string text; RE2::FullMatch(line, kStart, &text))
            entries.push_back(std::move(text));
        else
            entries.back().append(" ").append(line);
    }
    return entries;
}

/// The store's own reason is at the end.
std::string entry_for_users(std::string entry) {
    constexpr std::size_t kHalfBytes = 200;  // what printable() shows
    static const RE2 kIds(R"((?i), (?:request|host) ?id: [^\s,]*)", RE2::Latin1), kBlanks(R"(\s+)", RE2::Latin1);
    RE2::GlobalReplace(&entry, kIds, "");
    RE2::GlobalReplace(&entry, kBlanks, " ");
    const auto text = trimmed(entry, " .");
    if (text.size() <= kHalfBytes) return printable(text);
    return printable(text.substr(0, text.size() - kHalfBytes)) + printable(text.substr(text.size() - kHalfBytes));
}

Diagnosis diagnose_entry(const std::string& entry, bool encrypted) {
    static const RE2 kCrypt(
        "decrypted block|to be encrypted|not an encrypted file|truncated block header|(?:cat|output): unexpected EOF");
    if (encrypted && RE2::PartialMatch(entry, kCrypt))
        return {Cause::kUndecryptable,
                "cannot be decrypted: it is corrupt, or has another password than ZABD_CRYPT_PASSWORD"};
    // The first that matches counts.
    static const Symptom kSymptoms[] = {
        {{"Object in GLACIER|InvalidObjectState|[Bb]lob in archive tier|BlobArchived"},
         Cause::kCold,
         "It is in cold storage: restore the object there first"},
        {{"NoSuchBucket|InvalidBucketName|ContainerNotFound"},
         Cause::kStore,
         "Check the name of the bucket, or create it"},
        {{"NoSuchKey|object not found"}, Cause::kMissing, "It is missing"},
        {{"directory not found"}, Cause::kMissing, "Check the name of the bucket, or create it"},
        {{"InvalidAccessKeyId|InvalidSecurity"},
         Cause::kStore,
         "The store does not know this key: check AWS_ACCESS_KEY_ID"},
        {{"SignatureDoesNotMatch"},
         Cause::kStore,
         "The secret does not belong to the key: check AWS_SECRET_ACCESS_KEY"},
        {{"ExpiredToken|InvalidToken|TokenRefreshRequired"},
         Cause::kStore,
         "Renew AWS_SESSION_TOKEN, or use a role or a key that does not expire"},
        {{"RequestTimeTooSkewed"}, Cause::kStore, "This machine's clock is wrong: synchronize it"},
        {{"NoCredentialProviders|failed to refresh cached credentials"},
         Cause::kStore,
         "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role"},
        {{"AuthorizationHeaderMalformed|PermanentRedirect|BucketRegionError|IllegalLocationConstraint"},
         Cause::kStore,
         "Set AWS_REGION to the bucket's region"},
        {{"didn't find section in config file"},
         Cause::kSetup,
         "Set RCLONE_CONFIG to the file that defines this remote"},
        {{"x509: "},
         Cause::kStore,
         "Check the endpoint's name and this machine's clock, or set AWS_CA_BUNDLE to its CA"},
        {{"no such host|connection refused|no route to host|network is unreachable|dial tcp"},
         Cause::kStore,
         "Check the network, AWS_ENDPOINT_URL and AWS_REGION"},
        {{R"(kms:(?:Decrypt|GenerateDataKey)|KMS\.\w+Exception|Cloud KMS)"},
         Cause::kForbidden,
         "Enable the bucket's KMS key, and allow kms:GenerateDataKey and kms:Decrypt with it"},
        {{"AccessControlListNotSupported|(?i:canned acl|legacy acl|x-amz-acl)"},
         Cause::kForbidden,
         "Set RCLONE_S3_ACL to an ACL that the bucket accepts"},
        {{"AccessDenied|AllAccessDisabled|Forbidden|Error 403|permission denied"},
         Cause::kForbidden,
         "Allow these credentials to list the bucket, and to put, get and delete its objects"},
    };
    for (const auto& [pattern, cause, remedy] : kSymptoms)
        if (RE2::PartialMatch(entry, pattern)) return {cause, entry_for_users(entry) + ". " + remedy};
    return {Cause::kUnknown, entry_for_users(entry)};
}

}  // namespace

/// rclone repeats an error for each level that it passes, but its last entry may only count them.
Diagnosis diagnose(std::string_view log, bool encrypted) {
    const auto entries = entries_of(log);
    for (const auto& entry : entries | std::views::reverse)
        if (auto found = diagnose_entry(entry, encrypted); found.cause != Cause::kUnknown) return found;
    return {Cause::kUnknown, entry_for_users(entries.back())};
}

std::map<std::string, Diagnosis> diagnose_files(std::string_view log, bool encrypted) {
    static const RE2 kFailed(R"((\S+): (Failed to (?:open|send to output): .*))", RE2::Latin1);
    std::map<std::string, Diagnosis> files;
    for (const auto& entry : entries_of(log))
        if (std::string name, why; RE2::FullMatch(entry, kFailed, &name, &why))
            files.try_emplace(name, diagnose_entry(why, encrypted));
    return files;
}

}  // namespace zabd::backup
