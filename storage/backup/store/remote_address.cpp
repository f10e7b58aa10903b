#include "storage/backup/store/remote_address.hpp"

#include <re2/re2.h>

#include <initializer_list>

namespace zabd::backup {
namespace {

bool take_prefix(std::string_view& text, std::string_view prefix) {
    if (!text.starts_with(prefix)) return false;
    text.remove_prefix(prefix.size());
    return true;
}

/// rclone finds AWS's credentials itself, but ignores its other variables. Those of rclone take precedence.
void translate_aws_variables(Variables& variables) {
    const auto translate = [&](const char* ours, std::initializer_list<const char*> theirs) {
        for (const auto* name : theirs)
            if (variables.contains(name) && !variables[name].empty()) variables.try_emplace(ours, variables[name]);
    };
    translate("RCLONE_S3_ENDPOINT", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
    translate("RCLONE_S3_REGION", {"AWS_REGION", "AWS_DEFAULT_REGION"});
    translate("RCLONE_CA_CERT", {"AWS_CA_BUNDLE"});
    variables.try_emplace("RCLONE_S3_PROVIDER", variables.contains("RCLONE_S3_ENDPOINT") ? "Other" : "AWS");
    variables.try_emplace("RCLONE_S3_ENV_AUTH", "true");
    variables.try_emplace("RCLONE_CONFIG", "/dev/null");
}

}  // namespace

bool RemoteAddress::is_meant(const std::string& text) {
    return RE2::PartialMatch(text, R"((?i)^(?:crypt[+:]|s3:|s3//|rclone:|[a-z][\w+.-]*://))");
}

Result<RemoteAddress> RemoteAddress::parse(std::string_view text) {
    RemoteAddress address;
    address.encrypted_ = take_prefix(text, "crypt+");
    address.is_s3_ = take_prefix(text, "s3://");
    if (!address.is_s3_ && !take_prefix(text, "rclone:"))
        return failure(
            ErrorKind::kBadConfig,
            "must begin with s3://, crypt+s3:// or rclone:. For GCS, Azure, SFTP and others, define a remote with "
            "`rclone config`, and write rclone:REMOTE:PATH");
    address.remote_ = text;
    if (!RE2::FullMatch(address.remote_, address.is_s3_ ? R"(\w[\w.-]*(?:/[^?\pC]*)?)" : R"(:?\w[\w .+-]*:\PC*)"))
        return failure(ErrorKind::kBadConfig,
                       "must be s3://BUCKET/PREFIX or rclone:REMOTE:PATH. Credentials and other parameters belong into "
                       "the environment, such as AWS_ENDPOINT_URL, or into rclone's configuration");
    if (address.is_s3_) address.remote_.insert(0, ":s3:");
    if (!text.ends_with('/') && !text.ends_with(':')) address.remote_ += '/';
    return address;
}

Result<void> RemoteAddress::prepare(Variables& variables) const {
    if (is_s3_) translate_aws_variables(variables);
    variables.erase("AWS_CA_BUNDLE");                            // with it, rclone 1.60 cannot use S3 at all
    variables.try_emplace("RCLONE_S3_NO_CHECK_BUCKET", "true");  // else a typo would create a bucket
    if (!encrypted_) return {};
    if (variables[kPassword].size() < 12 || variables[kPassword].contains('\n'))
        return failure(ErrorKind::kBadConfig,
                       std::string("needs ") + kPassword + ": one line of at least 12 characters");
    variables["RCLONE_CRYPT_REMOTE"] = remote_;
    variables["RCLONE_CRYPT_FILENAME_ENCRYPTION"] = "off";  // rclone would hide files under another password
    return {};
}

}  // namespace zabd::backup
