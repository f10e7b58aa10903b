// A server, with the commands that an operator can run on its machine. As in production, a command that its guard
// refuses does nothing.
#pragma once

#include "storage/backup/new_history.hpp"
#include "tests/sim/server.hpp"
#include "wire/server_lines.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::sim::careless {

struct Backup {
    Images checkpoint;
    std::vector<LogRecord> records;
    backup::NewHistoryOptions options;  // the first restore adds what it prints for the others
};

class Machine {
public:
    Machine(Stage& stage, std::unique_ptr<Server> server) : stage_(stage), server_(std::move(server)) {}

    [[nodiscard]] Server& server() const { return *server_; }
    [[nodiscard]] ServerId id() const { return server_->id(); }
    [[nodiscard]] bool serves() const { return server_->up() && server_->status().serving; }
    /// What its status or its failed start tells the operator. Empty if it serves, or was stopped.
    [[nodiscard]] std::string refusal() const;
    /// The hard state on its disk.
    [[nodiscard]] HardState stored() const;
    [[nodiscard]] bool holds_copy() const { return stored().provenance != Provenance::kOwn; }
    [[nodiscard]] bool runs_with(const wire::EnsembleLines& lines) const;

    /// Does nothing if the lines omit this machine.
    void edit(const wire::EnsembleLines& lines);
    void start(bool autocreate);
    void stop();

    // These need a stopped server.
    void empty();
    /// Empties it, but leaves the former data beside the directory.
    void set_data_aside();
    /// Replaces the data by a file copy, which may be of a running server.
    void put_copy(const Store::Image& copy);
    /// nullopt also without a history.
    [[nodiscard]] std::optional<Backup> read_data();
    void recover();
    /// Also needs an empty directory.
    void restore(Backup& from);

private:
    [[nodiscard]] bool conflicts_with_stored_members(const zab::Options& options) const;

    Stage& stage_;
    std::unique_ptr<Server> server_;
    wire::EnsembleLines file_;
    bool refused_ = false;  // its last start
    bool has_data_aside_ = false;
};

}  // namespace zabd::sim::careless
