// A world in which an operator adds, changes and removes tenants, while their owners and neighbours send pipelines of
// requests. Members crash and are cut off, and one is downgraded and upgraded again. judge.hpp has the invariants.
//
// Order     1. The ensemble forms, in some runs with Options::first_tenants and a first leader that dies. 2. Faults.
//           3. All members are upgraded, and must serve with a tenant. 4. It is removed, and an old member must join.
// Errors    run() throws Violation.
#pragma once

#include "tests/sim/called_ensemble.hpp"
#include "tests/sim/tenants/judge.hpp"

#include <map>
#include <string>

namespace zabd::sim::tenants {

class World final : public CalledEnsemble {
public:
    World(std::uint64_t seed, Planted planted, bool trace);

    void run();

private:
    /// A connection, with a session of its own.
    struct Caller {
        const User* user = nullptr;
        bool greeted = false;
        std::map<Xid, Judge::Answer> asked{};  // those that are judged
    };

    void on_frame(ConnectionId connection, std::string_view frame) override;
    void on_closed(ConnectionId connection) override { callers_.erase(connection); }
    void on_round() override;

    void act();
    void set_old(bool old);
    void settle();

    void keep_callers_busy();
    void ask_as_client(ConnectionId connection);
    void ask_as_operator(ConnectionId connection);
    [[nodiscard]] std::string drawn_record(std::string_view name);

    [[nodiscard]] Server& changing() const { return *servers().back(); }  // it wins ties by its id

    const bool founds_ = stage().random.per_mille(400);
    Judge judge_{founds_};
    std::map<ConnectionId, Caller> callers_;
    /// What the operator does with records.
    enum class Aim : std::uint8_t { kAnything, kAdd, kRemove, kRest } aim_ = Aim::kAnything;
    bool kills_founder_ = false;
};

}  // namespace zabd::sim::tenants
