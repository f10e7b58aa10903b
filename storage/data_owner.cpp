#include "storage/data_owner.hpp"

#include "base/system/descriptor.hpp"
#include "storage/disk/file.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>

namespace zabd::storage {

namespace fs = std::filesystem;

DataOwner::DataOwner(const Layout& layout) {
    if (::geteuid() != 0) return;
    std::error_code ignored;
    for (const auto& side : layout.sides()) {
        auto top = Layout(fs::weakly_canonical(fs::absolute(side.root(), ignored), ignored)).home();
        while (top.has_relative_path() && !fs::exists(top.parent_path(), ignored)) top = top.parent_path();
        trees_.insert(trees_.end(), {top, side.unfinished().root()});
        for (const auto& model : {top, top.parent_path()}) {
            struct stat status{};
            if (user_ != 0 || ::stat(model.c_str(), &status) != 0) continue;
            user_ = status.st_uid;
            group_ = status.st_gid;
        }
    }
    if (user_ != 0 || fs::exists(layout.home(), ignored)) return;
    if (const auto* service = ::getpwnam("zabd")) {
        user_ = service->pw_uid;
        group_ = service->pw_gid;
    }
}

Result<void> DataOwner::apply() const {
    if (user_ == 0) return {};
    for (const auto& tree : trees_) {
        const int error = apply_at(AT_FDCWD, tree.c_str());
        const bool powerless = error == EPERM || error == EINVAL;  // the root of a container or a user namespace
        if (error != 0 && !powerless) return std::unexpected(system_error(error, tree, "change the owner"));
    }
    return {};
}

int DataOwner::apply_at(int directory, const char* name) const {
    // Closing a descriptor without O_PATH would release LMDB's locks.
    const Descriptor file(::openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!file.valid()) return errno == ENOENT ? 0 : errno;
    struct stat status{};
    int error = ::fstat(file.get(), &status) == 0 ? 0 : errno;
    if (S_ISDIR(status.st_mode)) error = apply_below(file.get());
    const bool ours =
        status.st_uid == 0 && (S_ISDIR(status.st_mode) || (S_ISREG(status.st_mode) && status.st_nlink == 1));
    if (ours && ::fchownat(file.get(), "", user_, group_, AT_EMPTY_PATH) != 0) error = errno;
    return error;
}

int DataOwner::apply_below(int directory) const {
    Descriptor readable(::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!readable.valid()) return errno;
    auto* entries = ::fdopendir(readable.get());
    if (entries == nullptr) return ENOMEM;
    (void)readable.release();  // closedir() closes it
    int error = 0;
    for (const auto* entry = ::readdir(entries); entry != nullptr && error == 0; entry = ::readdir(entries))
        if (const std::string_view name = entry->d_name; name != "." && name != "..")
            error = apply_at(directory, entry->d_name);
    ::closedir(entries);
    return error;
}

}  // namespace zabd::storage
