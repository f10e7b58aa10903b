#include "storage/backup/new_file.hpp"

#include "storage/backup/file_reader.hpp"

namespace zabd::backup {
namespace {

/// One large fsync at the end would hold up the fsyncs of a server's log on the same disk.
constexpr std::uint64_t kUnsyncedBytesMax = 1 << 20;

}  // namespace

NewFile::~NewFile() {
    if (file_) (void)files_.remove(temporary_);
}

Result<void> NewFile::add(std::string_view bytes) {
    if (!file_) file_ = ZABD_TRY(files_.create(temporary_, true));
    ZABD_TRY(file_->write_at(size_, bytes));
    size_ += bytes.size();
    if (size_ - size_synced_ < kUnsyncedBytesMax) return {};
    size_synced_ = size_;
    return file_->sync_data();
}

Result<Header> NewFile::finish() {
    if (!file_) return failure(ErrorKind::kCorrupt, "the backup is empty");
    ZABD_TRY(file_->sync_all());
    file_->drop_cache();
    auto reader = ZABD_TRY(FileReader::open(files_, temporary_));
    ZABD_TRY(reader.read({}));
    file_->drop_cache();

    const auto directory = temporary_.parent_path();
    ZABD_TRY(files_.rename(temporary_, directory / Name::of(reader.header()).text()));
    file_.reset();
    ZABD_TRY(files_.sync_directory(directory));
    return reader.header();
}

}  // namespace zabd::backup
