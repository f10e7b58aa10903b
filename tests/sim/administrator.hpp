// Changes a running ensemble by hand, as the manual describes: one member at a time, and the next one when all serve.
// It takes the place of the nemesis, and causes failures of its own between its steps.
//
// - The ensemble begins with one server or three. At the end, all servers of the world are voters.
// - The changes are those of kChanges. The trace's lines with "administrator:" show them.
// - With "slips" he ignores the manual: any member gets any server lines, amid partitions. The world's checkers must
//   still hold, and all must serve once every file is right again.
// - I-LIVE: after each step the members serve under one leader, except for the one that was made unable to.
// - I-SPLIT: new servers serve nothing beside the server that has the data.
//
// Errors    run() throws Violation.
#pragma once

#include "tests/sim/server.hpp"

#include <array>
#include <string_view>
#include <vector>

namespace zabd::sim {

class World;

class Administrator {
public:
    static constexpr Millis kTickMax{6000};
    static constexpr std::array<std::string_view, 7> kChanges{"growth", "settings", "voters", "address",
                                                              "port",   "disk",     "slips"};

    /// `only`: one of kChanges, or empty for all of them.
    Administrator(World& world, std::string_view only);

    void run();

private:
    using Servers = std::vector<Server*>;

    void begin_with_three();
    void grow_from_one();
    void change_settings();
    void add_voter();
    void remove_voter();
    void pass_address_on();
    void close_port();
    void hang_disk();
    void slip();

    /// Restarts the members that are up, each with what `edit` makes of its options.
    void restart_in_turn(const std::function<void(core::Options&)>& edit);
    void start(Server& server);
    void start_as_member(Server& server);
    void stop(Server& server);
    void disturb();
    void partition();
    void work_for(Duration time);

    /// The server under which all of `servers` serve that can; nullptr: there is none.
    [[nodiscard]] Server* leader_of(const Servers& servers) const;
    /// Waits until they serve, under another leader than `unfit`.
    Server& await(const Servers& servers, std::string_view after, const Server* unfit = nullptr);
    [[nodiscard]] Servers running(const Server* except = nullptr) const;
    [[nodiscard]] Server& any_of(const Servers& servers) { return *stage_.random.pick(std::span(servers)); }
    Server& move_any(Servers& from, Servers& to);

    World& world_;
    Stage& stage_;
    std::string_view only_;
    Servers members_;
    Servers spares_;
    Duration lag_forgotten_at_{0};
};

}  // namespace zabd::sim
