#include "storage/zookeeper/snapshot_file.hpp"

#include "base/text.hpp"
#include "storage/disk/file.hpp"
#include "storage/zookeeper/content.hpp"
#include "wire/jute.hpp"

#include <zlib.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

struct SnapshotHeader {
    std::int32_t magic = 0x5a4b534e;
    std::int32_t version = 2;
    std::int64_t database = -1;
    static void fields(auto& self, auto&& visit) { visit(self.magic, self.version, self.database); }
    friend bool operator==(const SnapshotHeader&, const SnapshotHeader&) = default;
};
constexpr std::size_t kSnapshotHeaderBytes = 16;

constexpr std::string_view kSealEnd = "/";
constexpr std::size_t kSealBytes = 8 + 4 + 1;
constexpr std::int32_t kDigestVersion = 2;
constexpr std::size_t kDigestBytes = 20 + kSealBytes;
constexpr std::size_t kZxidBytes = 8 + kSealBytes;
constexpr std::size_t kTrailerBytesMax = kSealBytes + kDigestBytes + kZxidBytes;

/// The Adler-32 of earlier bytes, whose checksum is given, and these.
std::uint32_t adler32_continued(std::uint32_t checksum, std::string_view bytes) {
    return static_cast<std::uint32_t>(
        ::adler32_z(checksum, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

/// Length of the signature that ends a snapshot stream.
std::size_t signature_bytes() {
    std::string with;
    std::string without;
    wire::SnapshotEncoder(with).end();
    wire::SnapshotEncoder(without).end_nodes();
    return with.size() - without.size();
}

class SnapshotReader {
public:
    using Visit = std::function<Result<void>(wire::SnapshotElement&&)>;
    SnapshotReader(const fs::path& path, const Visit& visit, Zxid* zxid) : path_(path), visit_(visit), zxid_(zxid) {}

    Result<std::optional<TreeDigest>> run() {
        auto content = ZABD_TRY(ZookeeperContent::open(path_));
        for (;;) {
            const auto piece = ZABD_TRY(content->next());
            if (piece.empty()) break;
            ZABD_TRY(handle_piece(piece));
        }
        return finish();
    }

private:
    [[nodiscard]] std::unexpected<Error> corruption(std::uint64_t offset, std::string_view what) const {
        return file_corruption(path_, offset, what);
    }

    Result<void> handle_piece(std::string_view bytes) {
        if (!header_read_) {
            const auto missing = bytes.substr(0, kSnapshotHeaderBytes - kept_.size());
            kept_.append(missing);
            bytes.remove_prefix(missing.size());
            if (kept_.size() < kSnapshotHeaderBytes) return {};
            ZABD_TRY(check_header());
        }
        if (!nodes_.finished()) ZABD_TRY(visit_elements(bytes));
        kept_.append(bytes.substr(0, kTrailerBytesMax + 1 - std::min(kept_.size(), kTrailerBytesMax + 1)));
        return {};
    }

    Result<void> check_header() {
        if (wire::decoded<SnapshotHeader>(kept_) != SnapshotHeader())
            return corruption(0, "no header of a snapshot, version 2,");
        checksum_ = adler32_continued(checksum_, kept_);
        kept_.clear();
        header_read_ = true;
        return {};
    }

    /// Visits the elements that are complete, and removes what they used from `bytes`.
    Result<void> visit_elements(std::string_view& bytes) {
        elements_.clear();
        const auto used = nodes_.feed(bytes, elements_);
        for (auto& element : elements_) {
            if (auto visited = visit_(std::move(element)); !visited) return with_place(visited.error());
        }
        if (nodes_.failed()) return corruption(position(), "an invalid session, ACL list or node");
        checksum_ = adler32_continued(checksum_, bytes.substr(0, used));
        bytes.remove_prefix(used);
        return {};
    }

    /// Adds the file and the position to an error of the visitor. The position is slightly after the refused element.
    [[nodiscard]] std::unexpected<Error> with_place(const Error& error) const {
        return failure(error.code, path_.string() + ": " + error.where + ", before byte " + std::to_string(position()));
    }

    [[nodiscard]] std::uint64_t position() const { return kSnapshotHeaderBytes + nodes_.position(); }

    Result<std::optional<TreeDigest>> finish() {
        if (!nodes_.finished()) return corruption(header_read_ ? position() : kept_.size(), "the file ends too early,");
        ZABD_TRY(check_seal());
        std::optional<TreeDigest> digest;
        const auto rest = kept_.size() - used_;
        if (rest == kDigestBytes || rest == kDigestBytes + kZxidBytes) {
            digest = read_digest();
            ZABD_TRY(check_seal());
        }
        if (kept_.size() - used_ == kZxidBytes) {
            const Zxid zxid{load_big_endian<std::uint64_t>(next_bytes(8).data())};
            if (zxid_ != nullptr) *zxid_ = zxid;
            ZABD_TRY(check_seal());
        }
        if (used_ != kept_.size())
            return corruption(position() + used_, "unexpected bytes after the end of the snapshot");
        return digest;
    }

    std::string_view next_bytes(std::size_t count) {
        const auto bytes = std::string_view(kept_).substr(used_, count);
        checksum_ = adler32_continued(checksum_, bytes);
        used_ += bytes.size();
        return bytes;
    }

    /// Checks the checksum that comes next.
    Result<void> check_seal() {
        const auto offset = position() + used_;
        const auto expected = checksum_;
        wire::Decoder in(next_bytes(kSealBytes));
        const auto stored = in.get_long();
        const auto end = in.get_counted();
        if (in.failed() || end != kSealEnd) return corruption(offset, "a checksum is incomplete");
        if (stored == static_cast<std::int64_t>(expected)) return {};
        return corruption(offset, "the checksum is " + hex(static_cast<std::uint64_t>(stored)) +
                                      ", but the bytes before it have " + hex(expected) + ",");
    }

    std::optional<TreeDigest> read_digest() {
        wire::Decoder in(next_bytes(kDigestBytes - kSealBytes));
        const Zxid zxid{static_cast<std::uint64_t>(in.get_long())};
        const auto version = in.get_int();
        const auto value = static_cast<std::uint64_t>(in.get_long());
        if (version != kDigestVersion || zxid == Zxid{}) return std::nullopt;
        return TreeDigest{zxid, value};
    }

    const fs::path& path_;
    const Visit& visit_;
    Zxid* zxid_;
    wire::SnapshotDecoder nodes_{kSnapshotElementBytesMax, wire::SnapshotEnd::kNodes};
    std::vector<wire::SnapshotElement> elements_;
    bool header_read_ = false;
    std::string kept_;      // first the header until it is complete; later the bytes after the nodes
    std::size_t used_ = 0;  // bytes after the nodes that were read already
    std::uint32_t checksum_ = 1;
};

}  // namespace

Result<bool> looks_complete(const fs::path& snapshot) {
    const auto file = ZABD_TRY(InputFile::open(snapshot));
    const auto begins_with = [&](std::string_view magic) -> Result<bool> {
        std::string bytes(magic.size(), '\0');
        const auto read = ZABD_TRY(file->read(bytes));
        return std::string_view(bytes).substr(0, read) == magic;
    };
    switch (compression_of(snapshot)) {
        case Compression::kGzip: return begins_with("\x1f\x8b");
        case Compression::kSnappy: return begins_with(std::string_view("\x82SNAPPY\0", 8));
        case Compression::kNone: break;
    }
    constexpr std::string_view kEnd("\0\0\0\1/", 5);
    if (file->size() < 10) return false;
    const auto ending = ZABD_TRY(file->read_end(kEnd.size()));
    return ending == kEnd;
}

Result<std::optional<TreeDigest>> read_zookeeper_snapshot(
    const fs::path& path, const std::function<Result<void>(wire::SnapshotElement&&)>& visit, Zxid* zxid) {
    return SnapshotReader(path, visit, zxid).run();
}

// --- writing ---------------------------------------------------------------------------------------------------------

ZookeeperSnapshotWriter::ZookeeperSnapshotWriter(std::unique_ptr<File> file) : file_(std::move(file)) {}
ZookeeperSnapshotWriter::~ZookeeperSnapshotWriter() = default;

Result<std::unique_ptr<ZookeeperSnapshotWriter>> ZookeeperSnapshotWriter::create(const fs::path& path) {
    auto file = ZABD_TRY(real_file_system().create(path));
    std::unique_ptr<ZookeeperSnapshotWriter> writer(new ZookeeperSnapshotWriter(std::move(file)));
    ZABD_TRY(writer->add(wire::encoded(SnapshotHeader())));
    return writer;
}

Result<void> ZookeeperSnapshotWriter::add(std::string_view bytes) {
    checksum_ = adler32_continued(checksum_, bytes);
    ZABD_TRY(file_->write_at(position_, bytes));
    position_ += bytes.size();
    return {};
}

Result<void> ZookeeperSnapshotWriter::add_stream(const std::function<Result<bool>(std::string&)>& next) {
    const auto held_back = signature_bytes();
    std::string bytes;
    for (;;) {
        const auto more = ZABD_TRY(next(bytes));
        const auto ready = bytes.size() - std::min(bytes.size(), held_back);
        ZABD_TRY(add(std::string_view(bytes).substr(0, ready)));
        bytes.erase(0, ready);
        if (!more) return {};
    }
}

Result<void> ZookeeperSnapshotWriter::seal() {
    std::string bytes;
    wire::Encoder encoder(bytes);
    encoder.put_long(checksum_);
    encoder.put_counted(kSealEnd);
    return add(bytes);
}

Result<void> ZookeeperSnapshotWriter::finish(const TreeDigest& digest, std::optional<Zxid> zxid) {
    ZABD_TRY(seal());
    std::string bytes;
    wire::Encoder encoder(bytes);
    encoder.put_long(static_cast<std::int64_t>(digest.zxid.value));
    encoder.put_int(kDigestVersion);
    encoder.put_long(static_cast<std::int64_t>(digest.value));
    ZABD_TRY(add(bytes));
    ZABD_TRY(seal());
    if (zxid) {
        ZABD_TRY(add(wire::encoded(*zxid)));
        ZABD_TRY(seal());
    }
    return file_->sync_all();
}

}  // namespace zabd::storage
