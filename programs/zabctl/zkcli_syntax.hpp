// Accepts the syntax of ZooKeeper's shell zkCli.sh, old and new, and suggests commands for unknown names.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// The index of the command, after the settings; words.size() if there is no command.
[[nodiscard]] std::size_t command_index(const std::vector<std::string>& words);

/// Translates zkCli.sh syntax to that of zabctl: `-server a:2181 rmr /x` becomes `--server a:2181 deleteall /x`. Other
/// words are not changed. Throws Failure (kUsage) for a flag of zkCli.sh that zabctl does not support.
[[nodiscard]] std::vector<std::string> translate_zkcli(std::vector<std::string> words);

/// The command that `unknown` may stand for: the equivalent of another shell's command (`rm`: `delete`), or the most
/// similar one of `names`. Empty if there is none.
[[nodiscard]] std::string suggest_command(std::string_view unknown, const std::vector<std::string>& names);

}  // namespace zabd::zabctl
