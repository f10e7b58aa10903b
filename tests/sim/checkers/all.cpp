#include "tests/sim/checkers/all.hpp"

#include "tests/sim/checkers/answers.hpp"
#include "tests/sim/checkers/belief.hpp"
#include "tests/sim/checkers/bounds.hpp"
#include "tests/sim/checkers/claims.hpp"
#include "tests/sim/checkers/determinism.hpp"
#include "tests/sim/checkers/durability.hpp"
#include "tests/sim/checkers/epochs.hpp"
#include "tests/sim/checkers/fence.hpp"
#include "tests/sim/checkers/leaders.hpp"
#include "tests/sim/checkers/linear.hpp"
#include "tests/sim/checkers/lock.hpp"
#include "tests/sim/checkers/monotone.hpp"
#include "tests/sim/checkers/order.hpp"
#include "tests/sim/checkers/places.hpp"
#include "tests/sim/checkers/session_order.hpp"
#include "tests/sim/checkers/sessions.hpp"
#include "tests/sim/checkers/stuck.hpp"
#include "tests/sim/checkers/synced.hpp"
#include "tests/sim/checkers/timelines.hpp"
#include "tests/sim/checkers/watches.hpp"
#include "tests/sim/checkers/work.hpp"

namespace zabd::sim {

Checkers checkers_of_world(const Stage& stage, Duration tick) {
    Checkers checkers;
    checkers.push_back(std::make_unique<OrderChecker>());
    checkers.push_back(std::make_unique<MonotoneChecker>());
    checkers.push_back(std::make_unique<LinearChecker>());
    checkers.push_back(std::make_unique<SessionsChecker>(stage.queue, tick));
    checkers.push_back(std::make_unique<LockChecker>(stage));
    checkers.push_back(std::make_unique<SessionOrderChecker>());
    checkers.push_back(std::make_unique<BeliefChecker>(stage));
    checkers.push_back(std::make_unique<ClientWatchesChecker>());
    checkers.push_back(std::make_unique<LeadersChecker>());
    checkers.push_back(std::make_unique<EpochsChecker>());
    checkers.push_back(std::make_unique<ClaimsChecker>());
    checkers.push_back(std::make_unique<SyncedChecker>());
    checkers.push_back(std::make_unique<TimelinesChecker>());
    return checkers;
}

Checkers checkers_of_server(const core::Options& options, Random& random, const History& history) {
    Checkers checkers;
    checkers.push_back(std::make_unique<WatchesChecker>(history));
    checkers.push_back(std::make_unique<PlacesChecker>());
    checkers.push_back(std::make_unique<AnswersChecker>());
    checkers.push_back(std::make_unique<BoundsChecker>(options));
    checkers.push_back(std::make_unique<WorkChecker>(options));
    checkers.push_back(std::make_unique<StuckChecker>(options));
    checkers.push_back(std::make_unique<FenceChecker>());
    checkers.push_back(std::make_unique<DurabilityChecker>());
    checkers.push_back(std::make_unique<DeterminismChecker>(random));
    return checkers;
}

}  // namespace zabd::sim
