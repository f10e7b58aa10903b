#include "programs/setup/files.hpp"

#include "base/text.hpp"
#include "config/dynamic_files.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <re2/re2.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace zabd::setup {
namespace {

std::unexpected<Error> cannot(std::string_view verb, const Path& path) {
    return std::unexpected(storage::system_error(errno, path, verb));
}

bool grant(const Descriptor& entry, const Access& access) {
    return entry.valid() && ::fchown(entry.get(), access.user, access.group) == 0 &&
           ::fchmod(entry.get(), access.mode) == 0;
}

}  // namespace

std::unexpected<Error> unusable(const Path& file, const std::string& why) {
    return failure(ErrorKind::kBadConfig, file.string() + ": " + why);
}

Result<bool> is_present(const Path& path) { return storage::real_file_system().exists(path); }

Result<std::string> read_required(const Path& file) { return config::config_file_text(file); }

Result<std::string> read_optional(const Path& file) {
    const bool present = ZABD_TRY(is_present(file));
    return present ? read_required(file) : "";
}

Result<bool> update_file(const Path& file, std::string_view text, const Access& access) {
    if (read_required(file) == text) return false;
    const Path temporary = file.string() + ".tmp";
    ::unlink(temporary.c_str());  // with O_EXCL, root follows no link that the service's user has put there
    const Descriptor output(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!grant(output, access)) return cannot("create", file);
    while (!text.empty()) {
        const auto count = ::write(output.get(), text.data(), text.size());
        if (count < 0) return cannot("write", file);
        text.remove_prefix(static_cast<std::size_t>(count));
    }
    if (::fsync(output.get()) != 0) return cannot("write", file);
    ZABD_TRY(move_entry(temporary, file));
    return true;
}

Result<void> write_file(const Path& file, std::string_view text, const Access& access) {
    if (auto changed = update_file(file, text, access); !changed) return std::unexpected(std::move(changed.error()));
    return {};
}

Result<void> create_file(const Path& file, std::string_view text) {
    const bool present = ZABD_TRY(is_present(file));
    return present ? Result<void>() : write_file(file, text);
}

Result<void> make_directory(const Path& directory, const Access& access) {
    const bool present = ZABD_TRY(is_present(directory));
    if (present) return {};
    const auto parent = absolute(directory).parent_path();
    if (!directory.has_filename()) return make_directory(parent, access);
    ZABD_TRY(make_directory(parent, kPublic));
    if (::mkdir(directory.c_str(), 0700) != 0) return errno == EEXIST ? Result<void>() : cannot("create", directory);
    const Descriptor made(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!grant(made, {access.mode | (access.mode & 0444) >> 2, access.user, access.group}))
        return cannot("set the owner", directory);
    return storage::real_file_system().sync_directory(parent);
}

Result<void> move_entry(const Path& from, const Path& to) {
    ZABD_TRY(storage::real_file_system().rename(from, to));
    return storage::real_file_system().sync_directory(to.parent_path());
}

Result<Descriptor> lock_directory(const Path& directory) {
    Descriptor locked(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!locked.valid() || ::flock(locked.get(), LOCK_EX) != 0) return cannot("lock", directory);
    return locked;
}

Result<void> check_service_path(const Path& path) {
    const auto text = path.lexically_normal().string();
    if (!RE2::FullMatch(path.string(), R"(/[\w./+@-]+)"))
        return failure(ErrorKind::kBadConfig,
                       printable(text) + ": is not an absolute path of letters, digits and ._+@-");
    if (std::string hidden; RE2::PartialMatch(text, "^(/root|/home|/run/user|/tmp|/var/tmp)(?:/|$)", &hidden))
        return failure(ErrorKind::kBadConfig, text + ": the service cannot see " + hidden);
    return {};
}

}  // namespace zabd::setup
