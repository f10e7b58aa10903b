#include "storage/zookeeper/log_file.hpp"

#include "storage/disk/file.hpp"
#include "storage/zookeeper/content.hpp"
#include "wire/jute.hpp"

#include <zlib.h>

#include <algorithm>
#include <span>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

struct LogHeader {
    std::int32_t magic = 0x5a4b4c47;
    std::int32_t version = 2;
    std::int64_t database = 0;
    static void fields(auto& self, auto&& visit) { visit(self.magic, self.version, self.database); }
};
constexpr std::size_t kLogHeaderBytes = 16;
constexpr std::size_t kRecordHeadBytes = 8 + 4;
constexpr char kRecordEnd = 'B';
constexpr std::size_t kReadBytes = 256 << 10;  // also the size of a write

std::uint32_t adler32_of(std::string_view bytes) {
    return static_cast<std::uint32_t>(::adler32_z(1, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

class LogReader {
public:
    using Visit = std::function<Result<void>(std::string_view)>;
    LogReader(std::unique_ptr<InputFile> file, const Visit& visit) : file_(std::move(file)), visit_(visit) {}

    Result<std::optional<TornTail>> run() {
        ZABD_TRY(read_header());
        for (;;) {
            const auto more = ZABD_TRY(read_record());
            if (!more) break;
        }
        if (!tail_) ZABD_TRY(check_rest());
        return tail_;
    }

private:
    [[nodiscard]] std::unexpected<Error> corruption(std::string_view what) const {
        return file_corruption(file_->path(), offset_, what);
    }
    /// Ends reading at a torn tail. Returns false: there are no more records.
    bool end(std::string why) {
        tail_ = {offset_, std::move(why)};
        return false;
    }

    /// The next `bytes` bytes from offset_ on; fewer at the end of the file.
    Result<std::string_view> peek(std::size_t bytes) {
        if (buffer_.size() - used_ < bytes) {
            buffer_.erase(0, std::exchange(used_, 0));
            const auto kept = buffer_.size();
            buffer_.resize(std::max(bytes, kReadBytes));
            const auto read = ZABD_TRY(file_->read(std::span(buffer_).subspan(kept)));
            buffer_.resize(kept + read);
        }
        return std::string_view(buffer_).substr(used_, bytes);
    }
    void pass(std::size_t bytes) {
        used_ += bytes;
        offset_ += bytes;
    }

    Result<void> read_header() {
        const auto bytes = ZABD_TRY(peek(kLogHeaderBytes));
        const auto header = wire::decoded<LogHeader>(bytes);
        const LogHeader ours;
        if (!header || header->magic != ours.magic || header->version != ours.version)
            return corruption("no header of a log, version 2,");
        pass(kLogHeaderBytes);
        return {};
    }

    /// False: there are no more records.
    Result<bool> read_record() {
        const auto head = ZABD_TRY(peek(kRecordHeadBytes));
        if (head.size() < kRecordHeadBytes) return false;
        wire::Decoder in(head);
        const auto checksum = in.get_long();
        const auto length = in.get_int();
        if (length == 0) return false;
        if (length < 0 || static_cast<std::size_t>(length) > kLogRecordBytesMax)
            return corruption("a record with the invalid length " + std::to_string(length));
        const auto bytes = kRecordHeadBytes + static_cast<std::size_t>(length) + 1;
        if (bytes > file_->size() - offset_) return end("a record is cut off");
        const auto whole = ZABD_TRY(peek(bytes));
        if (whole.size() < bytes) return end("a record is cut off");
        if (whole.back() != kRecordEnd) return end("a record lacks the 'B' at its end");
        const auto payload = whole.substr(kRecordHeadBytes, static_cast<std::size_t>(length));
        if (checksum != static_cast<std::int64_t>(adler32_of(payload)))
            return corruption("a record with a wrong checksum");
        if (auto seen = visit_(payload); !seen) {
            return failure(seen.error().code,
                           file_->path().string() + ": " + seen.error().where + ", at byte " + std::to_string(offset_));
        }
        pass(bytes);
        return true;
    }

    /// Notes a torn tail if the rest of the file is not all zeros.
    Result<void> check_rest() {
        for (;;) {
            const auto bytes = ZABD_TRY(peek(kReadBytes));
            if (bytes.empty()) return {};
            if (bytes.find_first_not_of('\0') != bytes.npos) {
                (void)end("the remaining bytes are not a record");
                return {};
            }
            used_ += bytes.size();
        }
    }

    std::unique_ptr<InputFile> file_;
    const Visit& visit_;
    std::string buffer_;
    std::size_t used_ = 0;      // bytes of the buffer that were read already
    std::uint64_t offset_ = 0;  // offset of the current record in the file
    std::optional<TornTail> tail_;
};

}  // namespace

Result<std::optional<TornTail>> read_zookeeper_log(const fs::path& path,
                                                   const std::function<Result<void>(std::string_view)>& visit) {
    auto file = ZABD_TRY(InputFile::open(path));
    return LogReader(std::move(file), visit).run();
}

// --- writing ---------------------------------------------------------------------------------------------------------

ZookeeperLogWriter::ZookeeperLogWriter(std::unique_ptr<File> file) : file_(std::move(file)) {}
ZookeeperLogWriter::~ZookeeperLogWriter() = default;

Result<std::unique_ptr<ZookeeperLogWriter>> ZookeeperLogWriter::create(const fs::path& path) {
    auto file = ZABD_TRY(real_file_system().create(path));
    std::unique_ptr<ZookeeperLogWriter> writer(new ZookeeperLogWriter(std::move(file)));
    writer->kept_ = wire::encoded(LogHeader());
    return writer;
}

Result<void> ZookeeperLogWriter::add(std::string_view payload) {
    wire::Encoder encoder(kept_);
    encoder.put_long(adler32_of(payload));
    encoder.put_counted(payload);
    encoder.put_byte(kRecordEnd);
    return kept_.size() < kReadBytes ? Result<void>() : write_kept();
}

Result<void> ZookeeperLogWriter::write_kept() {
    ZABD_TRY(file_->write_at(position_, kept_));
    position_ += kept_.size();
    kept_.clear();
    return {};
}

Result<void> ZookeeperLogWriter::finish() {
    ZABD_TRY(write_kept());
    return file_->sync_all();
}

}  // namespace zabd::storage
