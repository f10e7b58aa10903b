#include "storage/backup/file_reader.hpp"

#include "base/text.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/zookeeper/content.hpp"
#include "wire/jute.hpp"

#include <fmt/format.h>

#include <chrono>
#include <thread>

namespace zabd::backup {
namespace {

bool lacks_end_frame(storage::FileSystem& files, const std::filesystem::path& path) {
    const auto file = files.open_to_read(path);
    if (!file) return false;
    std::string end(kFrameHeadBytes + 1, '\0');
    const auto size = (*file)->size().value_or(0);
    return size < end.size() || !(*file)->read_at(size - end.size(), end) ||
           load_big_endian<std::uint32_t>(end.data()) != 1 || static_cast<Frame>(end.back()) != Frame::kEnd;
}

}  // namespace

void await_copy(storage::FileSystem& files, const std::filesystem::path& path) {
    constexpr std::chrono::milliseconds kPause{20}, kQuiet{2000}, kWaitMax{60'000};
    for (auto pauses = kWaitMax / kPause; pauses > 0; --pauses) {
        std::error_code error;
        const auto written = std::filesystem::last_write_time(path, error);
        const auto now = std::chrono::file_clock::now();
        if (error || written < now - kQuiet || written > now + kQuiet || !lacks_end_frame(files, path)) return;
        std::this_thread::sleep_for(kPause);
    }
}

std::optional<Transaction> Transaction::of(std::string_view bytes) {
    wire::Decoder in(bytes);
    Transaction transaction;
    wire::decode(in, transaction.header);
    transaction.body = in.rest();
    return in.failed() ? std::nullopt : std::optional(transaction);
}

Result<FileReader> FileReader::open(storage::FileSystem& files, const std::filesystem::path& path) {
    auto file = ZABD_TRY(files.open_to_read(path));
    const auto size = ZABD_TRY(file->size());
    FileReader reader;
    reader.path_ = path;
    reader.file_ = std::move(file);
    reader.size_ = size;
    ZABD_TRY(reader.read_header());
    return reader;
}

Result<void> FileReader::read_header() {
    ZABD_TRY(read_bytes(kMagic.size() + sizeof kFormatVersion));
    if (!bytes_.starts_with(kMagic)) return corruption("no header of a backup of zabd");
    if (const auto version = load_big_endian<std::uint32_t>(bytes_.data() + kMagic.size()); version != kFormatVersion) {
        return failure(ErrorKind::kUnsupported,
                       fmt::format("{}: has format {}, but this version reads {}: use the version that wrote it",
                                   path_.string(), version, kFormatVersion));
    }
    const auto type = ZABD_TRY(read_frame());
    auto header = type == Frame::kHeader ? Header::parse(content()) : std::nullopt;
    if (!header) return corruption("an invalid header");
    header_ = std::move(*header);
    return {};
}

Result<void> FileReader::read(const FileVisitor& visitor) {
    if (header_.kind == Kind::kBase) ZABD_TRY(read_state(visitor));
    auto last = header_.from.zxid;
    auto type = read_frame();
    for (; type && *type == Frame::kTransactions; type = read_frame()) ZABD_TRY(visit_transactions(visitor, last));
    if (!type) return std::unexpected(type.error());
    if (*type != Frame::kEnd || position_ != size_) return corruption("unexpected bytes after the transactions");
    if (last != header_.to.zxid) return corruption("the transactions do not end with " + hex(header_.to.zxid));
    return {};
}

Result<void> FileReader::read_state(const FileVisitor& visitor) {
    wire::SnapshotDecoder decoder(size_);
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
    bytes_.resize(count <= size_ - position_ ? count : 0);
    const auto read = ZABD_TRY(file_->read_at(position_, bytes_));
    if (read != count) return corruption("the file ends within the frame");
    position_ += count;
    return {};
}

std::unexpected<Error> FileReader::corruption(std::string_view what) const {
    return storage::file_corruption(path_, frame_at_, what);
}

}  // namespace zabd::backup
