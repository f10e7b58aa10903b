// What commands share: the settings, the output, the connection and the watches. There is one per process.
#pragma once

#include "client/client.hpp"
#include "client/hosts.hpp"
#include "programs/zabctl/open_watches.hpp"
#include "programs/zabctl/output.hpp"
#include "programs/zabctl/settings.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {

class Shell;

class Context {
public:
    Context(boost::asio::any_io_executor executor, Settings settings);

    Settings settings;
    Output output;  // of the current command
    OpenWatches watches;
    Shell* shell = nullptr;  // nullptr outside the shell
    int exit_code = kOk;     // set by commands that pass on a program's exit code; failures are thrown instead

    /// The client with an open session; connects if necessary. Throws Failure (kCannotConnect) with the reason of each
    /// server.
    boost::asio::awaitable<client::Client*> client();
    /// A client of the same servers without the chroot, for nodes below /zookeeper.
    boost::asio::awaitable<client::Client*> root_client();

    /// nullptr if there is no session; does not wait.
    [[nodiscard]] client::Client* connected_client();

    /// Replaces the connection. Does not wait for a server's reply.
    void connect(const std::string& server);
    /// Closes the sessions. Until connect(), client() fails.
    boost::asio::awaitable<void> close();
    /// The connection's state, for the prompt.
    [[nodiscard]] client::State state() const;
    /// Adds the identity to this connection and to later ones.
    boost::asio::awaitable<void> add_identity(AuthArguments identity);

    [[nodiscard]] client::Options client_options() const;
    [[nodiscard]] std::string chroot() const;
    [[nodiscard]] boost::asio::any_io_executor executor() const { return executor_; }

private:
    boost::asio::awaitable<client::Client*> ready(client::Client& client, bool& identities_sent);

    boost::asio::any_io_executor executor_;
    std::optional<client::Client> client_;
    std::optional<client::Client> root_client_;
    bool identities_sent_ = false;       // by client_
    bool root_identities_sent_ = false;  // by root_client_
    bool closed_ = false;                // close() was called after the last connect()
};

/// Parses "host:port,host:port/chroot". Throws Failure (kUsage).
[[nodiscard]] client::ConnectionString parse_server(const std::string& text);
/// The servers of that text. A name with several addresses stands for a server at each of them.
boost::asio::awaitable<std::vector<client::Host>> resolve_servers(std::string text, client::Millis timeout);

}  // namespace zabd::zabctl
