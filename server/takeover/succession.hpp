// How a new process takes the place of a running server, and what they say to each other.
//
//   new      connects to the running server of the same data directory, and asks (Predecessor::take)
//   running  finishes its requests, closes its data, and sends its clients (Successor::hand_over)
//   new      opens the data, and confirms that it serves (Predecessor::confirm); the old process ends
//
// Failure   until the confirmation the old process keeps all sockets. If the new one ends, refuses or says nothing for
//           kPatience, it is killed if need be, and the old one opens its data again and goes on.
// Socket    an abstract Unix socket, named after the data directory's inode. Only the same user and root may ask.
// Blocking  everything but the listening: when it happens, neither process serves.
#pragma once

#include "base/result.hpp"
#include "net/descriptor.hpp"
#include "server/takeover/handover.hpp"

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace boost::asio {
class io_context;
}

namespace zabd::server {

/// The running server's end of the connection.
class Successor {
public:
    static constexpr std::chrono::seconds kPatience{60};

    explicit Successor(net::Descriptor link) : link_(std::move(link)) {}

    /// The new process's id; 0: unknown.
    [[nodiscard]] pid_t process() const;
    /// Why this server cannot be replaced now.
    void refuse(const std::string& why);
    /// Success: the new process serves. This one must close the sockets and end. Otherwise the new process is no more.
    Result<void> hand_over(const Handover& handover);

private:
    Result<void> await_confirmation();

    net::Descriptor link_;
};

/// Waits for successors of the server that runs in this data directory.
class SuccessorDoor {
public:
    using OnSuccessor = std::function<void(Successor)>;
    /// Without a socket, for example in a sandbox, nobody can take over, and a warning says so.
    SuccessorDoor(boost::asio::io_context& io, const std::filesystem::path& data_dir, OnSuccessor on_successor);
    ~SuccessorDoor();
    SuccessorDoor(const SuccessorDoor&) = delete;
    SuccessorDoor& operator=(const SuccessorDoor&) = delete;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

/// The new process's end.
class Predecessor {
public:
    /// nullopt: no server runs in this data directory.
    static std::optional<Predecessor> find(const std::filesystem::path& data_dir);

    /// Waits until the running server has closed its data.
    Result<Handover> take();
    /// This process serves the clients from now on.
    void confirm();

private:
    explicit Predecessor(net::Descriptor link) : link_(std::move(link)) {}

    net::Descriptor link_;
};

}  // namespace zabd::server
