#include "admin/member_states.hpp"

#include "admin/ask.hpp"
#include "admin/client_endpoints.hpp"
#include "admin/member_queries.hpp"
#include "server/monitor/four_letter_words.hpp"

#include <string>
#include <utility>

namespace zabd::admin {
namespace {

struct StateRequest {
    static constexpr Topic kTopic = Topic::kState;
    struct Answer {
        std::string text;

        static void fields(auto& self, auto&& visit) { visit(self.text); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

boost::asio::awaitable<StateRequest::Answer> answer_state(server::Queries& queries) {
    auto query = [](server::QueryContext& context) {
        auto status = context.core().status();
        status.connections = status.connected_sessions;
        const auto health = context.health(server::QueryContext::kFileCheckInterval);
        return StateRequest::Answer{server::hlth_text(status, context.stats(), health)};
    };
    co_return co_await ask(queries, std::move(query));
}

}  // namespace

MemberStates::MemberStates(Services& services) : services_(services), probes_(services.io, {}) {
    services.members.serve<StateRequest>([&services](StateRequest) { return answer_state(services.queries); });
}

boost::asio::awaitable<ops::Sightings> MemberStates::ask_all() {
    auto& members = services_.members;
    auto asking = members.ask(members.select("all"), StateRequest(), ops::MemberProbes::kAnswerTimeout);
    const auto gathered = co_await std::move(asking);
    ops::Sightings states;
    for (const auto& [id, answer] : gathered.answers)
        states[id] = {.checked = ops::MemberProbes::Clock::now(), .answer = ops::parse_srvr(answer.text)};
    if (gathered.missing.empty()) co_return states;

    auto silent = client_endpoints(*services_.config.ensemble, services_.config.client_port);
    std::erase_if(silent, [&](const auto& member) { return states.contains(member.first); });
    probes_.set_members(std::move(silent));
    states.merge(co_await probes_.sightings());
    co_return states;
}

}  // namespace zabd::admin
