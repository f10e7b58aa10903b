// The files of bundles and of a member's machine: their names, and how they are read and written.
//
// Rules     A file is replaced in one durable step, and has its mode and owner before it has content or its name.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <string_view>

namespace zabd::setup {

using Path = std::filesystem::path;

inline constexpr auto kRosterFile = "ensemble.conf";
inline constexpr auto kSettingsFile = "zoo.cfg";
inline constexpr auto kIdFile = "myid";
inline constexpr auto kWrittenFile = "written";
inline constexpr auto kCaFile = "ca.pem";
inline constexpr auto kServerKeyFile = "server.pem";
inline constexpr auto kClientKeyFile = "client.pem";
inline constexpr auto kTokenFile = "operator-token";
inline constexpr auto kPasswordFile = "super-password";
inline constexpr auto kIssuedFile = "issued.pem";
inline constexpr auto kStoreFile = "store.env";
inline constexpr auto kZabctlFile = "zabctl.conf";

inline constexpr auto kConfigDirectory = "/etc/zabd";
inline constexpr auto kInstalledBundle = "/etc/zabd/bundle";
inline constexpr auto kRunDirectory = "/run/zabd-join";
inline constexpr auto kDataDirectory = "/var/lib/zabd";
inline constexpr auto kLocalArchive = "/var/lib/zabd-archive";

struct Access {
    mode_t mode = 0600;                   // whoever may read a directory may also enter it
    uid_t user = static_cast<uid_t>(-1);  // this process's
    gid_t group = static_cast<gid_t>(-1);
};
inline constexpr Access kPublic{.mode = 0644};

[[nodiscard]] std::unexpected<Error> unusable(const Path& file, const std::string& why);

Result<bool> is_present(const Path& path);
Result<std::string> read_required(const Path& file);
/// Empty if the file is missing.
Result<std::string> read_optional(const Path& file);

/// Returns false, and changes nothing, if the file has this text already.
Result<bool> update_file(const Path& file, std::string_view text, const Access& access = {});
/// The same, for a caller that need not know.
Result<void> write_file(const Path& file, std::string_view text, const Access& access = {});
/// Does nothing if the file exists.
Result<void> create_file(const Path& file, std::string_view text);
/// Does nothing if the directory exists. Missing parents are public.
Result<void> make_directory(const Path& directory, const Access& access = {});
Result<void> move_entry(const Path& from, const Path& to);
/// Waits for other processes that have locked it. The lock ends with the descriptor.
Result<Descriptor> lock_directory(const Path& directory);

/// Refuses a path that a unit cannot name without quotes, or that the service's sandbox hides.
Result<void> check_service_path(const Path& path);

}  // namespace zabd::setup
