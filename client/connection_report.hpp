// Connection diagnostics: the current server, the cause of the last failure for error messages, counters, and lines for
// Options::log.
//
// The cause of a failure is kept until a server has granted a session. It begins with the server's name if the client
// has several.
//
// Threads   server(), error() and the counts are thread-safe. The rest runs on the client's strand.
#pragma once

#include "client/counters.hpp"
#include "client/host_rotation.hpp"
#include "client/hosts.hpp"
#include "client/options.hpp"
#include "client/published.hpp"
#include "client/types.hpp"

#include <cstdint>
#include <string>

namespace zabd::client {

class ConnectionReport {
public:
    /// Both arguments must outlive the object.
    ConnectionReport(const Options& options, const HostRotation& rotation) : options_(options), rotation_(rotation) {}

    /// The settings are invalid, so there will be no connection.
    void misconfigured(const std::string& why) { error_.set(why); }
    void unreachable(const Host& host, const std::string& why);
    void connected(const Host& host);
    /// `state`: kConnected, kConnectedReadOnly, or a later state if it has already changed.
    void established(State state, SessionId session, Millis timeout);
    /// Call it before the calls of that connection are completed, because their errors quote the cause.
    void lost(const std::string& why);
    /// The server refuses the client, which has `seen` a later zxid. Later failures do not replace this cause.
    void behind(const Host& host, Zxid zxid, Zxid seen);
    /// Call it whenever a connection ends.
    void disconnected() { server_.set({}); }
    /// Call it after lost(), once the number of retried requests is known.
    void log_loss(const std::string& server, const std::string& why, std::uint64_t repeated) const;

    /// Empty without a connection.
    [[nodiscard]] std::string server() const { return server_.get(); }
    [[nodiscard]] std::string error() const { return error_.get(); }
    [[nodiscard]] std::uint64_t connections() const { return connections_.get(); }
    /// Sets the counters of connections.
    void add_counts(Counters& counters) const;

private:
    void set_error(const std::string& server, const std::string& why);
    void log(const std::string& line) const;

    const Options& options_;
    const HostRotation& rotation_;
    Published<std::string> server_;
    Published<std::string> error_;
    bool behind_ = false;
    Count connections_, refused_, lost_;
};

}  // namespace zabd::client
