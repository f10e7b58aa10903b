#include "programs/setup/archive_settings.hpp"

#include "base/text.hpp"
#include "programs/setup/certificates.hpp"
#include "programs/setup/store_access.hpp"
#include "storage/backup/store/environment.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <vector>

namespace zabd::setup {
namespace {

using backup::RemoteAddress;

bool is_encrypted(const std::string& place) { return place.starts_with("crypt+"); }

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

Result<void> append_variable(std::string& text, const std::string& name, std::string_view value) {
    if (value.find_first_of("\r\n") != value.npos) return failure(ErrorKind::kBadConfig, name + " has a line break");
    text += fmt::format("{}{}='{}'\n", text.ends_with('\n') ? "" : "\n", name, value);
    return {};
}

Result<void> copy_aws_variables(const Path& file, std::ostream& out) {
    auto text = ZABD_TRY(read_required(file));
    auto stored = ZABD_TRY(backup::variables_in(file));
    std::vector names{"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"};
    const bool expires = !variable("AWS_SESSION_TOKEN").empty();
    if (!expires) names.insert(names.end(), {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"});
    for (const auto* name : names) {
        const auto value = variable(name);
        if (value.empty()) continue;
        if (stored.emplace(name, value).second) {
            ZABD_TRY(append_variable(text, name, value));
            out << file.string() << ": added " << name << '\n';
        } else if (stored[name] != value) {
            out << "warning: " << file.string() << " keeps its " << name << ". To change that, edit it\n";
        }
    }
    if (!stored.contains("AWS_ACCESS_KEY_ID"))
        out << "warning: " << (expires ? "your keys expire, because AWS_SESSION_TOKEN is set, so " : "")
            << "if the bucket needs credentials, put them into " << file.string() << ", and run zabd init\n";
    ZABD_TRY(write_file(file, text));
    return {};
}

}  // namespace

Result<void> check_archive(const std::string& place) {
    if (!RemoteAddress::is_meant(place)) return place.empty() ? Result<void>() : check_service_path(place);
    const auto address = RemoteAddress::parse(place);
    if (!address) return failure(ErrorKind::kBadConfig, "--archive " + address.error().where);
    return {};
}

Result<void> set_archive(const Path& directory, const std::string& place, std::ostream& out) {
    const auto settings = ZABD_TRY(PropertiesText::read(directory / kSettingsFile));
    if (place.contains("s3://")) ZABD_TRY(copy_aws_variables(directory / kStoreFile, out));
    const auto password_file = directory / kArchivePasswordFile;
    if (is_encrypted(place) && !is_encrypted(settings.get("zabd.archive.store")) &&
        is_present(password_file) == false) {
        const auto given = variable(RemoteAddress::kPassword);
        ZABD_TRY(write_file(password_file, (given.empty() ? random_secret() : given) + "\n"));
    }
    const auto line = fmt::format("zabd.archive.{}={}\n", RemoteAddress::is_meant(place) ? "store" : "directory",
                                  property_value(place));
    ZABD_TRY(write_file(directory / kSettingsFile, settings.with(R"(zabd\.archive\.(?:store|directory))", line)));
    return {};
}

Result<std::string> store_environment(const Path& directory, const PropertiesText& settings) {
    const auto variables = ZABD_TRY(backup::variables_in(directory / kStoreFile));
    auto text = ZABD_TRY(read_required(directory / kStoreFile));
    const auto password_file = directory / kArchivePasswordFile;
    if (!is_encrypted(settings.get("zabd.archive.store")) && is_present(password_file) == false) return text;
    const auto password = ZABD_TRY(read_required(password_file));
    if (const auto own = variables.find(RemoteAddress::kPassword);
        own != variables.end() && own->second != trimmed(password, "\r\n"))
        return unusable(directory / kStoreFile,
                        fmt::format("has another {} than {}. Remove that line", own->first, kArchivePasswordFile));
    ZABD_TRY(append_variable(text, RemoteAddress::kPassword, trimmed(password, "\r\n")));
    return text;
}

void try_bucket(const std::string& bucket, const Path& environment_file, std::ostream& out) {
    constexpr int kSecondsMax = 15;
    const auto variables = backup::variables_in(environment_file).value_or(backup::Variables());
    // Without keys, the members use the roles of their machines, which only they can try.
    const bool can_try = !bucket.contains("s3://") ||
                         (variables.contains("AWS_ACCESS_KEY_ID") && variables.contains("AWS_SECRET_ACCESS_KEY"));
    const auto action = can_try ? StoreTask::kProve : StoreTask::kCheckRclone;
    if (const auto tried = perform_elsewhere({action, bucket, environment_file, kSecondsMax}); !tried) {
        out << "warning: the bucket does not work from this machine: " << tried.error().where
            << "\nzabd join refuses if it fails on a member too. To correct it, edit zoo.cfg or store.env, and run "
               "zabd init\n";
    } else if (can_try) {
        out << "tested " << printable(bucket) << ": it can be written, read and listed\n";
    }
}

}  // namespace zabd::setup
