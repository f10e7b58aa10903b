#include "client/connection_report.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "client/process.hpp"

#include <utility>

namespace zabd::client {

void ConnectionReport::unreachable(const Host& host, const std::string& why) {
    refused_.add();
    set_error(text_of(host), why);
    log("cannot connect to " + text_of(host) + ": " + why);
}

void ConnectionReport::connected(const Host& host) {
    server_.set(text_of(host));
    connections_.add();
}

void ConnectionReport::established(State state, SessionId session, Millis timeout) {
    error_.set({});
    behind_ = false;
    const auto mode = state == State::kConnectedReadOnly ? " (read-only)" : "";
    log("connected to " + server() + mode + ": session " + hex(session) + ", timeout " +
        std::to_string(timeout.count()) + " ms");
}

void ConnectionReport::lost(const std::string& why) {
    lost_.add();
    ZABD_ASSERT(lost_.get() <= connections_.get());
    set_error(server(), why);
}

void ConnectionReport::behind(const Host& host, Zxid zxid, Zxid seen) {
    const auto* remedy = options_.accept_older_state
                             ? "The client starts afresh when its session has timed out"
                             : "If the servers have lost data, restore it, or else restart this program or set "
                               "accept_older_state: fencing tokens may then go back";
    error_.set(text_of(host) + " is at zxid " + hex(zxid) + ", and refuses this client, which has seen " + hex(seen) +
               ". " + remedy);
    if (!std::exchange(behind_, true)) log(error());
}

void ConnectionReport::log_loss(const std::string& server, const std::string& why, std::uint64_t repeated) const {
    log("lost the connection to " + server + ": " + why +
        (repeated == 0 ? "" : "; reads to send again: " + std::to_string(repeated)));
}

void ConnectionReport::add_counts(Counters& counters) const {
    counters.connections = connections_.get();
    counters.connections_refused = refused_.get();
    counters.connections_lost = lost_.get();
}

void ConnectionReport::set_error(const std::string& server, const std::string& why) {
    if (!behind_) error_.set(rotation_.hosts().size() == 1 ? why : server + ": " + why);
}

void ConnectionReport::log(const std::string& line) const {
    try {
        if (options_.log) options_.log(line);
    } catch (...) {
        report_callback_error(options_.on_callback_error, "Options::log");
    }
}

}  // namespace zabd::client
