// What a running server reports as it happens: to the admin endpoint, the metrics and the audit log.
//
// Threads   all calls come on the core thread, and must return at once: hand long work to another thread.
#pragma once

#include "core/core.hpp"
#include "wire/member_message.hpp"

#include <chrono>
#include <future>
#include <span>

namespace zabd::server {

struct ServerStats;

/// How long one write spent in each stage on this server. Taken of a sample of the writes.
struct StageTimes {
    using Micros = std::chrono::microseconds;
    Micros queue{0};  // from the frame's arrival until its turn
    Micros prepare{
        0};  // until its transaction is on its way to the log; on a learner that includes the way to the leader
    Micros fsync{0};   // until that is durable here
    Micros quorum{0};  // until enough other servers have it
    Micros apply{0};   // until it is in the tree
    Micros reply{0};   // until the reply is handed to the socket
};

class RuntimeObserver {
public:
    virtual void on_event(const core::Event& event, WallTime time) = 0;
    /// This server has joined a quorum, or lost it. At first it has none.
    virtual void on_quorum(bool has_quorum) = 0;
    virtual void on_audited(std::span<const core::Audited> records) = 0;
    /// How full the queue of audit records is: see core::Backpressure.
    [[nodiscard]] virtual int audit_pressure_percent() const = 0;
    /// Adds the metrics of the HTTP ports, and the state of the wanted members.
    virtual void add_stats(ServerStats& stats) const = 0;
    virtual void on_stages(const StageTimes& stages) = 0;
    /// A reconfiguration was committed.
    virtual void on_members(const zab::Configuration& members) = 0;
    /// A request from another member, or the response to one of this server's requests, or its refusal.
    virtual void on_message(wire::MemberMessage message) = 0;
    /// SIGHUP: another program has renamed the log files. Reopen them under their original names.
    virtual void on_hangup() = 0;
    /// A hot restart begins: new HTTP requests wait for the next process. Ready when those in flight are answered.
    [[nodiscard]] virtual std::future<void> pause_http() = 0;
    /// The hot restart is called off, or this process has completed it.
    virtual void resume_http() = 0;

protected:
    ~RuntimeObserver() = default;
};

}  // namespace zabd::server
