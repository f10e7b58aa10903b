// The invariants of a world whose history may fork. Each write creates a node with a new name, so a server's tree shows
// which history it has. The judge reads trees, and knows nothing of timelines.
//
// - I-SPLIT: A learner serves the history of its leader.
// - I-KEEP: A server never drops a write that it knows to be committed: one that it served alone, found in its
//   checkpoint, or applied since its start. Only the operator or a quarantine takes these away.
// - I-MAJORITY: Every later leader of the ensemble has a write that a majority has logged on disks that are never
//   replaced. ZAB can promise no more, because a disk that is rolled back takes its acknowledgements back.
// - I-ARCHIVE: A member serves only with all that the archive had at its start, so no zxid up to there is used again.
#pragma once

#include "tests/sim/server.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace zabd::sim::mishandled {

/// The nodes, by czxid and name.
using Writes = std::set<std::pair<Zxid, std::string>>;
[[nodiscard]] Writes writes_of(const Server& server);
/// It serves, and its tree may be read.
[[nodiscard]] bool serves(const Server& server);

class Judge {
public:
    /// `lasting`: the servers whose disks are never replaced.
    Judge(std::size_t voters, std::set<ServerId> lasting) : voters_(voters), lasting_(std::move(lasting)) {}

    /// `archived`: what the server was told that the archive has.
    void on_start(const Server& server, Writes archived);
    void on_data_removed(ServerId server) { duties_.erase(server); }
    /// Call it often, and before the server goes down.
    void check(const Server& server);
    /// Both serve, and are in contact.
    static void check_same_history(const Server& one, const Server& other);

private:
    struct Duties {
        Zxid log_end_at_start;
        Writes served_alone;
        Writes committed;
        Writes archived;
        Writes of_majority;  // when it last had no role
        std::optional<std::pair<Zxid, Epoch>> checked_at;
    };

    std::size_t voters_;
    std::set<ServerId> lasting_;
    std::map<ServerId, Duties> duties_;
    std::map<Writes::value_type, std::set<ServerId>> logged_by_;
    Writes of_majority_;
};

}  // namespace zabd::sim::mishandled
