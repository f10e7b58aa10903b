// What looks after a server's data while it serves: the archive, the scrubber, and a member's repair of itself.
#pragma once

#include "server/archive_thread.hpp"
#include "server/data_access.hpp"
#include "server/peer_shell.hpp"
#include "server/scrubber.hpp"
#include "server/self_repair.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace zabd::server {

class UpkeepShell {
public:
    /// Starts the threads. Before the storage starts, so that it keeps the log that the archive needs.
    UpkeepShell(const Config& config, DataAccess& data, std::shared_ptr<LastRepair> last_repair);

    /// For a member of an ensemble. `reopen` must not stop the server before it returns.
    void compare_with(PeerShell& peers, const core::Core& core, const HardState& hard_state,
                      std::function<void(DataAccess::Work)> reopen);
    void on_tick();
    void add_figures(ServerFigures& figures) const;
    /// Ends the threads. The repair stays, as its work on the closed data is still to come.
    void stop();

private:
    const Config& config_;
    std::shared_ptr<LastRepair> last_repair_;
    std::optional<ArchiveThread> archive_;
    std::optional<Scrubber> scrubber_;
    std::optional<SelfRepair> repair_;
    PeerShell* peers_ = nullptr;  // with repair_
};

}  // namespace zabd::server
