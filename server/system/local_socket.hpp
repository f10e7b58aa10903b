// Unix sockets on which processes of one machine reach the server that runs in a data directory.
//
// Socket names are abstract, so there is no file: a purpose, and the directory's device and inode. Any process of the
// network namespace may connect to such a name, or take it first. So both sides must check peer().
//
// Time      Every wait of a LocalLink ends at its deadline, or soon after its caller wants to stop.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <expected>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace zabd::server {

class LocalLink {
public:
    struct Peer {
        pid_t process = 0;  // 0: it is in a PID namespace that this process cannot see into
        uid_t user = 0;
    };
    enum class Failure : std::uint8_t { kClosed, kTimedOut, kStopped, kOutOfDescriptors };
    using Outcome = std::expected<void, Failure>;

    /// nullopt: nobody listens.
    static std::optional<LocalLink> connect(std::string_view purpose, const std::filesystem::path& data_dir);
    explicit LocalLink(Descriptor socket) : socket_(std::move(socket)) {}

    /// The peer's credentials at the time it connected, or began to listen.
    [[nodiscard]] Peer peer() const;
    [[nodiscard]] bool closed_by_peer() const;

    /// Sets one deadline for all following calls. Until a timeout is set, no call waits.
    void set_timeout(std::chrono::milliseconds time, std::function<bool()> stops = {});
    Outcome send(std::string_view bytes);
    Outcome receive(std::span<char> into);
    /// Sends the text with a length prefix.
    Outcome send_text(std::string_view text);
    std::expected<std::string, Failure> receive_text();
    Outcome send_descriptors(std::span<const int> descriptors);
    std::expected<std::vector<Descriptor>, Failure> receive_descriptors(std::size_t count);

private:
    /// Repeats a non-blocking system call until the socket is ready for it. Returns its positive result.
    std::expected<std::size_t, Failure> when_ready(short event, const std::function<ssize_t()>& call);

    Descriptor socket_;
    std::chrono::steady_clock::time_point deadline_;
    std::function<bool()> stops_;
};

/// Listens until it is destroyed. Everything runs on the thread of the io_context.
class LocalListener {
public:
    using OnLink = std::function<void(LocalLink)>;

    static Result<std::unique_ptr<LocalListener>> open(boost::asio::io_context& io, std::string_view purpose,
                                                       const std::filesystem::path& data_dir, OnLink on_link);
    /// For processes that do not know the directory. `name` is the whole name, of at most 100 bytes.
    static Result<std::unique_ptr<LocalListener>> open(boost::asio::io_context& io, std::string_view name,
                                                       OnLink on_link);
    ~LocalListener();

private:
    struct Impl;
    explicit LocalListener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::server
