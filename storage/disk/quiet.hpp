// Waits for another program to finish its work on files.
#pragma once

#include <filesystem>
#include <vector>

namespace zabd::storage {

/// Returns when nothing below the directories has changed for a quarter of a second, or after ten seconds.
void wait_for_quiescence(const std::vector<std::filesystem::path>& directories);

}  // namespace zabd::storage
