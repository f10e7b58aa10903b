#include "recipes/grant_monitor.hpp"

#include "recipes/waiting.hpp"

#include <boost/asio/dispatch.hpp>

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
      session_(node_.session()),
      executor_(client.get_executor()),
      tick_(executor_),
      changed_(executor_, Clock::time_point::max()) {}

void GrantMonitor::start() {
    client_.add_grants(1);
    const auto standing = client_.standing();
    if (standing.state != State::kConnected) return begin_following();
    confirmed_on_ = standing.connection;
    tick_.expires_after(kFirstReadDelay);
    tick_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && !self->ended_) self->begin_following();
    });
}

client::Watch GrantMonitor::end() {
    lost_ = true;
    if (!std::exchange(ended_, true)) client_.add_grants(-1);
    tick_.cancel();
    changed_.cancel();
    return std::move(watch_);
}

GrantState GrantMonitor::state() {
    if (lost_) return GrantState::kLost;
    const auto now = Clock::now();  // first, so that a pause of this thread cannot make the deadline look past
    const auto standing = client_.standing();
    const bool client_ended = standing.state == State::kClosed || standing.state == State::kAuthFailed;
    if (client_ended || standing.session != session_ || now >= standing.deadline) {
        if (!lost_.exchange(true)) asio::dispatch(executor_, [self = shared_from_this()] { self->settle_loss(); });
        return GrantState::kLost;
    }
    const bool confirmed = standing.state == State::kConnected && standing.connection == confirmed_on_;
    return confirmed ? GrantState::kHeld : GrantState::kUncertain;
}

void GrantMonitor::settle_loss() {
    if (lost_ && !ended_) set_lost();
}

asio::awaitable<void> GrantMonitor::changed() { co_await changed_.async_wait(as_value); }

void GrantMonitor::begin_following() {
    try {
        watch_ = client_.make_watch();
    } catch (const boost::system::system_error&) {
        return set_lost();  // the client is destroyed
    }
    await_event();
    const auto current = state();
    if (current == GrantState::kLost) return;
    if (current == GrantState::kUncertain) set_uncertain();
    if (client_.state() == State::kConnected) read_node();
}

void GrantMonitor::await_event() {
    watch_.next([self = shared_from_this()](const error_code& error, const Event& event) {
        if (!self->ended_) error ? self->set_lost() : self->handle_event(event);
        if (!self->ended_) self->await_event();
    });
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
    // If a later connection answers, its event causes another read.
    const auto connection = client_.standing().connection;
    const client::ReadOptions options{.watch = &watch_, .linearizable = connection != confirmed_on_};
    client_.get(node_.path(), options,
                [self = shared_from_this(), connection](const error_code& error, const auto& node) {
                    self->reading_ = false;
                    if (!self->ended_) self->handle_node(error, node, connection);
                });
    if (node_.twin().empty()) return;
    client_.get(node_.twin(), {.watch = &watch_}, [self = shared_from_this()](const error_code& error, const auto&) {
        if (!self->ended_ && error == Errc::kNoNode) self->set_lost();
    });
}

void GrantMonitor::handle_node(const error_code& error, const client::NodeData& node, std::uint64_t connection) {
    if (error == Errc::kNoNode) return set_lost();
    if (error && error != Errc::kNoAuth) return set_uncertain();  // kNoAuth: the node exists, but cannot be read
    confirmed_on_ = connection;
    if (node.data == kRevocation) revocation_requested_ = true;
    changed_.cancel();
    if (read_again_) read_node();
}

void GrantMonitor::set_uncertain() {
    confirmed_on_ = 0;
    tick_.expires_at(std::min(Clock::now() + kCheckInterval, client_.session_deadline()));
    tick_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error && !self->ended_) self->check_again();
    });
    changed_.cancel();
}

void GrantMonitor::check_again() {
    if (state() != GrantState::kUncertain) return;
    if (client_.state() == State::kConnected) read_node();
    set_uncertain();
}

void GrantMonitor::set_lost() {
    // If only the client's own clock says that the session has expired, it may still be alive.
    node_.discard(end());
}

}  // namespace zabd::recipes
