// The files of the admin UI, which the build embeds in the program.
#pragma once

#include <span>
#include <string_view>

namespace zabd::admin {

struct PageFile {
    std::string_view name;  // "main.js"
    std::string_view content;
};

/// Sorted by name. The memory is static.
[[nodiscard]] std::span<const PageFile> page_files();

}  // namespace zabd::admin
