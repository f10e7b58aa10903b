#include "ops/member_probes.hpp"

#include "client/as_value.hpp"
#include "client/four_letter_word.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstddef>
#include <utility>

namespace zabd::ops {

namespace asio = boost::asio;

struct MemberProbes::Impl {
    Impl(asio::io_context& context, std::map<ServerId, wire::Endpoint> given)
        : io(context), members(std::move(given)), done(context, Clock::time_point::max()) {}

    asio::io_context& io;
    std::map<ServerId, wire::Endpoint> members;
    ProbeResults probe_results;
    std::size_t asked = 0;  // servers that have not answered yet
    std::optional<Clock::time_point> asked_at;
    asio::steady_timer done;  // cancelled when all have answered
};

asio::awaitable<void> MemberProbes::ask_one(std::shared_ptr<Impl> impl, ServerId server) {
    const auto& at = impl->members.at(server);
    auto question = probe({at.host, at.port}, kAnswerTimeout);
    auto found = co_await std::move(question);
    auto& answer = found.answer;
    if (answer && !answer->id && !answer->looking()) {
        auto id = ask_id(impl, server);
        answer->id = co_await std::move(id);
    }
    // A member of an ensemble is never standalone.
    const bool other = answer && (answer->role == "standalone" || answer->id.value_or(server) != server);
    if (other) answer.reset();
    impl->probe_results[server] = {.checked = Clock::now(), .answer = std::move(answer), .other_answers = other};
    if (--impl->asked == 0) impl->done.cancel();
}

/// While a server keeps answering, its id stays the same.
asio::awaitable<std::optional<ServerId>> MemberProbes::ask_id(std::shared_ptr<Impl> impl, ServerId server) {
    const auto& before = impl->probe_results[server];
    if (before.answer && !before.answer->looking() && Clock::now() - before.checked < kIdAgeMax)
        co_return before.answer->id;
    const auto& at = impl->members.at(server);
    auto question = client::send_four_letter_word({at.host, at.port}, "conf", kAnswerTimeout, {}, kProbeBytesMax);
    const auto answer = co_await std::move(question);
    co_return answer.answered() ? id_in_conf(answer.text) : std::nullopt;
}

void MemberProbes::ask_all() {
    impl_->asked = impl_->members.size();
    impl_->asked_at = Clock::now();
    for (const auto& [server, at] : impl_->members) asio::co_spawn(impl_->io, ask_one(impl_, server), asio::detached);
}

MemberProbes::MemberProbes(asio::io_context& io, std::map<ServerId, wire::Endpoint> members)
    : impl_(std::make_shared<Impl>(io, std::move(members))) {}
MemberProbes::~MemberProbes() = default;

void MemberProbes::set_members(std::map<ServerId, wire::Endpoint> members) {
    if (members != impl_->members) impl_ = std::make_shared<Impl>(impl_->io, std::move(members));
}

asio::awaitable<ProbeResults> MemberProbes::probe_results() {
    const auto impl = impl_;
    const auto age = impl->asked_at ? Clock::now() - *impl->asked_at : Clock::duration::max();
    if (impl->asked == 0 && age >= kAgeMax && !impl->members.empty()) ask_all();
    if (impl->asked != 0) co_await impl->done.async_wait(client::kAsValue);
    co_return impl->probe_results;
}

}  // namespace zabd::ops
