// The two secrets that all members share, as their files hold them: the operator's token and the super user's password.
#pragma once

#include "programs/setup/files.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::setup {

/// Refuses a file that a server would.
Result<void> check_token_file(const Path& file);
[[nodiscard]] std::vector<std::string> tokens_in(std::string_view text);
/// "super:PASSWORD" of a zabctl.conf. Empty if it has none.
[[nodiscard]] std::string super_login_in(const std::string& zabctl_conf);

/// For the directory of `zabd init`. Leaves those that exist.
Result<void> create_secrets(const Path& directory);
/// Also updates zoo.cfg. After a kill, the digest there may be stale until this is repeated.
Result<void> rotate_secrets(const Path& directory);
Result<std::string> read_super_password(const Path& directory);

}  // namespace zabd::setup
