#include "storage/backup/file_reader.hpp"

#include "base/text.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/disk/gzip.hpp"
#include "wire/jute.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::backup {

std::optional<Transaction> Transaction::of(std::string_view bytes) {
    wire::Decoder in(bytes);
    Transaction transaction;
    wire::decode(in, transaction.header);
    transaction.body = in.rest();
    return in.failed() ? std::nullopt : std::optional(transaction);
}

Result<FileReader> FileReader::open(storage::FileSystem& files, const std::filesystem::path& path) {
    auto input = ZABD_TRY(storage::open_input(files, path));
    return open(std::move(input), path);
}

Result<FileReader> FileReader::open(std::unique_ptr<storage::Input> input, const std::filesystem::path& path) {
    const auto start = std::make_shared<std::string>();
    ZABD_TRY(input->read_up_to(storage::kGzipMagic.size(), *start));
    FileReader reader;
    reader.path_ = path;
    reader.input_ = storage::input_of(start, std::move(input));
    if (*start == storage::kGzipMagic) reader.input_ = storage::gunzipped(std::move(reader.input_), path);
    ZABD_TRY(reader.read_header());
    return reader;
}

Result<void> FileReader::read_header() {
    ZABD_TRY(read_bytes(kMagic.size() + sizeof kFormatVersion));
    if (!bytes_.starts_with(kMagic)) return corruption("no header of a backup of zabd");
    const auto version = load_big_endian<std::uint32_t>(bytes_.data() + kMagic.size());
    if (version != kFormatVersion && version != kFormatVersionWithTenants) {
        return failure(ErrorKind::kUnsupported,
                       fmt::format("{}: has format {}, but this version reads {}: use the version that wrote it",
                                   path_.string(), version, kFormatVersionWithTenants));
    }
    const auto type = ZABD_TRY(read_frame());
    auto header = type == Frame::kHeader ? Header::parse(content()) : std::nullopt;
    if (!header) return corruption("an invalid header");
    header_ = std::move(*header);
    header_.has_tenants = version == kFormatVersionWithTenants;
    return {};
}

Result<void> FileReader::read(const FileVisitor& visitor) {
    if (header_.kind == Kind::kBase) ZABD_TRY(read_state(visitor));
    auto last = header_.from.zxid;
    auto type = read_frame();
    for (; type && *type == Frame::kTransactions; type = read_frame()) ZABD_TRY(visit_transactions(visitor, last));
    if (!type) return std::unexpected(type.error());
    ZABD_TRY(input_->read_up_to(1, bytes_));
    if (*type != Frame::kEnd || !bytes_.empty()) return corruption("unexpected bytes after the transactions");
    if (last != header_.to.zxid) return corruption("the transactions do not end with " + hex(header_.to.zxid));
    return {};
}

Result<void> FileReader::read_state(const FileVisitor& visitor) {
    wire::SnapshotDecoder decoder(INT32_MAX);
    while (!decoder.finished()) {
        const auto type = ZABD_TRY(read_frame());
        if (type != Frame::kState) return corruption("the state is incomplete");
        std::vector<wire::SnapshotElement> elements;
        decoder.feed(content(), elements);
        if (decoder.failed()) return corruption("an invalid session, ACL list or node");
        if (!visitor.on_element) continue;
        for (auto& element : elements) ZABD_TRY(visitor.on_element(std::move(element)));
    }
    return visitor.on_state ? visitor.on_state() : Result<void>();
}

Result<void> FileReader::visit_transactions(const FileVisitor& visitor, Zxid& last) const {
    for (wire::Decoder in(content()); !in.rest().empty();) {
        const auto transaction = Transaction::of(in.get_counted().value_or(""));
        if (!transaction || !follows(last, transaction->header.zxid))
            return corruption("the transaction after " + hex(last) + " is missing");
        last = transaction->header.zxid;
        if (!visitor.on_transaction) continue;
        ZABD_TRY(visitor.on_transaction(*transaction));
    }
    return {};
}

Result<Frame> FileReader::read_frame() {
    frame_at_ = position_;
    ZABD_TRY(read_bytes(kFrameHeadBytes));
    const auto length = load_big_endian<std::uint32_t>(bytes_.data());
    const auto stored = load_big_endian<std::uint32_t>(bytes_.data() + 4);
    ZABD_TRY(read_bytes(length));
    checksum_ = storage::crc32c(bytes_, checksum_);
    if (length == 0 || checksum_ != stored) return corruption("a wrong checksum in the frame");
    return static_cast<Frame>(bytes_.front());
}

Result<void> FileReader::read_bytes(std::size_t count) {
    ZABD_TRY(input_->read_up_to(count, bytes_));
    if (bytes_.size() != count) return corruption("the file ends within the frame");
    position_ += count;
    return {};
}

std::unexpected<Error> FileReader::corruption(std::string_view what) const {
    return storage::file_corruption(path_, frame_at_, what);
}

}  // namespace zabd::backup
