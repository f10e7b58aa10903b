// Engine with Options::follow_members: reads the members, and moves to another one if the load asks for it.
#include "base/time.hpp"
#include "client/engine.hpp"
#include "client/error.hpp"
#include "client/rebalance.hpp"
#include "client/request_frame.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::client {

/// Only takes notes: Protocol calls it in the middle of its work.
struct Engine::MembersWatch final : EventSink {
    void on_event(const Event&) override { due = true; }

    bool due = true;                  // a read is
    std::optional<std::string> text;  // that was read, and is not used yet
};

void Engine::follow_members() {
    if (!protocol_.greeted()) return;
    if (!members_watch_) protocol_.add_sink(*(members_watch_ = std::make_shared<MembersWatch>()));
    if (members_watch_->due) read_members();
    if (const auto text = std::exchange(members_watch_->text, std::nullopt))
        set_members(hosts_in(*text, given_, options_.tls.has_value()));
}

void Engine::read_members() {
    class Read final : public Call {
    public:
        explicit Read(std::shared_ptr<MembersWatch> watch) : watch_(std::move(watch)) {}
        void finish(std::error_code error, std::string_view body) override {
            const auto node = wire::decoded<wire::DataReply>(body);
            if (!error && node) watch_->text = node->data.value_or("");
            if (error == Errc::kOperationTimeout || error == Errc::kNotSent) watch_->due = true;
        }

    private:
        std::shared_ptr<MembersWatch> watch_;
    };
    constexpr const char* kPath = "/zookeeper/config";
    Request request{.op = wire::OpCode::kGetData,
                    .frame = frame_of(0, wire::OpCode::kGetData, wire::ReadRequest{kPath, true}),
                    .path = kPath,
                    .watch_kind = WatchKind::kData,
                    .watch = members_watch_};
    if (protocol_.refusal(request)) return;
    members_watch_->due = false;
    protocol_.submit(std::move(request), std::make_unique<Read>(members_watch_),
                     instant_of(std::chrono::steady_clock::now()));
}

void Engine::set_members(std::vector<Host> members) {
    if (members.empty()) return;
    // A client that is about to move counts as one of its next server.
    if (auto next = rebalanced(preferred_.value_or(current_), members_, members, random_)) preferred_ = std::move(next);
    target_.hosts = members_ = std::move(members);
    if (options_.shuffle_hosts) std::ranges::shuffle(target_.hosts, random_);
    next_host_ = 0;
    if (!preferred_ || move_ != Move::kNone) return;
    move_ = Move::kPlanned;
    const auto within = protocol_.session_timeout().count() / 4;
    move_timer_.expires_after(Millis(std::uniform_int_distribution<std::int64_t>(0, within)(random_)));
    move_timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (cancelled || self->move_ != Move::kPlanned) return;
        self->move_ = Move::kDue;
        self->after_input();
    });
}

/// No write may lose its reply. So new requests wait for the next server, and we leave when the others are answered.
void Engine::move_when_answered() {
    if (move_ == Move::kDue && protocol_.to_send().empty()) move_ = Move::kLeaving;
    if (move_ == Move::kLeaving && !protocol_.awaits_reply())
        lose_connection("moving, because the members have changed");
}

/// All members that we know may have been replaced while we were away.
void Engine::add_given_hosts() {
    for (const auto& host : given_)
        if (std::ranges::count(target_.hosts, host) == 0) target_.hosts.push_back(host);
}

}  // namespace zabd::client
