#include "storage/backup/forwarder.hpp"

#include "storage/backup/listing.hpp"

#include <algorithm>

namespace zabd::backup {

Result<void> Forwarder::enqueue(storage::FileSystem& files, const std::filesystem::path& queue, const Name& name) {
    ZABD_TRY(files.create(queue / name.text()));
    return files.sync_directory(queue);
}

Result<void> Forwarder::archive_log(Instant) {
    auto reached = Position::read(files_, options_.position_file);  // first, so that the queue has all up to it
    if (!reached) return failure(ErrorKind::kInUse, "zabd.archive.directory has no base backup yet");
    auto queued = ZABD_TRY(files_.list(options_.queue));
    const auto store = options_.open_store();
    const auto& directory = store->traits().staging;
    std::optional<std::vector<std::string>> present;  // listed only if a file seems to be gone
    bool has_gap = false;
    if (!job_.valid()) base_.clear();
    for (const auto& [name, text] : Listing::of(std::move(queued)).files) {
        if (text == base_) continue;
        if (!present && !files_.open_to_read(directory / text)) present = ZABD_TRY(files_.list(directory));
        if (!present || std::ranges::binary_search(*present, text)) {
            if (name.kind == Kind::kBase && files_.open_to_read(directory / log_to(name).text())) {
                if (base_.empty()) base_ = text;
                continue;
            }
            ZABD_TRY(store->put(text));
        } else if (!std::exchange(has_gap, true)) {
            options_.on_gap("at " + text + ": it was removed before " + store->traits().place + " got it");
        }
        ZABD_TRY(files_.remove(options_.queue / text));
    }
    position_ = std::move(reached);
    return {};
}

Result<void> Forwarder::continue_base(Instant, Pace) {
    const bool begins = !job_.valid();
    if (begins) job_ = std::async(options_.jobs, [this] { return options_.open_store()->put(base_); });
    if (job_.wait_for(begins ? kCommandAlone : kJobWaitMax) == std::future_status::timeout) return {};
    ZABD_TRY(job_.get());
    return files_.remove(options_.queue / std::exchange(base_, {}));
}

}  // namespace zabd::backup
