#include "config/script_trust.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>

namespace zabd::config {
namespace {

namespace fs = std::filesystem;

constexpr int kSymbolicLinksMax = 40;

bool protects_entries(const fs::path& directory, mode_t mode) {
    struct statvfs mount{};
    return (mode & S_ISVTX) != 0 || (::statvfs(directory.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0);
}

fs::path first_writable_on_way_to(const fs::path& path, uid_t user, int& links_left) {
    std::error_code ignored;
    fs::path at;
    bool others_may_add = false;  // to the directory `at`, such as /tmp, but not replace what is root's
    for (const auto& part : fs::absolute(path, ignored)) {
        at /= part;
        struct stat found{};
        if (::lstat(at.c_str(), &found) != 0) return others_may_add ? at.parent_path() : fs::path();
        if (found.st_uid != 0 && found.st_uid != user) return at;
        if (S_ISLNK(found.st_mode)) {
            if (--links_left < 0) return at;
            auto open = first_writable_on_way_to(at.parent_path() / fs::read_symlink(at, ignored), user, links_left);
            if (!open.empty() || ::stat(at.c_str(), &found) != 0) return open;
        }
        others_may_add = (found.st_mode & (S_IWGRP | S_IWOTH)) != 0;  // the group's bit also shows entries of an ACL
        if (others_may_add && !(S_ISDIR(found.st_mode) && protects_entries(at, found.st_mode))) return at;
    }
    return {};
}

}  // namespace

fs::path first_writable_by_others(const std::vector<fs::path>& paths, uid_t user) {
    for (const auto& path : paths) {
        int links_left = kSymbolicLinksMax;
        if (auto open = first_writable_on_way_to(path, user, links_left); !open.empty()) return open;
    }
    return {};
}

}  // namespace zabd::config
