// A zabd server for unit tests: a separate process on a free port of 127.0.0.1, whose data are deleted with it.
//
//     zabd::testing::Server server;
//     zabd::client::BlockingClient client(server.address());
//     client.create("/greeting", "hello");
//     server.restart();
//     assert(client.get("/greeting").data == "hello");
//
// The environment variable ZABD names the server's program. The default is `zabd`, found by PATH.
//
// Time      The server uses the machine's clock, which a test cannot move. Session timeouts may be as short as 100 ms
//           (Options::session_timeout), and expire() ends a session at once.
// Errors    If the server does not start, the constructor throws std::runtime_error with the server's log.
// Use       The server ends with this object, or with the test's process, even if that crashes. A forked child
//           neither keeps it alive nor ends it.
#pragma once

#include "client/client.hpp"
#include "client/process.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string>

namespace zabd::testing {

class Server {
public:
    /// Starts the server, and returns when it accepts clients. `settings` are additional lines of zoo.cfg.
    explicit Server(const std::string& settings = {});
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server();

    /// For example "127.0.0.1:40123". It stays the same after a restart.
    [[nodiscard]] const std::string& address() const { return address_; }

    /// Kills the server, as in a crash: all connections break. After start() its nodes and sessions are there again.
    void stop();
    void start();
    void restart() {
        stop();
        start();
    }
    /// Stops the process without closing its connections, as if the network were cut, until resume().
    void pause();
    void resume();
    /// Expires the client's session at once, as if the client had been silent for its timeout.
    void expire(const client::Handle& client) const;

private:
    void read_address(int output);
    [[nodiscard]] std::string log_text() const;
    void signal(int number) const;

    client::ProcessOwner owner_;
    std::filesystem::path directory_;
    std::string address_;
    std::string port_ = "0";  // 0 lets the system choose a port; a restart uses the same one
    pid_t keeper_ = -1;       // a shell that kills the server when `life_` is closed
    pid_t server_ = -1;
    int life_ = -1;  // the write end of the shell's input
};

}  // namespace zabd::testing
