// A simulated client that follows a ClientPlan. All writes of the load set the root's data, so the tree stays small.
#pragma once

#include "tests/sim/client.hpp"
#include "tests/sim/degraded/plan.hpp"

#include <string>
#include <string_view>

namespace zabd::sim::degraded {

inline constexpr std::string_view kTtlPrefix = "/ttl-";

class LoadClient {
public:
    /// Connects at once, unless the plan has it join later.
    LoadClient(Stage& stage, ClientId id, const ClientPlan& plan, Server& server, Checkers& checkers);
    LoadClient(const LoadClient&) = delete;
    LoadClient& operator=(const LoadClient&) = delete;

    /// The plan's times count from this call.
    void start_load();
    /// It stays connected.
    void stop_load();
    /// It is dead, or connected with all its requests answered.
    [[nodiscard]] bool settled() const { return dead_ || client_.idle(); }
    [[nodiscard]] Link& link() { return client_.link(); }

private:
    void begin_period();
    void send_due();
    void die();
    [[nodiscard]] ClientRequest next_request() const;

    Stage& stage_;
    const ClientPlan plan_;
    const std::string path_;
    Client client_;
    bool loading_ = false;
    bool due_ = false;  // this period's request is not sent yet
    bool dead_ = false;
};

}  // namespace zabd::sim::degraded
