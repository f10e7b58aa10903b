// Reads a file that ZooKeeper wrote, from beginning to end, and decompresses it.
//
// Format    The last part of the file name gives the compression. .gz is a gzip member. .snappy is the framing of the
//           Java library (a header of 16 bytes, then blocks, each with its length), which differs from Snappy's own
//           framing format.
// Errors    ErrorKind::kCorrupt with the file and the offset in it; ErrorKind::kIo. The file is opened for reading
//           only.
// Bounds    A piece is at most kPieceBytes long, or one block of Snappy, which is at most kBlockBytesMax. The length
//           is checked before the block is read.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "storage/disk/input.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace zabd::storage {

/// A file that is read once, forwards.
class InputFile final : public Input {
public:
    static Result<std::unique_ptr<InputFile>> open(const std::filesystem::path& path);

    Result<std::size_t> read(std::span<char> into) override;
    /// The last bytes of the file. Does not change the position of read().
    Result<std::string> read_end(std::size_t bytes);
    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] std::uint64_t position() const { return position_; }
    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    InputFile(int descriptor, std::filesystem::path path) : descriptor_(descriptor), path_(std::move(path)) {}

    Descriptor descriptor_;
    std::filesystem::path path_;
    std::uint64_t size_ = 0;
    std::uint64_t position_ = 0;
};

enum class Compression : std::uint8_t { kNone, kGzip, kSnappy };
[[nodiscard]] Compression compression_of(const std::filesystem::path& path);

class ZookeeperContent {
public:
    static constexpr std::size_t kPieceBytes = 64 << 10;
    static constexpr std::size_t kBlockBytesMax = 16 << 20;

    static Result<std::unique_ptr<ZookeeperContent>> open(const std::filesystem::path& path);
    virtual ~ZookeeperContent() = default;

    /// The next piece, valid until the next call; empty at the end.
    virtual Result<std::string_view> next() = 0;
};

}  // namespace zabd::storage
