// The requests of simulated clients. They use few paths, so that clients interfere with each other.
#pragma once

#include "tests/sim/checkers/checker.hpp"
#include "tests/sim/random.hpp"
#include "wire/requests.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

inline constexpr std::string_view kTops[] = {"/a", "/b", "/c", "/d", "/e"};

struct ClientRequest {
    wire::OpCode op = wire::OpCode::kNotification;
    std::string path;  // of a multi: the first one
    std::string body;
    bool watches = false;
};

/// Kinds of requests, with their relative frequencies.
struct Mix {
    std::uint64_t reads = 30;
    std::uint64_t writes = 30;
    std::uint64_t multis = 4;
    std::uint64_t watches = 300;  // reads in a thousand that set a watch
    std::uint64_t locks = 0;      // requests in a thousand that are about the lock (locker.hpp)
    std::uint64_t queues = 0;     // the same for the queue (contender.hpp)
    std::uint64_t secrets = 0;    // ACLs in a thousand that let nobody read, or only kFriendAddress
    std::uint64_t data_bytes_max = 200;
    bool open_acls = false;  // all permit everything
    bool bulk = false;       // now and then many ephemerals at once, and a watch of all that happens
    bool keeper = false;     // a third of the operations are ClickHouse Keeper's
};

class Workload {
public:
    Workload(Random& random, const Mix& mix) : random_(random), mix_(mix) {}

    ClientRequest next();
    /// A write that succeeds in every state.
    static ClientRequest probe();
    /// A write that no leader can read: it closes the link on which a learner forwards it.
    static ClientRequest poison();

    /// What replies have shown: the name of a sequential node, and stats of nodes.
    void learn_path(std::string path);
    void learn_stat(const std::string& path, const wire::Stat& stat) { stats_[path] = stat; }

private:
    ClientRequest read();
    ClientRequest write();
    ClientRequest multi();
    ClientRequest bulk();
    ClientRequest create();
    ClientRequest keeper_read();
    ClientRequest listing(bool watch);
    ClientRequest keeper_write();
    [[nodiscard]] wire::Stat stat_of(const std::string& path);
    [[nodiscard]] std::string path();
    [[nodiscard]] std::string data();
    [[nodiscard]] std::int32_t version_of(const std::string& path);
    [[nodiscard]] wire::AclList acl();
    void put_operation(wire::Encoder& out);

    Random& random_;
    Mix mix_;
    std::vector<std::string> learnt_;
    std::map<std::string, wire::Stat> stats_;
};

}  // namespace zabd::sim
