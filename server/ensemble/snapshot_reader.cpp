#include "server/ensemble/snapshot_reader.hpp"

#include "server/system/server_log.hpp"

#include <utility>

namespace zabd::server {

using net::StreamPull;

SnapshotReader::SnapshotReader(std::unique_ptr<storage::SnapshotSource> source, std::function<void()> on_available)
    : source_(std::move(source)), on_available_(std::move(on_available)), thread_([this] { run(); }) {}

SnapshotReader::~SnapshotReader() {
    stop();
    thread_.join();
}

void SnapshotReader::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
}

StreamPull SnapshotReader::pull(std::string& chunk) {
    {
        const std::lock_guard lock(mutex_);
        if (chunks_.empty()) return when_empty_;
        chunk = std::move(chunks_.front());
        chunks_.pop_front();
    }
    wake_.notify_one();
    return StreamPull::kChunk;
}

void SnapshotReader::run() {
    read();
    source_.reset();
    finished_ = true;
}

void SnapshotReader::read() {
    for (;;) {
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return stopping_ || chunks_.size() < kChunks; });
            if (stopping_) return;
        }
        std::string chunk;
        const auto more = source_->next(chunk, kChunkBytes);
        if (!more) log_error("cannot read a snapshot for a learner, so its link is closed: {}", more.error().where);
        add(std::move(chunk), !more || !*more, more ? StreamPull::kEnd : StreamPull::kBroken);
        if (!more || !*more) return;
    }
}

void SnapshotReader::add(std::string chunk, bool last, StreamPull end) {
    {
        const std::lock_guard lock(mutex_);
        if (!chunk.empty() && end == StreamPull::kEnd) chunks_.push_back(std::move(chunk));
        if (last) when_empty_ = end;
    }
    on_available_();
}

}  // namespace zabd::server
