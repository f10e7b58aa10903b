// The session state that the client sends in each connect request: id, password and last zxid.
//
// Effects   none.
// Threads   get(), id() and last_zxid() are thread-safe.
//
// - The last zxid only grows, and outlives the session. So the client accepts no server that is behind what it has
//   seen, until forget_zxid().
// - A session that a read-only server has made is known to no other server, so it is not resumed.
#pragma once

#include "base/ids.hpp"
#include "client/options.hpp"
#include "client/published.hpp"
#include "client/types.hpp"
#include "wire/connect.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace zabd::client {

class KnownSession {
public:
    /// `resumed` has the id kNone if the client begins without a session.
    explicit KnownSession(const Session& resumed) : session_(resumed), id_(resumed.id) {}

    /// The frame, without its length.
    [[nodiscard]] std::string connect_request(const Options& options) const;
    /// A server has granted a session. `state` is the client's state before this reply.
    void granted(const wire::ConnectReply& reply, State state);
    void expired() { set({}); }
    void forget_zxid() { last_zxid_ = Zxid(); }
    void saw(Zxid zxid) { last_zxid_ = std::max(last_zxid_.load(), zxid); }

    [[nodiscard]] Session get() const { return session_.get(); }
    /// Takes no lock.
    [[nodiscard]] SessionId id() const { return id_; }
    [[nodiscard]] Zxid last_zxid() const { return last_zxid_; }
    /// Whether the server that granted the session last has no quorum.
    [[nodiscard]] bool read_only() const { return read_only_; }

private:
    void set(const Session& session) {
        session_.set(session);
        id_ = session.id;
    }

    Published<Session> session_;
    std::atomic<SessionId> id_;
    std::atomic<Zxid> last_zxid_{};
    Millis timeout_granted_{0};
    bool global_ = true;  // false: a read-only server made the session
    bool read_only_ = false;
};

}  // namespace zabd::client
