// The running server's side of a preload (protocol.hpp). While the lease lasts, the server holds its checkpoint, and
// counts the new process's memory as its own.
//
// - The clients come first. The lease ends if memory runs short, if the checkpoint cannot wait any longer, and after
//   zabd.takeOverTimeoutMs. The new process then drops what it has loaded.
// - It also ends if the member loses its leader, moves a client port, installs a snapshot or repairs its data.
// - Safety does not depend on the lease: the new process validates its preload when it has the data directory.
//
// Threads   the core thread only.
#pragma once

#include "config/config.hpp"
#include "server/data/storage_shell.hpp"
#include "server/hot_restart/successor.hpp"
#include "server/memory/memory_shell.hpp"

#include <chrono>
#include <string>

namespace zabd::server::hot_restart {

class PreloadLease {
public:
    /// The references must outlive the object. Its destructor leaves the checkpoint held, for the handover.
    PreloadLease(Successor successor, const config::Config& config, StorageShell& storage, MemoryShell& memory);

    [[nodiscard]] pid_t process() const { return successor_.process(); }
    /// Call it whenever something has happened, until it returns false: then the lease has ended. `objection`: why the
    /// server cannot be replaced now; empty: it can.
    [[nodiscard]] bool advance(const std::string& objection);
    /// Call it when the server shuts down. No other call may follow.
    void cancel();

private:
    [[nodiscard]] std::string why_it_ends() const;
    void release();

    Successor successor_;
    StorageShell& storage_;
    MemoryShell& memory_;
    std::chrono::steady_clock::time_point deadline_;
    bool granted_ = false;  // the checkpoint is held, and the new process has been told
};

}  // namespace zabd::server::hot_restart
