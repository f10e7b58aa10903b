#include "storage/backup/new_file.hpp"

#include "storage/backup/file_reader.hpp"

namespace zabd::backup {
namespace {

/// One large fsync at the end would hold up the fsyncs of a server's log on the same disk.
constexpr std::uint64_t kUnsyncedBytesMax = 1 << 20;

}  // namespace

std::string stored_name(const Name& name, const StoreTraits& store) {
    return name.text() + (store.compressed ? storage::kGzipSuffix : "");
}

NewFile::NewFile(storage::FileSystem& files, StoreTraits store, const std::string& temporary)
    : files_(files), store_(std::move(store)), temporary_(store_.staging / temporary) {
    if (store_.compressed) gzip_.emplace();
}

NewFile::~NewFile() {
    if (file_) (void)files_.remove(temporary_);
}

Result<void> NewFile::add(std::string_view bytes) { return gzip_ ? write(gzip_->add(bytes)) : write(bytes); }

Result<void> NewFile::write(std::string_view bytes) {
    if (!file_) file_ = ZABD_TRY(files_.create(temporary_, true));
    ZABD_TRY(file_->write_at(size_, bytes));
    size_ += bytes.size();
    if (size_ - size_synced_ < kUnsyncedBytesMax) return {};
    size_synced_ = size_;
    return file_->sync_data();
}

Result<Header> NewFile::finish() {
    if (!file_) return failure(ErrorKind::kCorrupt, "the backup is empty");
    if (gzip_) ZABD_TRY(write(gzip_->finish()));
    ZABD_TRY(file_->sync_all());
    file_->drop_cache();
    auto reader = ZABD_TRY(FileReader::open(files_, temporary_));
    ZABD_TRY(reader.read({}));
    file_->drop_cache();

    ZABD_TRY(files_.rename(temporary_, store_.staging / stored_name(Name::of(reader.header()), store_)));
    file_.reset();
    ZABD_TRY(files_.sync_directory(store_.staging));
    return reader.header();
}

}  // namespace zabd::backup
