// The core of a server: everything that decides anything, as one deterministic object.
//
// Use       step() with every input, each batch opened by TimeIs. Carry out `out.items` in order, clear, go on.
// Inputs    inputs.hpp: time, clients, the disk, other servers, the operator.
// Outputs   outputs.hpp: frames to clients and servers, orders for the log, the hard state and the checkpoint, events.
// Queries   status() and health(); inspect() to look at nodes, sessions, watches and connections.
// Effects   none: no clock, random source, thread, file or socket. The same inputs give the same outputs.
// Batches   are short, by the time that the shell measures (work.hpp). What takes longer is put off: while has_work(),
//           give GoOn whenever nothing else waits.
// Order     the caller keeps outputs first in, first out for each connection and towards the log and the checkpoint.
// Errors    none returned. Bad frames end in an error reply or CloseClient; a broken invariant stops the process.
// Bounds    writes wait for credit (write_window.hpp). If much of a client waits, PauseClient asks for backpressure.
#pragma once

#include "base/hard_state.hpp"
#include "core/inputs.hpp"
#include "core/inspect/inspect.hpp"
#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/status.hpp"
#include "core/whole_images.hpp"
#include "session/table.hpp"
#include "wire/health_record.hpp"
#include "znode/apply.hpp"

#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace zabd::core {

/// What a checkpoint held. Default: nothing, a new server, whose built-in nodes are then to be put.
struct Recovered {
    znode::State state;
    session::Table sessions;
    Zxid zxid;
    bool fresh = true;
    HardState hard_state{};
    Zxid log_begin{};                // records behind it can be read from the log
    std::vector<Zxid> epoch_ends{};  // between log_begin and zxid: the last zxid of each epoch that is over
};

/// What a server that stops reading from its clients would still have to wait for.
enum class Unfinished : std::uint8_t {
    kNothing,
    kSlowClients,  // requests or events wait only for their own clients: these do not read, or have a limited rate
    kRequests,
};

/// When the core needs TimeSpent (work.hpp).
enum class Lap : std::uint8_t {
    kRunning,
    kOver,         // before the next input of this batch
    kInterrupted,  // at once, and before any query: the step is not complete
};

/// Where the tree is. Eviction changes nothing on disk, so log and checkpoint still have it.
enum class Residence : std::uint8_t {
    kInMemory,
    kEvicted,  // to make room for a snapshot. No node can be read until that is installed
    /// Evicted, and no snapshot will replace it. The core takes no more part in its ensemble, as if it had crashed:
    /// recover another one from the disk.
    kAbandoned,
};

class Core {
public:
    Core(const Options& options, Recovered recovered);
    ~Core();

    Lap step(const Input& input, Outputs& out);
    /// Optional, and only saves time: these frames, with their length prefixes, will be the next inputs.
    void expect(std::string_view frames, std::span<const ConnectionId> senders = {}) const;

    [[nodiscard]] bool has_work() const;
    /// False: a transaction is half applied, and GoOn will finish it. Until then the figures are those from before it,
    /// and nobody may look at nodes.
    [[nodiscard]] bool is_whole() const;
    [[nodiscard]] Unfinished unfinished() const;
    [[nodiscard]] Residence residence() const;
    /// Frees the tree of a core that gets no more inputs, but that others still refer to.
    void abandon();

    /// Without the warnings that need files or a date. Nodes are named as by Inspector::public_path().
    [[nodiscard]] wire::HealthRecord health(bool admits_anonymous = false) const;
    /// All figures, in O(1).
    [[nodiscard]] Status status() const;
    // Some of them, for callers that need them at every turn.
    [[nodiscard]] std::size_t outstanding() const;
    [[nodiscard]] std::size_t write_bytes() const;  // of writes in flight, and of large requests that wait
    [[nodiscard]] Zxid zxid_applied() const;
    /// The log must keep its records behind here: a learner is to be sent them. The highest zxid: none is.
    [[nodiscard]] Zxid log_needed() const;
    /// The log must allocate its next segment now, because writes may wait for it. Ask after each batch.
    [[nodiscard]] bool wants_log_segment() const;
    [[nodiscard]] const zab::Members& members() const;
    /// For the process that takes this one's place.
    [[nodiscard]] Inherited bequest() const;
    [[nodiscard]] bool is_connected(ConnectionId connection) const;
    /// Whether this server leads and a follower could take its place.
    [[nodiscard]] bool can_step_down() const;
    /// Why RotateKey must not be given now; empty: it may.
    [[nodiscard]] std::string why_cannot_rotate_key() const;

    [[nodiscard]] Inspector inspect() const;
    /// The state at zxid_applied(). O(n).
    void for_each_images(const ImagesVisitor& visit) const;
    /// The rest of the history, committed or not. nullopt: some of it is only on disk.
    [[nodiscard]] std::optional<std::vector<LogRecord>> unapplied_records() const;

    /// O(n), for tests and the simulator.
    void check_invariants() const;

private:
    friend class Inspector;
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::core
