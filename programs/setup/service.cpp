#include "programs/setup/service.hpp"

#include "base/text.hpp"
#include "programs/setup/programs.hpp"
#include "programs/setup/templates.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <map>

namespace zabd::setup {
namespace {

constexpr auto kServiceName = "zabd";  // and that of its user
/// Members that share an archive directory need the same uid. The package prefers this one too.
constexpr uid_t kPreferredUid = 281;
constexpr auto kArchiveKey = "zabd.archive.directory";
constexpr auto kPackagedServer = "/usr/bin/zabd";
/// These two take precedence over the package's files.
constexpr auto kLocalUnit = "/usr/local/lib/systemd/system/zabd.service";
constexpr auto kLocalPrograms = "/usr/local/bin";

bool has_package() {
    return is_present(kPackagedServer) == true && is_present("/lib/systemd/system/zabd.service") == true;
}

/// By their keys.
std::map<std::string, Path> directories_in(const PropertiesText& settings) {
    std::map<std::string, Path> directories;
    for (const auto* key : {"dataDir", "dataLogDir", kArchiveKey})
        if (const auto value = settings.get(key); !value.empty()) directories[key] = value;
    return directories;
}

Result<std::string> output_line(const Words& words) {
    const auto finished = ZABD_TRY(run_checked(words));
    return finished.output.substr(0, finished.output.find('\n'));
}

Result<std::string> mount_point_of(Path path) {
    while (is_present(path) == false) path = path.parent_path();
    return output_line({"findmnt", "--noheadings", "--output=TARGET", "--target", path});
}

/// Also hands over a directory that root has prepared: an empty one, or a new file system.
Result<void> provide_directory(const Path& directory, const ServiceUser& owner) {
    ZABD_TRY(make_directory(directory, owner.may_write()));
    struct stat status{};
    if (::stat(directory.c_str(), &status) != 0 || status.st_uid != 0) return {};
    auto names = ZABD_TRY(storage::real_file_system().list(directory));
    std::erase(names, "lost+found");
    if (!names.empty() || ::lchown(directory.c_str(), owner.user, owner.group) == 0) return {};
    return std::unexpected(storage::system_error(errno, directory, "give it to the user zabd"));
}

/// The service waits for its data's mounts, but starts even if that of the archive fails.
Result<std::string> directories_drop_in(const PropertiesText& settings) {
    std::string order, access;
    for (const auto& [key, directory] : directories_in(settings)) {
        if (key != kArchiveKey) {
            order += fmt::format("RequiresMountsFor={}\n", directory.string());
            access += fmt::format("ReadWritePaths={}\n", directory.string());
            continue;
        }
        const auto mount = ZABD_TRY(mount_point_of(directory));
        const auto unit = ZABD_TRY(output_line({"systemd-escape", "--path", "--suffix=mount", mount}));
        if (mount != "/") order += fmt::format("Wants={0}\nAfter={0}\n", unit);
        // A volume that is mounted later is writable only if its mount point was.
        const bool is_volume = mount != "/" && directory != kLocalArchive;
        access += fmt::format("ReadWritePaths=-{}\n", is_volume ? mount : directory.string());
    }
    return "# zabd join derives this from the directories in zoo.cfg.\n[Unit]\n" + order + "[Service]\n" + access;
}

Result<bool> link_program(const char* name) {
    const auto target = own_program(name), link = Path(kLocalPrograms) / name;
    std::error_code error;
    if (equivalent(link, target, error)) return false;
    const Path temporary = link.string() + ".tmp";
    ::unlink(temporary.c_str());
    if (::symlink(target.c_str(), temporary.c_str()) != 0)
        return std::unexpected(storage::system_error(errno, link, "create"));
    ZABD_TRY(move_entry(temporary, link));
    return true;
}

Result<bool> write_unit_file(const Path& file, const std::string& text) {
    ZABD_TRY(make_directory(file.parent_path(), kPublic));
    return update_file(file, text, kPublic);
}

Result<bool> install_local_unit() {
    bool changed = false;
    for (const auto* name : {"zabd", "zabctl"}) changed |= ZABD_TRY(link_program(name));
    auto unit = packaged_unit();
    RE2::Replace(&unit, kPackagedServer, (Path(kLocalPrograms) / "zabd").string());
    RE2::Replace(&unit, "Documentation=.*\n", "");
    changed |= ZABD_TRY(write_unit_file(kLocalUnit, unit));
    return changed;
}

/// The unit goes first, because it needs the links.
Result<bool> remove_local_unit() {
    bool changed = ZABD_TRY(is_present(kLocalUnit));
    if (changed) {
        const bool is_enabled = run_checked({"systemctl", "is-enabled", kServiceName}).has_value();
        ZABD_TRY(storage::real_file_system().remove(kLocalUnit));
        if (is_enabled) ZABD_TRY(run_checked({"systemctl", "reenable", kServiceName}));  // links the package's unit
    }
    for (const auto* name : {"zabd", "zabctl"}) {
        const auto link = Path(kLocalPrograms) / name;
        if (std::error_code ignored; !is_symlink(link, ignored)) continue;
        ZABD_TRY(storage::real_file_system().remove(link));
        changed = true;
    }
    return changed;
}

}  // namespace

Result<void> check_service(const PropertiesText& settings) {
    if (has_package() && own_program("zabd") != kPackagedServer)
        return failure(ErrorKind::kBadConfig,
                       "the package zabd is installed, and its upgrades would not reach a service that runs this "
                       "program. Run /usr/bin/zabd join (0.6.0 or later), or remove the package");
    if (const auto visible = check_service_path(own_program("zabd")); !visible)
        return failure(ErrorKind::kBadConfig,
                       visible.error().where + ". Unpack the tarball in /opt, and run it from there");
    ZABD_TRY(run_checked({own_program("zabctl"), "--version"}));
    if (settings.get("dataDir").empty()) return failure(ErrorKind::kBadConfig, "zoo.cfg: dataDir is not set");
    for (const auto& [key, directory] : directories_in(settings)) {
        ZABD_TRY(check_service_path(directory));
        if (directory == kDataDirectory || directory == kLocalArchive || is_present(directory) == true) continue;
        const auto mount = ZABD_TRY(mount_point_of(directory));
        if (mount == "/")
            return failure(ErrorKind::kBadConfig, fmt::format("{}={} does not exist, and would be on the root file "
                                                              "system. Mount its volume, or create the directory",
                                                              key, directory.string()));
    }
    return {};
}

Result<ServiceUser> service_user() {
    if (::getpwnam(kServiceName) == nullptr) {
        Words words{"useradd", "--system", "--user-group", "--home-dir", kDataDirectory, "--shell=/usr/sbin/nologin"};
        if (::getpwuid(kPreferredUid) == nullptr) words.push_back(fmt::format("--uid={}", kPreferredUid));
        words.emplace_back(kServiceName);
        ZABD_TRY(run_checked(words));
    }
    const auto* entry = ::getpwnam(kServiceName);
    if (entry == nullptr) return failure(ErrorKind::kIo, "useradd has not created the user zabd");
    return ServiceUser{entry->pw_uid, entry->pw_gid};
}

Result<ServiceUser> prepare_service(const PropertiesText& settings) {
    const auto owner = ZABD_TRY(service_user());
    for (const auto& [key, directory] : directories_in(settings)) ZABD_TRY(provide_directory(directory, owner));
    return owner;
}

Words as_service(Words command) {
    command.insert(command.begin(), {"runuser", "-u", kServiceName, "--"});
    return command;
}

Result<std::string> check_as_service(const Path& settings_file) {
    auto finished =
        ZABD_TRY(run_checked(as_service({own_program("zabd"), "--check", "--log-level=warn", settings_file})));
    return std::move(finished.messages);
}

Result<bool> install_unit(const PropertiesText& settings) {
    const auto drop_in = ZABD_TRY(directories_drop_in(settings));
    bool changed = ZABD_TRY(write_unit_file("/etc/systemd/system/zabd.service.d/join.conf", drop_in));
    changed |= ZABD_TRY(has_package() ? remove_local_unit() : install_local_unit());
    ZABD_TRY(run_checked({"systemctl", "daemon-reload"}));
    return changed;
}

std::string service_process() {
    const auto id = output_line({"systemctl", "show", "--property=MainPID", "--value", kServiceName}).value_or("");
    return id == "0" ? "" : id;
}

Result<void> enable_service() {
    ZABD_TRY(run_checked({"systemctl", "enable", kServiceName}));
    return {};
}

Result<void> start_service() {
    ZABD_TRY(enable_service());
    if (!run_checked({"systemctl", "start", kServiceName})) return service_failure("the service does not start");
    return {};
}

Result<void> stop_service() {
    if (run_checked({"systemctl", "cat", kServiceName})) ZABD_TRY(run_checked({"systemctl", "stop", kServiceName}));
    return {};
}

std::unexpected<Error> service_failure(const std::string& what) {
    const auto log =
        run_program({"journalctl", "--unit", kServiceName, "--lines=12", "--output=cat"}).value_or(Finished());
    return failure(ErrorKind::kIo,
                   fmt::format("{}. `journalctl -u zabd` ends with:\n{}", what, trimmed(log.output, "\n")));
}

}  // namespace zabd::setup
