#include "tests/sim/degraded/cases.hpp"

#include "tests/sim/degraded/scale.hpp"

#include <algorithm>

namespace zabd::sim::degraded {

namespace {

using enum Interruption::Kind;

constexpr std::uint64_t kLargeWriteBytes = 500'000 / kScale;
constexpr std::uint64_t kMegabit = 125'000 / kScale;
constexpr Duration kCalmMin = seconds(5);  // between interruptions, so that epochs last over two ticks

ClientPlan small_writes(Place place) { return {.load = Load::kSaturating, .place = place, .pipeline = 24}; }

ClientPlan large_writes(Place place) {
    return {.load = Load::kSaturating, .place = place, .pipeline = 16, .write_bytes = kLargeWriteBytes};
}

void add_at_each_member(Plan& plan, ClientPlan client) {
    for (client.place = 0; client.place < plan.voters + plan.observers; ++client.place)
        if (client.place != plan.down) plan.clients.push_back(client);
}

void interrupt_repeatedly(Plan& plan, Random& random, std::vector<Interruption::Kind> kinds, Duration length_max) {
    for (auto begin = random.between(seconds(2), kCalmMin); begin + length_max < plan.course;) {
        const auto kind = random.pick(std::span(kinds));
        const auto length = random.between(seconds(1), length_max);
        plan.interruptions.push_back({kind, begin, length});
        begin += length + plan.recovery_time() + kCalmMin;
    }
}

// --- single causes ---------------------------------------------------------------------------------------------------

void busy_leader(Plan& plan, Random&) {
    plan.leader_disk = milliseconds(250);
    plan.learner_disk = milliseconds(100);
    plan.course = seconds(15);
    plan.clients = {{.load = Load::kWriter, .timeout = seconds(6), .pipeline = 25, .watches = true}};
    add_at_each_member(plan, small_writes(0));
}

void new_sessions(Plan& plan, Random&) {
    plan.leader_disk = plan.learner_disk = milliseconds(100);
    plan.course = seconds(12);
    add_at_each_member(plan, small_writes(0));
    for (Place n = 0; n < 40; ++n) plan.clients.push_back({.place = n % 3, .joins = milliseconds(2000 + 200 * n)});
}

void thin_links(Plan& plan, Random&) {
    plan.leader_disk = plan.learner_disk = milliseconds(10);
    plan.link_bytes_per_s = 8 * kMegabit;
    plan.clients = {large_writes(0)};
    add_at_each_member(plan, {.timeout = seconds(4)});
}

void thin_shares(Plan& plan, Random&) {
    plan.link_bytes_per_s = 16 * kMegabit;
    plan.equal_shares = true;
    add_at_each_member(plan, {.load = Load::kSaturating, .pipeline = 100, .write_bytes = 500});
}

void dead_client(Plan& plan, Random& random) {
    plan.course = seconds(60);
    for (const bool silently : {false, true})
        add_at_each_member(plan, {.timeout = seconds(10), .dies = seconds(1), .dies_silently = silently});
    add_at_each_member(plan, {.load = Load::kWriter});
    interrupt_repeatedly(plan, random, {kLeaderStall}, seconds(3));
}

void bare_quorum(Plan& plan, Random& random) {
    plan.down = 2;
    plan.course = seconds(130);
    plan.keeps_epoch = true;
    add_at_each_member(plan, {.load = Load::kWriter});
    const auto length_max = random.coin() ? seconds(3) : seconds(8);
    interrupt_repeatedly(plan, random, {kLeaderStall, kFollowerStall}, length_max);
}

void short_outage(Plan& plan, Random& random) {
    plan.keeps_epoch = true;
    add_at_each_member(plan, {});
    add_at_each_member(plan, {.load = Load::kWriter});
    plan.interruptions = {{kOutage, random.between(seconds(1), seconds(11)), seconds(4)}};
}

void lagging_follower(Plan& plan, Random&) {
    plan.course = seconds(35);
    plan.straggler = {.disk = seconds(2), .keeps_up = false};
    plan.clients = {{.load = Load::kWriter, .period = milliseconds(100), .write_bytes = kLargeWriteBytes},
                    {.load = Load::kReader, .place = 1, .period = milliseconds(500)}};
}

void slow_follower(Plan& plan, Random&) {
    plan.course = seconds(15);
    plan.straggler = {.disk = milliseconds(500)};
    plan.clients = {{.load = Load::kWriter, .place = 1, .period = milliseconds(100)}};
}

void ttl_outage(Plan& plan, Random& random) {
    plan.course = seconds(40);
    add_at_each_member(plan, {.load = Load::kTtlOwner, .timeout = seconds(40), .period = seconds(4)});
    plan.interruptions = {{kOutage, random.between(seconds(5), seconds(9)), seconds(10)}};
}

// --- combinations ----------------------------------------------------------------------------------------------------

Place draw_place(const Plan& plan, Random& random) {
    for (;;)
        if (const auto place = random.below(plan.voters + plan.observers); place != plan.down) return place;
}

/// Returns false if it adds none. Only a slow quorum gets saturated, because a fast one takes too long to simulate.
bool add_saturating_clients(Plan& plan, Random& random) {
    if (plan.link_bytes_per_s == 0 && plan.learner_disk < milliseconds(100)) return false;
    const auto count = random.below(4);
    for (std::uint64_t n = 0; n < count; ++n) {
        const auto place = draw_place(plan, random);
        auto& client = plan.clients.emplace_back(random.coin() ? small_writes(place) : large_writes(place));
        client.timeout = seconds(40);
        if (random.per_mille(250)) client.pipeline *= 5;  // small writes then exceed the smallest window
    }
    return count != 0;
}

void add_light_clients(Plan& plan, Random& random) {
    const auto add = [&](ClientPlan client) {
        client.place = draw_place(plan, random);
        plan.clients.push_back(client);
    };
    add_at_each_member(plan, {.load = Load::kReader});
    add({.load = Load::kWriter, .timeout = seconds(40)});
    for (const bool silently : {false, true}) {
        add({.load = Load::kMixed, .timeout = seconds(40), .pipeline = 4, .write_bytes = 9000});  // its largest
        add({.timeout = seconds(random.pick({4, 6, 10, 30}))});
        add({.timeout = seconds(40), .joins = random.between(seconds(1), plan.course / 2)});
        const seconds timeout(random.pick({4, 6, 10}));
        add({.timeout = timeout, .dies = random.between(seconds(1), seconds(5)), .dies_silently = silently});
    }
}

/// It dies while its server has paused it, and before it could give up on an answer.
void add_dying_writer(Plan& plan, Random& random) {
    auto& client = plan.clients.emplace_back(small_writes(draw_place(plan, random)));
    client.timeout = seconds(6);
    client.dies = random.between(seconds(1), seconds(3));
}

void mixed(Plan& plan, Random& random) {
    plan.course = seconds(35);
    if (random.per_mille(300)) plan.voters = 5;
    if (random.per_mille(250)) plan.observers = 1;
    if (random.per_mille(250)) plan.down = plan.voters - 1;
    plan.learner_disk = milliseconds(random.pick({0, 10, 100, 250}));
    plan.leader_disk = random.coin() ? plan.learner_disk : milliseconds(random.pick({0, 100, 250}));
    if (random.coin()) plan.link_bytes_per_s = random.between(8, 24) * kMegabit;
    const bool saturated = add_saturating_clients(plan, random);
    if (saturated && random.per_mille(300)) add_dying_writer(plan, random);
    add_light_clients(plan, random);

    switch (random.below(4)) {
        case 0:
            plan.keeps_epoch = plan.voters == 3 && plan.down && plan.leader_disk <= plan.learner_disk;
            return interrupt_repeatedly(plan, random, {kLeaderStall, kFollowerStall}, seconds(3));
        case 1: return interrupt_repeatedly(plan, random, {kLeaderStall, kFollowerStall, kOutage}, seconds(4));
        case 2:
            if (!plan.down) plan.straggler = {.disk = milliseconds(random.pick({500, 2000})), .keeps_up = !saturated};
            return;
        default: return;
    }
}

struct Case {
    std::string_view name;
    void (*fill)(Plan&, Random&);
};
constexpr Case kCases[] = {
    {"busy-leader", busy_leader},
    {"new-sessions", new_sessions},
    {"thin-links", thin_links},
    {"thin-shares", thin_shares},
    {"dead-client", dead_client},
    {"bare-quorum", bare_quorum},
    {"short-outage", short_outage},
    {"lagging-follower", lagging_follower},
    {"slow-follower", slow_follower},
    {"ttl-outage", ttl_outage},
    {"mixed", mixed},
};

}  // namespace

std::vector<std::string> case_names() {
    std::vector<std::string> names;
    names.reserve(std::size(kCases));
    for (const auto& one : kCases) names.emplace_back(one.name);
    return names;
}

std::string_view case_of_seed(std::uint64_t seed) {
    return seed % 3 == 0 ? kCases[seed / 3 % (std::size(kCases) - 1)].name : "mixed";
}

Plan draw_plan(std::string_view name, Random& random) {
    const auto* found = std::ranges::find(kCases, name, &Case::name);
    ZABD_ASSERT(found != std::end(kCases));
    Plan plan;
    found->fill(plan, random);
    return plan;
}

}  // namespace zabd::sim::degraded
