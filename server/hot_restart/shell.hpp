// The running server's side of hot restarts (protocol.hpp). It serves one new process at a time: first an optional
// preload (PreloadLease), then the handover (HotRestartSender). If a handover is refused, another one may follow.
//
// Several calls take an objection: the runtime's own reason why the server cannot be replaced now. Empty: there is
// none.
//
// Threads   the core thread only.
#pragma once

#include "base/system/background_call.hpp"
#include "server/data/storage_shell.hpp"
#include "server/hot_restart/preload_lease.hpp"
#include "server/hot_restart/sender.hpp"

#include <functional>
#include <optional>
#include <string>

namespace zabd::server::hot_restart {

class HotRestartShell {
public:
    /// The arguments must outlive the shell, but `server` is needed only up to finish().
    HotRestartShell(const config::Config& config, const core::Core& core, CoreFeed& feed, net::ClientServer& server,
                    StorageShell& storage, MemoryShell& memory)
        : config_(config), core_(core), feed_(feed), server_(server), storage_(storage), memory_(memory) {}

    /// False: the preload is denied, and the new process has been sent the reason.
    [[nodiscard]] bool begin_preload(Successor successor, const std::string& objection);
    /// `check_reopening`: whether this process could open everything again if the new one fails. It reads files,
    /// so it runs on another thread, and must own all that it uses.
    void begin_handover(Successor successor, const std::string& objection,
                        const std::function<Result<void>()>& check_reopening, RuntimeObserver* http);
    /// Call it after each batch of the core while a preload or a handover is in progress. True: the requests are
    /// drained, and the runtime must now end without touching its clients.
    [[nodiscard]] bool advance(const std::string& objection);

    /// Whether this server listens for clients and accepts their writes.
    [[nodiscard]] bool serves() const;
    [[nodiscard]] bool is_sending() const { return sender_ || candidate_; }
    [[nodiscard]] bool has_preload() const { return preload_.has_value(); }

    /// The server stops: no step follows, and successors are refused.
    void cancel();
    /// When the log is closed. nullopt: no process takes over.
    [[nodiscard]] std::optional<OutgoingHandover> finish();

private:
    /// A new process that waits for the check of reopening.
    struct Candidate {
        Successor successor;
        BackgroundCall<Result<void>> reopening;
        RuntimeObserver* http;
    };

    // An empty text means that there is no such reason.
    [[nodiscard]] std::string why_busy(const Successor& successor) const;
    [[nodiscard]] std::string why_not_now(const std::string& objection) const;
    void advance_preload(const std::string& objection);
    void advance_candidate();

    const config::Config& config_;
    const core::Core& core_;
    CoreFeed& feed_;
    net::ClientServer& server_;
    StorageShell& storage_;
    MemoryShell& memory_;
    std::optional<PreloadLease> preload_;
    std::optional<Candidate> candidate_;
    std::optional<HotRestartSender> sender_;
    bool ended_ = false;
};

}  // namespace zabd::server::hot_restart
