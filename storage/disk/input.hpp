// Bytes that are read once, forwards: of a file, a string or a program.
#pragma once

#include "storage/disk/file.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace zabd::storage {

class Input {
public:
    virtual ~Input() = default;
    /// Fills `into`. Returns fewer bytes only at the end.
    virtual Result<std::size_t> read(std::span<char> into) = 0;

    /// The same for a count that may be wrong: `into` grows only as bytes arrive.
    Result<void> read_up_to(std::size_t count, std::string& into);
};

Result<std::unique_ptr<Input>> open_input(FileSystem& files, const std::filesystem::path& path);
/// `bytes`, and then `rest` if there is one.
[[nodiscard]] std::unique_ptr<Input> input_of(std::shared_ptr<const std::string> bytes,
                                              std::unique_ptr<Input> rest = {});

/// The error "FILE: WHAT at byte N".
[[nodiscard]] std::unexpected<Error> file_corruption(const std::filesystem::path& path, std::uint64_t offset,
                                                     std::string_view what);

}  // namespace zabd::storage
