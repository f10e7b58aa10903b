// Finds out whether another user could have put a script where it is.
//
// Rules     Root and one user are trusted, and no group is. Each directory and link on the way to a file counts, because
//           a user who can change it can replace the file. A sticky directory such as /tmp protects its entries. So does
//           a read-only mount: a ConfigMap's directory has the mode 777.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <vector>

namespace zabd::config {

/// The first file or directory on the way to `paths` that another user than root and `user` can change. Empty: there is
/// none.
[[nodiscard]] std::filesystem::path first_writable_by_others(const std::vector<std::filesystem::path>& paths,
                                                             uid_t user);

}  // namespace zabd::config
