#include "tests/sim/checkers/transitions.hpp"

#include "wire/ensemble_key.hpp"

#include <fmt/format.h>

namespace zabd::sim {

namespace {

template <class Kind>
const Kind* last_output(std::span<const core::Output> outputs) {
    for (auto output = outputs.rbegin(); output != outputs.rend(); ++output)
        if (const auto* found = std::get_if<Kind>(&*output)) return found;
    return nullptr;
}

std::string_view broken_by_change(const HardState& before, const HardState& now, bool serves) {
    const bool enters = now.current_epoch != before.current_epoch;
    if (now.accepted_epoch < before.accepted_epoch || now.current_epoch < before.current_epoch)
        return "lowers an epoch";
    if (before.has_history && !now.has_history) return "gives up its history";
    if (enters && now.current_epoch != before.accepted_epoch) return "enters an epoch that it had not accepted";
    if (serves && (enters || now.accepted_epoch != before.accepted_epoch)) return "changes its epoch while it serves";
    if (serves && !wire::of_one_ensemble(before.secret, now.secret)) return "changes its ensemble while it serves";
    return {};
}

}  // namespace

std::string_view TransitionsChecker::broken_rule(const State& before, const Position& now, const HardState& state,
                                                 std::span<const core::Output> outputs) {
    const auto& then = before.position;
    if (now.committed > now.last) return "commits beyond its log";
    if (now.last < then.last || now.committed < then.committed) {
        const bool installs = last_output<core::FinishInstall>(outputs) != nullptr;
        if (then.role == zab::Role::kLeading) return "sets its history back as the leader";
        if (!installs && now.committed < then.committed) return "takes back a commit";
        if (!installs && last_output<core::TruncateLog>(outputs) == nullptr)
            return "drops records that stay in its log";
    }
    if (state == before.hard_state) return {};
    const auto* saved = last_output<core::SaveHardState>(outputs);
    if (saved == nullptr || saved->state != state) return "changes its hard state without saving it";
    return broken_by_change(before.hard_state, state, then.serving && now.serving);
}

void TransitionsChecker::check(ServerId server, const zab::QuorumPeer& peer, std::span<const core::Output> outputs) {
    const Position now{peer.role(), peer.serving(), peer.zxid_proposed(), peer.zxid_committed()};
    if (!before_) before_ = State{now, peer.hard_state()};
    if (const auto rule = broken_rule(*before_, now, peer.hard_state(), outputs); !rule.empty())
        violated("I-STEP", fmt::format("server {} {}", number(server), rule));
    before_->position = now;
    if (last_output<core::SaveHardState>(outputs) != nullptr) before_->hard_state = peer.hard_state();
}

}  // namespace zabd::sim
