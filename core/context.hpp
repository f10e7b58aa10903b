// The environment of every part of the core: options, time, memory, metrics, the work budget, and the Pipeline below them.
// It gives no access to the state of clients or of the member: a part that needs those takes them as arguments.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/inputs.hpp"
#include "core/log_times.hpp"
#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/pipeline.hpp"
#include "core/queue_meter.hpp"
#include "core/state_memory_budget.hpp"
#include "core/status.hpp"
#include "core/work.hpp"
#include "wire/error_codes.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

namespace zabd::core {

/// What a part may change. Each level includes those before it.
enum class Access : std::uint8_t { kLook, kServe, kPropose };

template <Access kAccess>
struct Context {
    template <Access kNeeded, class T>
    using WritableFrom = std::conditional_t<kAccess >= kNeeded, T&, const T&>;

    const Options& options;
    const Now& now;                 // as the last TimeIs said
    const MemoryLeft& memory_left;  // as the shell last said
    const StateMemoryBudget& memory_budget;
    const LogTimes& log_times;
    WritableFrom<Access::kPropose, Pipeline> pipeline;
    WritableFrom<Access::kServe, session::Tracker> sessions;
    WritableFrom<Access::kServe, QueueMeter> meter;
    WritableFrom<Access::kServe, Status>
        status;  // parts update its counters, and Inspector::status() fills in the rest
    WritableFrom<Access::kServe, Work> work;

    template <Access kLess>
        requires(kLess < kAccess)
    operator Context<kLess>() const {
        return {options, now, memory_left, memory_budget, log_times, pipeline, sessions, meter, status, work};
    }

    [[nodiscard]] const StateMachine& machine() const { return pipeline.machine(); }
    [[nodiscard]] Zxid zxid_applied() const { return machine().zxid_applied(); }
    [[nodiscard]] const zab::QuorumPeer& zab() const { return pipeline.zab(); }
    /// These two are the options of their names, or less if memory is short.
    [[nodiscard]] std::uint64_t event_bytes_max() const {
        return std::min<std::uint64_t>(options.event_bytes_max, memory_left.queue_bytes);
    }
    [[nodiscard]] std::uint64_t in_flight_bytes_max() const {
        return std::min(options.in_flight_bytes_max, memory_left.queue_bytes);
    }
    /// Emits an event that concerns no session.
    void log(Event::Kind kind, std::string detail, Outputs& out) const {
        out.items.emplace_back(Event{kind, SessionId::kNone, zxid_applied(), std::move(detail)});
    }
    [[nodiscard]] std::uint64_t ms_since(Instant then) const {
        return static_cast<std::uint64_t>((now.monotonic - then).count());
    }
};

/// For the parts that change nothing but their own state.
using CoreView = Context<Access::kLook>;
/// For the parts that also touch sessions, or count metrics and work. They can neither propose nor step zab.
using CoreContext = Context<Access::kServe>;
/// For the parts of core/ensemble that do.
using EnsembleContext = Context<Access::kPropose>;

/// The two ways in which clients act on the Pipeline.
class PipelineThrottle {
public:
    explicit PipelineThrottle(Pipeline& pipeline) : pipeline_(pipeline) {}

    void set_pace(Pace pace) { pipeline_.set_pace(pace); }
    [[nodiscard]] bool ask_for_log_space(std::uint64_t bytes) { return pipeline_.ask_for_log_space(bytes); }

private:
    Pipeline& pipeline_;
};

/// The only calls from core/ensemble up to core/clients. All other calls go the other way.
struct ClientCallbacks {
    /// kNone: the connection has gone.
    std::function<SessionId(ConnectionId)> session_of;
    /// The session's client has connected to another server, or has to.
    std::function<void(SessionId, Outputs&)> session_moved;
    /// The leader has refused this write without a transaction.
    std::function<void(SessionId, Xid, wire::ErrorCode, Outputs&)> write_refused;
};

}  // namespace zabd::core
