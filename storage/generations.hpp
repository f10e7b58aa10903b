// The names of the directories of log and checkpoint. Each pair has a number, its generation; the hard state says which
// pair is valid. `place`: DIR/zabd, or a quarantine in it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

inline constexpr std::string_view kLogDirectory = "log";
inline constexpr std::string_view kCheckpointDirectory = "checkpoint";

/// "log" for generation 0, then "log.1".
[[nodiscard]] std::string generation_name(std::string_view kind, std::uint64_t generation);
/// nullopt: this is not the name of a log or checkpoint directory.
[[nodiscard]] std::optional<std::uint64_t> generation_of(const std::string& name);
/// The log and checkpoint directories of all generations.
[[nodiscard]] std::vector<std::filesystem::path> generations_in(const std::filesystem::path& place);
/// The spare directories (checkpoint/spare_directory.hpp) of all generations.
[[nodiscard]] std::vector<std::filesystem::path> spares_in(const std::filesystem::path& place);

[[nodiscard]] bool has_segment(const std::filesystem::path& log_directory);
/// The newest generation that was ever complete: a generation's log is created last.
[[nodiscard]] std::optional<std::uint64_t> newest_with_log(const std::filesystem::path& place);

}  // namespace zabd::storage
