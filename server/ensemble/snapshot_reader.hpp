// Reads a snapshot for a learner, somewhat ahead of the link that sends it.
//
// Threads   A thread of its own reads. All calls come on the core thread.
// Use       stop() does not wait. The destructor waits for the chunk that is being read, however long the disk takes.
//           So call stop() first, and destroy the reader when finished() is true.
// Bounds    At most kChunks chunks of about kChunkBytes are read ahead.
#pragma once

#include "net/peer_links.hpp"
#include "storage/checkpoint/checkpoint.hpp"

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace zabd::server {

class SnapshotReader {
public:
    static constexpr std::size_t kChunkBytes = 256 << 10;
    static constexpr std::size_t kChunks = 4;

    /// `on_available` is called on the reading thread whenever pull() has something new to return.
    SnapshotReader(std::unique_ptr<storage::SnapshotSource> source, std::function<void()> on_available);
    ~SnapshotReader();
    SnapshotReader(const SnapshotReader&) = delete;
    SnapshotReader& operator=(const SnapshotReader&) = delete;

    /// Moves the next chunk to `chunk`, or returns why there is none.
    net::StreamPull pull(std::string& chunk);
    /// Reads no more chunks after the one that is being read.
    void stop();
    /// The thread has released the source and is about to end.
    [[nodiscard]] bool finished() const { return finished_; }

private:
    void run();
    void read();
    /// `last`: no chunk follows, and `end` says how the source ended.
    void add(std::string chunk, bool last, net::StreamPull end);

    std::unique_ptr<storage::SnapshotSource> source_;  // used by the thread only
    std::function<void()> on_available_;

    std::mutex mutex_;              // guards chunks_, when_empty_ and stopping_
    std::condition_variable wake_;  // the queue has space for a chunk, or the thread should stop
    std::deque<std::string> chunks_;
    net::StreamPull when_empty_ = net::StreamPull::kLater;  // what pull() returns if there is no chunk
    bool stopping_ = false;
    std::atomic<bool> finished_ = false;
    std::thread thread_;
};

}  // namespace zabd::server
