// Decides how `zabd join` starts a server.
//
// A bundle may be installed at any time: twice, after its member was removed, or after all machines were lost. So a new
// history begins only if nothing shows an earlier one, and a server asks to be added only until it has been a member.
#pragma once

#include <cstdint>

namespace zabd::core {

struct JoinFacts {
    enum class Ensemble : std::uint8_t { kSilent, kListsUs, kOmitsUs, kHasOurIdElsewhere };

    bool is_founder = false;     // one of the ensemble's first members
    bool lists_founder = false;  // one of those is still in the bundle's list
    bool has_joined = false;     // an earlier run has seen this machine serve
    bool has_history = false;    // in its data directory
    /// Look at the archive before asking the ensemble, which may form and write to it at any moment.
    bool archive_is_empty = false;  // false if it cannot be read
    Ensemble ensemble = Ensemble::kSilent;
};

enum class JoinStep : std::uint8_t {
    kFound,  // start, with permission to form a new ensemble if all voters turn out to be empty
    kStart,
    kAdd,  // start as an observer, and reconfigure
    kRefuseOutsider,
    kRefuseWithoutData,
};

[[nodiscard]] constexpr JoinStep join_step(const JoinFacts& facts) {
    const bool is_newcomer = !facts.is_founder && !facts.has_joined;
    switch (facts.ensemble) {
        case JoinFacts::Ensemble::kListsUs: return is_newcomer ? JoinStep::kAdd : JoinStep::kStart;
        case JoinFacts::Ensemble::kOmitsUs: return is_newcomer ? JoinStep::kAdd : JoinStep::kRefuseOutsider;
        case JoinFacts::Ensemble::kHasOurIdElsewhere: return JoinStep::kRefuseOutsider;
        case JoinFacts::Ensemble::kSilent: break;
    }
    if (facts.has_history) return JoinStep::kStart;
    return facts.lists_founder && !facts.has_joined && facts.archive_is_empty ? JoinStep::kFound
                                                                              : JoinStep::kRefuseWithoutData;
}

}  // namespace zabd::core
