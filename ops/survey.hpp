// Compares what servers have said of themselves. zabctl and the admin endpoint collect the answers in their own ways, and
// both display this verdict.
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
        std::optional<SrvrAnswer> answer;  // nullopt: it was asked in vain
    };
    /// A server may be there twice, under two names.
    explicit Survey(std::vector<Server> asked) : asked_(std::move(asked)) {}

    // These return nullptr if there is no such answer.
    [[nodiscard]] const SrvrAnswer* answer_of(ServerId member) const;
    [[nodiscard]] const SrvrAnswer* leader() const;
    /// By its own answer. If it was not asked: by the health records of the others.
    [[nodiscard]] MemberHealth health_of(ServerId member) const;
    /// It is known not to acknowledge proposals. One that only lacks room for clients' writes still does.
    [[nodiscard]] bool is_down(ServerId member) const;
    /// As the health records have it, without groups and weights. nullopt: none has members.
    [[nodiscard]] std::optional<zab::Membership> membership() const;

    /// Without `members`, the text is empty unless the servers disagree or refuse writes.
    [[nodiscard]] EnsembleHealth verdict(const std::optional<zab::Membership>& members) const;
    /// All that were asked take writes and agree, and no other member is known to be out.
    [[nodiscard]] bool is_healthy(const std::optional<zab::Membership>& members) const;
    /// Each text once, after the names of its servers unless all have it.
    [[nodiscard]] std::vector<std::string> warnings() const;

private:
    [[nodiscard]] std::string disagreement() const;
    [[nodiscard]] std::string common_refusal() const;
    [[nodiscard]] std::map<ServerId, MemberHealth> health_of(const zab::Membership& members) const;

    std::vector<Server> asked_;
};

}  // namespace zabd::ops
