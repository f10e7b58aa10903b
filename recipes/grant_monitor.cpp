#include "recipes/grant_monitor.hpp"

#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

using client::Errc;
using client::Event;
using client::EventType;
using client::State;
using Clock = std::chrono::steady_clock;

constexpr client::Millis kCheckInterval{200};
constexpr client::Millis kFirstReadDelay{10};

}  // namespace

GrantMonitor::GrantMonitor(const client::Handle& client, OwnNode node)
    : client_(client),
      node_(std::move(node)),
      watch_(client.make_watch()),
      tick_(client.get_executor()),
      changed_(client.get_executor(), Clock::time_point::max()) {}

void GrantMonitor::start() {
    client_.add_grants(1);
    const auto loop = [self = shared_from_this()] { return self->handle_events(); };
    asio::co_spawn(changed_.get_executor(), loop, asio::detached);
    if (client_.state() != State::kConnected) return set_uncertain();
    tick_.expires_after(kFirstReadDelay);
    tick_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && !self->ended_) self->read_node();
    });
}

client::Watch GrantMonitor::end() {
    if (!std::exchange(ended_, true)) client_.add_grants(-1);
    tick_.cancel();
    changed_.cancel();
    return std::move(watch_);
}

GrantState GrantMonitor::state() {
    if (ended_) return GrantState::kLost;
    if (client_.session_id() != node_.session() || Clock::now() >= client_.session_deadline()) {
        set_lost();
        return GrantState::kLost;
    }
    return confirmed_ && client_.state() == State::kConnected ? GrantState::kHeld : GrantState::kUncertain;
}

asio::awaitable<void> GrantMonitor::changed() { co_await changed_.async_wait(as_value); }

asio::awaitable<void> GrantMonitor::handle_events() {
    while (!ended_) {
        const auto [error, event] = co_await watch_.next(as_value);
        if (ended_) co_return;
        error ? set_lost() : handle_event(event);
    }
}

void GrantMonitor::handle_event(const Event& event) {
    if (event.type == EventType::kDeleted || event.state == State::kLost || event.state == State::kClosed) {
        return set_lost();
    }
    if (event.type == EventType::kState && event.state != State::kConnected) return set_uncertain();
    read_node();
}

void GrantMonitor::read_node() {
    read_again_ = std::exchange(reading_, true);
    if (read_again_) return;
    const client::ReadOptions options{.watch = &watch_, .linearizable = !confirmed_};
    client_.get(node_.path(), options, [self = shared_from_this()](const error_code& error, const auto& node) {
        self->reading_ = false;
        if (!self->ended_) self->handle_node(error, node);
    });
    if (node_.twin().empty()) return;
    client_.get(node_.twin(), {.watch = &watch_}, [self = shared_from_this()](const error_code& error, const auto&) {
        if (!self->ended_ && error == Errc::kNoNode) self->set_lost();
    });
}

void GrantMonitor::handle_node(const error_code& error, const client::NodeData& node) {
    if (error == Errc::kNoNode) return set_lost();
    if (error && error != Errc::kNoAuth) return set_uncertain();  // kNoAuth: the node exists, but cannot be read
    confirmed_ = true;
    revocation_requested_ = revocation_requested_ || node.data == kRevocation;
    changed_.cancel();
    if (read_again_) read_node();
}

void GrantMonitor::set_uncertain() {
    confirmed_ = false;
    tick_.expires_at(std::min(Clock::now() + kCheckInterval, client_.session_deadline()));
    tick_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && !self->ended_) self->check_again();
    });
    changed_.cancel();
}

void GrantMonitor::check_again() {
    if (state() == GrantState::kLost || confirmed_) return;
    if (client_.state() == State::kConnected) read_node();
    set_uncertain();
}

void GrantMonitor::set_lost() {
    // If only the client's own clock says that the session has expired, it may still be alive.
    node_.discard(end());
}

}  // namespace zabd::recipes
