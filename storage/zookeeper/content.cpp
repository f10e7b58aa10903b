#include "storage/zookeeper/content.hpp"

#include "base/big_endian.hpp"
#include "base/text.hpp"
#include "storage/disk/file.hpp"
#include "storage/disk/gzip.hpp"

#include <fcntl.h>
#include <snappy-c.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

class Plain final : public ZookeeperContent {
public:
    explicit Plain(std::unique_ptr<Input> file) : file_(std::move(file)) {}

    Result<std::string_view> next() override {
        const auto read = ZABD_TRY(file_->read(piece_));
        return std::string_view(piece_).substr(0, read);
    }

private:
    std::unique_ptr<Input> file_;
    std::string piece_ = std::string(kPieceBytes, '\0');
};

class Snappy final : public ZookeeperContent {
public:
    explicit Snappy(std::unique_ptr<InputFile> file) : file_(std::move(file)) {}

    Result<std::string_view> next() override {
        if (file_->position() == 0) ZABD_TRY(read_header());
        block_.clear();
        while (block_.empty() && file_->position() != file_->size()) ZABD_TRY(read_block());
        return block_;
    }

private:
    [[nodiscard]] std::unexpected<Error> corruption(std::uint64_t offset, std::string_view what) const {
        return file_corruption(file_->path(), offset, what);
    }

    /// Fills `into` completely.
    Result<void> read_exactly(std::span<char> into) {
        const auto offset = file_->position();
        const auto read = ZABD_TRY(file_->read(into));
        if (read != into.size()) return corruption(offset, "the compressed bytes end too early");
        return {};
    }

    Result<void> read_header() {
        constexpr std::string_view kBeginning("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
        char header[kBeginning.size()];
        ZABD_TRY(read_exactly(header));
        if (std::string_view(header, sizeof header) != kBeginning)
            return corruption(0, "no header of a Snappy stream, version 1,");
        return {};
    }

    Result<void> read_block() {
        const auto offset = file_->position();
        char length[4];
        ZABD_TRY(read_exactly(length));
        const auto packed_bytes = load_big_endian<std::uint32_t>(length);
        if (packed_bytes > std::min<std::uint64_t>(file_->size() - file_->position(), kBlockBytesMax))
            return corruption(offset,
                              "a Snappy block has an invalid length of " + std::to_string(packed_bytes) + " bytes");
        packed_.resize(packed_bytes);
        ZABD_TRY(read_exactly(packed_));
        std::size_t bytes = 0;
        if (::snappy_uncompressed_length(packed_.data(), packed_.size(), &bytes) != SNAPPY_OK || bytes > kBlockBytesMax)
            return corruption(offset, "a Snappy block is corrupt");
        block_.resize(bytes);
        if (::snappy_uncompress(packed_.data(), packed_.size(), block_.data(), &bytes) != SNAPPY_OK)
            return corruption(offset, "a Snappy block is corrupt");
        return {};
    }

    std::unique_ptr<InputFile> file_;
    std::string packed_;
    std::string block_;
};

}  // namespace

Result<std::unique_ptr<InputFile>> InputFile::open(const fs::path& path) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return std::unexpected(system_error(errno, path, "open"));
    std::unique_ptr<InputFile> file(new InputFile(descriptor, path));
    struct stat status{};
    if (::fstat(descriptor, &status) != 0) return std::unexpected(system_error(errno, path, "fstat"));
    file->size_ = static_cast<std::uint64_t>(status.st_size);
    return file;
}

Result<std::size_t> InputFile::read(std::span<char> into) {
    std::size_t done = 0;
    while (done < into.size()) {
        const auto size = ::read(descriptor_.get(), into.data() + done, into.size() - done);
        if (size < 0 && errno == EINTR) continue;
        if (size < 0) return std::unexpected(system_error(errno, path_, "read"));
        if (size == 0) break;
        done += static_cast<std::size_t>(size);
    }
    position_ += done;
    return done;
}

Result<std::string> InputFile::read_end(std::size_t bytes) {
    std::string end(std::min<std::uint64_t>(bytes, size_), '\0');
    const auto read = ::pread(descriptor_.get(), end.data(), end.size(), static_cast<off_t>(size_ - end.size()));
    if (read < 0) return std::unexpected(system_error(errno, path_, "read"));
    end.resize(static_cast<std::size_t>(read));
    return end;
}

Compression compression_of(const fs::path& path) {
    const auto end = lowered(path.extension().string());
    if (end == ".gz") return Compression::kGzip;
    return end == ".snappy" ? Compression::kSnappy : Compression::kNone;
}

Result<std::unique_ptr<ZookeeperContent>> ZookeeperContent::open(const fs::path& path) {
    auto file = ZABD_TRY(InputFile::open(path));
    switch (compression_of(path)) {
        case Compression::kGzip: return std::make_unique<Plain>(gunzipped(std::move(file), path));
        case Compression::kSnappy: return std::make_unique<Snappy>(std::move(file));
        case Compression::kNone: break;
    }
    return std::make_unique<Plain>(std::move(file));
}

}  // namespace zabd::storage
