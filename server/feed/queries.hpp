// Queries that other threads put to a running server: the admin endpoint and metrics do.
//
// Threads   ask() is thread-safe. The core thread runs queries one by one, in order, a few between two of its turns.
//           Clients wait meanwhile, so a query looks at a thousand nodes at most; longer ones are asked in slices, each
//           of which returns where the next one begins (core/inspect/inspect.hpp).
// Errors    The server drops queries that it has not run when it stops, with all that they hold.
#pragma once

#include "base/system/descriptor.hpp"
#include "core/core.hpp"
#include "server/feed/local_client.hpp"
#include "server/feed/server_stats.hpp"
#include "wire/health_record.hpp"
#include "wire/member_message.hpp"

#include <deque>
#include <functional>
#include <mutex>

namespace boost::asio {
class io_context;
}

namespace zabd::server {

using LookupHandler = std::move_only_function<void(core::TreeAnswer)>;
using SessionHandler = std::move_only_function<void(const SessionAnswer&)>;
using BarrierHandler = std::move_only_function<void(bool passed)>;

/// What a query may look at. Valid during the query.
class QueryContext {
public:
    [[nodiscard]] virtual const core::Core& core() const = 0;
    /// Without the number of open descriptors, which takes long to count (process.hpp).
    [[nodiscard]] virtual ServerStats stats() const = 0;
    /// For callers that ask again and again.
    static constexpr Millis kFileCheckInterval{30'000};
    /// The whole record. If the files were checked more than `age_max` ago, a check begins (monitor/health_shell.hpp).
    [[nodiscard]] virtual wire::HealthRecord health(Millis age_max) const = 0;

protected:
    ~QueryContext() = default;
};

/// What a query may do besides, if it asks for this type. The first six have taken effect when they return.
class CommandContext : public QueryContext {
public:
    virtual void step_down() = 0;
    virtual void rotate_key(const core::RotateKey& key) = 0;
    virtual void set_file_tokens(const znode::FileTokens& tokens) = 0;
    virtual void note_use(std::string_view fingerprint, const core::CredentialUse& use) = 0;
    /// Passes all changes on to the checkpoint.
    virtual void flush_images() = 0;
    /// As the four-letter words srst and crst do.
    virtual void reset_statistics(bool connections_only) = 0;
    /// To another member of the ensemble (member_messages.hpp). What comes back goes to the RuntimeObserver.
    virtual void send(wire::MemberMessage message) = 0;
    /// Serves the socket like one that the client port has accepted, whatever the limits on connections. Closes it if
    /// the server is in a shutdown or a hot restart.
    virtual void connect(const LocalClient& client, Descriptor socket) = 0;
    /// Closes the connection, if it still exists, after its queued replies. Its session stays open.
    virtual void disconnect(ConnectionId connection) = 0;
    /// See core::Lookup. The handler is called on the core thread, and must not use the server. A stop drops it.
    virtual ConnectionId look_up(const LocalClient& client, core::TreeQuery query, bool continues,
                                 LookupHandler handler) = 0;
    /// See core::EndLookupWait.
    virtual void end_wait(ConnectionId lookup) = 0;
    /// The handler is treated likewise. In a shutdown or a hot restart it gets no replies.
    virtual void call_session(const LocalClient& client, const SessionCall& call, SessionHandler handler) = 0;
    /// See core::ReadBarrier. The handler is treated likewise.
    virtual void add_read_barrier(BarrierHandler handler) = 0;

protected:
    ~CommandContext() = default;
};

class Queries {
public:
    using Query = std::move_only_function<void(CommandContext&)>;
    virtual void ask(Query query) = 0;

protected:
    ~Queries() = default;
};

/// The queries of other threads on their way to the core thread.
class QueryQueue final : public Queries {
public:
    /// `run` is called on the thread of `io`, once for each query. While `may_run` is false, queries wait, and it is
    /// asked again in each turn.
    QueryQueue(boost::asio::io_context& io, std::function<bool()> may_run, std::function<void(Query&)> run)
        : io_(io), may_run_(std::move(may_run)), run_(std::move(run)) {}

    /// Thread-safe. After close() the query is dropped.
    void ask(Query query) override;
    /// Drops the queries that have not run.
    void close();

private:
    void run_some();
    /// Empty: there is none, and the next ask() posts run_some() again.
    [[nodiscard]] Query take_next();

    boost::asio::io_context& io_;
    std::function<bool()> may_run_;
    std::function<void(Query&)> run_;
    std::mutex mutex_;
    bool closed_ = false;        // guarded by mutex_
    bool posted_ = false;        // guarded by mutex_
    std::deque<Query> waiting_;  // guarded by mutex_
};

}  // namespace zabd::server
