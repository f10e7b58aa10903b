// The running server of a hot restart (protocol.hpp), as the new process sees it.
//
// The clients' identities come from it. So it must run as this process's user, and hold the data directory.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "server/data/state_loader.hpp"
#include "server/hot_restart/handover.hpp"
#include "server/system/local_socket.hpp"

#include <functional>
#include <optional>

namespace zabd::server::hot_restart {

struct IncomingHandover;

class Predecessor {
public:
    /// Preloads if it may, and blocks until the running server has closed its data and sent its clients. nullopt: there
    /// is no server to replace, so this process starts normally, unless `stops` has returned true. After an error the
    /// running server keeps serving.
    static Result<std::optional<IncomingHandover>> ask(const config::Config& config,
                                                       const std::function<bool()>& stops);

    [[nodiscard]] bool has_ended() const { return link_.closed_by_peer(); }
    /// This process serves the clients from now on.
    void confirm();

private:
    explicit Predecessor(LocalLink link) : link_(std::move(link)) {}
    static Result<std::optional<IncomingHandover>> ask_for_clients(const config::Config& config,
                                                                   const std::function<bool()>& stops);

    LocalLink link_;
};

struct IncomingHandover {
    Handover handover;
    std::optional<Predecessor> predecessor{};  // nullopt: the handover is this process's own, or empty
    std::unique_ptr<PreloadedState> preloaded{};
};

/// Waits for the lock of the data directory. A process that is exiting, or that probes the lock, may hold it briefly.
void await_data_unlocked(const config::Config& config, const std::function<bool()>& stops);

}  // namespace zabd::server::hot_restart
