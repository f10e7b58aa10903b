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
    if (!file_) {
        auto created = files_.create(temporary_, true);
        if (!created) return std::unexpected(created.error());
        file_ = std::move(*created);
    }
    if (auto written = file_->write_at(size_, bytes); !written) return written;
    size_ += bytes.size();
    if (size_ - size_synced_ < kUnsyncedBytesMax) return {};
    size_synced_ = size_;
    return file_->sync_data();
}

Result<Header> NewFile::finish() {
    if (!file_) return failure(ErrorKind::kCorrupt, "the backup is empty");
    if (auto synced = file_->sync_all(); !synced) return std::unexpected(synced.error());
    file_->drop_cache();
    auto reader = FileReader::open(files_, temporary_);
    if (!reader) return std::unexpected(reader.error());
    if (auto checked = reader->read({}); !checked) return std::unexpected(checked.error());
    file_->drop_cache();

    const auto directory = temporary_.parent_path();
    if (auto named = files_.rename(temporary_, directory / Name::of(reader->header()).text()); !named)
        return std::unexpected(named.error());
    file_.reset();
    if (auto synced = files_.sync_directory(directory); !synced) return std::unexpected(synced.error());
    return reader->header();
}

}  // namespace zabd::backup
