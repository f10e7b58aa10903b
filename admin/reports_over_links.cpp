#include "admin/reports_over_links.hpp"

#include "admin/ask.hpp"
#include "server/monitor/four_letter_words.hpp"

#include <string>
#include <utility>

namespace zabd::admin {
namespace {

struct StateQuestion {
    static constexpr Topic kTopic = Topic::kState;
    struct Answer {
        std::string srvr;

        static void fields(auto& self, auto&& visit) { visit(self.srvr); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

boost::asio::awaitable<StateQuestion::Answer> answer_state(server::Queries& queries, ServerId self) {
    auto query = [self](server::QueryContext& context) {
        const auto status = context.core().status();
        return StateQuestion::Answer{server::word_answerable("srvr", status)
                                         ? server::srvr_text(status, context.figures(), self)
                                         : server::not_serving_text()};
    };
    co_return co_await ask(queries, std::move(query));
}

}  // namespace

void serve_own_report(MemberQueries& members, server::Queries& queries) {
    members.serve<StateQuestion>(
        [&queries, self = members.self()](StateQuestion) { return answer_state(queries, self); });
}

boost::asio::awaitable<ops::Sightings> completed_over_links(MemberQueries& members, ops::Sightings reports) {
    auto silent = members.named("all");
    std::erase_if(silent,
                  [&](ServerId id) { return id == members.self() || (reports.contains(id) && reports.at(id).answer); });
    auto asking = members.ask(std::move(silent), StateQuestion(), ops::MemberProbes::kAnswerTimeout);
    const auto gathered = co_await std::move(asking);
    for (const auto& [id, answer] : gathered.answers)
        reports[id] = {.checked = ops::MemberProbes::Clock::now(), .answer = ops::parse_srvr(answer.srvr)};
    co_return reports;
}

}  // namespace zabd::admin
