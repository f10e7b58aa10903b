// I-SOON: a member that can reach a quorum serves within 3 s, also while faults go on elsewhere (hazards Z-54, Z-82).
//
// Rules     The check covers the members of a group that is a quorum, in which all are well, have a history and reach
//           each other. Each other voter must be down, stopped, or cut off from all of them: one that is only half
//           there may be elected.
// Time      counts from the last change of the group, or the last fault in it. It stands still while the member logs or
//           applies what was committed before that.
#pragma once

#include "tests/sim/mesh.hpp"
#include "tests/sim/server.hpp"

#include <map>
#include <memory>
#include <vector>

namespace zabd::sim {

class Liveness {
public:
    static constexpr Duration kBound = seconds(3);

    /// The members must not change. All arguments must outlive the object.
    Liveness(Stage& stage, const std::vector<std::unique_ptr<Server>>& servers, const Mesh& mesh)
        : stage_(stage), servers_(servers), mesh_(mesh) {}

    /// Looks ten times a second from now on. Throws Violation.
    void start();

private:
    using Group = std::vector<const Server*>;

    struct Wait {
        Time since;
        Zxid committed;  // by then
        Zxid durable{};
        Zxid applied{};
    };

    void look();
    /// Empty: there is none.
    [[nodiscard]] Group judged_group() const;
    [[nodiscard]] bool is_judged(const Group& group) const;
    [[nodiscard]] bool well(const Server& server) const;
    [[nodiscard]] bool reach(const Server& one, const Server& other) const;

    Stage& stage_;
    const std::vector<std::unique_ptr<Server>>& servers_;
    const Mesh& mesh_;
    Group group_;
    std::map<ServerId, Wait> waits_;
};

}  // namespace zabd::sim
