// Judges an ensemble's health by comparing the servers' own reports. zabctl and the admin endpoint collect the reports
// differently, and both display this verdict.
#pragma once

#include "ops/health.hpp"
#include "ops/probe.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::ops {

class Survey {
public:
    struct Server {
        std::string name;                  // for messages
        std::optional<ServerId> id;        // as it says, or as the configuration has it for its address
        std::optional<SrvrAnswer> answer;  // nullopt: the probe failed
        std::string tree_problem{};        // what several answers have shown (node_counts.hpp)
    };
    /// A server may be there twice, under two names.
    explicit Survey(std::vector<Server> asked) : asked_(std::move(asked)) {}

    // These return nullptr if there is no such answer.
    [[nodiscard]] const SrvrAnswer* answer_of(ServerId member) const;
    [[nodiscard]] const SrvrAnswer* leader() const;
    /// Uses the member's own report or, if it was not probed, the health records of the others.
    [[nodiscard]] MemberHealth health_of(ServerId member) const;
    /// True if the member is known not to acknowledge proposals. One that only lacks space for clients' writes is not
    /// down.
    [[nodiscard]] bool is_down(ServerId member) const;
    /// The membership according to the health records, without groups and weights. nullopt: no record lists members.
    [[nodiscard]] std::optional<zab::Membership> membership() const;

    /// Without `members`, the text is empty unless the servers disagree or refuse writes.
    [[nodiscard]] EnsembleHealth verdict(const std::optional<zab::Membership>& members) const;
    /// True if all probed servers accept writes and agree, and no other member is known not to serve.
    [[nodiscard]] bool is_healthy(const std::optional<zab::Membership>& members) const;
    /// Deduplicated. A warning is prefixed with the names of its servers, unless all servers have it.
    [[nodiscard]] std::vector<std::string> warnings() const;

private:
    [[nodiscard]] std::string disagreement() const;
    [[nodiscard]] std::string common_refusal() const;
    [[nodiscard]] std::map<ServerId, MemberHealth> health_of(const zab::Membership& members) const;

    std::vector<Server> asked_;
};

}  // namespace zabd::ops
