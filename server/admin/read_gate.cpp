#include "server/admin/read_gate.hpp"

#include "server/admin/ask.hpp"
#include "server/admin/body.hpp"
#include "server/admin/caller_sessions.hpp"
#include "server/admin/reply.hpp"

#include <utility>

namespace zabd::admin {

bool ReadGate::must_be_linearizable(const Route& route, http::Request& request) const {
    constexpr const char* kParameter = "linearizable";
    const bool waits = route.reads_state && request.query.contains("after");
    if (!request.query.contains(kParameter))
        return waits || (route.reads_state && (config_.core.linearizable_reads || names_session(request)));
    const bool wanted = Parameters(request).flag(kParameter);
    request.query.erase(kParameter);
    return wanted || waits;
}

boost::asio::awaitable<void> ReadGate::confirm() const {
    bool confirmed = false;
    auto barrier = begin_on_core(queries_, [&confirmed](server::QueryContext& context, Resume resume) {
        context.add_read_barrier([&confirmed, resume = std::move(resume)](bool passed) mutable {
            confirmed = passed;
            resume();
        });
    });
    co_await std::move(barrier);
    if (!confirmed)
        throw RequestFailed{
            error_reply(503, "NotServing", "this server has no quorum or lags behind: try another member")};
}

void ReadGate::mark_unconfirmed(http::Response& response) const {
    if (config_.ensemble) response.headers.emplace_back(kStaleHeader, has_quorum_ ? "unconfirmed" : "no-quorum");
}

}  // namespace zabd::admin
