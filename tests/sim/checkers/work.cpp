#include "tests/sim/checkers/work.hpp"

#include "core/work.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::sim {

/// A batch gets its work with the time, and RunDeferredWork gives nearly twice as much again.
WorkChecker::WorkChecker(const core::Options& options) : work_max_(3 * options.work_per_step) {}

void WorkChecker::on_committed(const Committed& committed, const Model&) {
    ++batch_.transactions;
    if (committed.record.header.type == wire::OpCode::kCloseSession)
        batch_.ephemerals = std::max(batch_.ephemerals, committed.outcome.events.size() / 2);
}

void WorkChecker::on_batch_end(const BatchEnd& end, const Model&) {
    auto batch = std::exchange(batch_, {});
    const bool was_consistent = std::exchange(was_consistent_, end.core.inspect().is_consistent());
    if (!std::exchange(judged_, has_role(end.status)) || !has_role(end.status)) return;
    const auto check = [&](std::size_t count, std::uint64_t cost, std::string_view what) {
        constexpr std::size_t kBegunAnyway = 3;  // each grant allows one piece
        if (count > work_max_ / cost + kBegunAnyway)
            violated("I-WORK", fmt::format("one batch of server {} has {} {}", number(end.server), count, what));
    };
    for (const auto connection : batch.excused) batch.told.erase(connection);
    check(batch.transactions, 2 * core::Work::kItem, "transactions");
    check(batch.told.size(), core::Work::kSocket, "clients that get events");
    if (was_consistent) check(batch.ephemerals, 2 * core::Work::kItem, "ephemerals of a session that ends");
}

}  // namespace zabd::sim
