#include "recipes/queue_line.hpp"

#include "base/assert.hpp"
#include "recipes/attempts.hpp"
#include "recipes/lock_algorithm.hpp"
#include "recipes/own_node.hpp"
#include "recipes/paths.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

/// One client's part of the line. Only the first of its places changes the node.
struct PlaceInLine::Line {
    std::list<PlaceInLine*> places;
    std::optional<OwnNode> node;
    bool first = false;          // no node of another client is ahead
    std::size_t turns_left = 0;  // if first: one for each place that was waiting when the node got there
};

PlaceInLine::PlaceInLine(const client::Handle& client, const asio::any_io_executor& executor, std::string path)
    : client_(client),
      path_(std::move(path)),
      wake_(executor),
      line_(std::static_pointer_cast<Line>(client.keeper_of("line " + path_, [] { return std::make_shared<Line>(); }))),
      position_(line_->places.insert(line_->places.end(), this)) {}

PlaceInLine::~PlaceInLine() {  // NOLINT(bugprone-exception-escape): throws only when memory is exhausted
    const bool led = leads_client();
    line_->places.erase(position_);
    if (line_->places.empty()) {
        if (line_->node) linger(client_, wake_.get_executor(), line_);
    } else if (led) {
        line_->places.front()->wake_.cancel();
    }
}

bool PlaceInLine::leads_client() const { return line_->places.front() == this; }

bool PlaceInLine::has_node() const { return line_->node.has_value(); }

bool PlaceInLine::has_turn() const { return leads_client() && (!has_node() || line_->first); }

bool PlaceInLine::can_line_up() const { return leads_client() && !has_node() && !failed_; }

asio::awaitable<void> PlaceInLine::wait_for_turn(Deadline until, Duration patience) {
    if (!leads_client()) {
        wake_.expires_at(until);
        co_await wake_.async_wait(as_value);
    }
    if (!leads_client() || has_turn()) co_return;
    const auto error = co_await outcome_of(wait_for_other_clients(std::min(until, Deadline::clock::now() + patience)));
    if (!error) co_return;
    line_->node.reset();
    failed_ = error != LockErrc::kContenderGone;
}

asio::awaitable<void> PlaceInLine::wait_for_other_clients(Deadline until) {
    using enum wire::Place::State;
    const auto place = co_await await_turn(client_, line_->node->path(), until);
    if (place.state == kBlocked) co_return;
    if (place.state != kGranted) fail(place.state == kGone ? LockErrc::kContenderGone : LockErrc::kMixedContenders);
    line_->first = true;
    line_->turns_left = line_->places.size();
}

asio::awaitable<boost::system::error_code> PlaceInLine::line_up(client::AclList acl) {
    ZABD_ASSERT(can_line_up());
    const auto error = co_await outcome_of(create_node(std::move(acl)));
    failed_ = !has_node();
    co_return error;
}

asio::awaitable<void> PlaceInLine::create_node(client::AclList acl) {
    const LockOptions options{.flavor = Flavor::kCurator, .acl = std::move(acl)};
    line_->first = false;
    line_->node = co_await create_own(client_, path_, base_name(options.flavor, Purpose::kLock), options,
                                      client::CreateMode::kEphemeralSequential, kNoWait);
}

asio::awaitable<void> PlaceInLine::overtake() { co_await outcome_of(remove_nodes_ahead()); }

asio::awaitable<void> PlaceInLine::remove_nodes_ahead() {
    auto children = co_await client_.children(path_);
    const auto queue = co_await queue_of(client_, path_, std::move(children.names));
    client::Multi ahead;
    for (const auto& contender : queue.contenders()) {
        if (!has_node()) break;
        if (contender.name != line_->node->name()) {
            ahead.remove(child_of(path_, contender.name));
            continue;
        }
        if (!ahead.empty()) co_await client_.multi(ahead);
        break;
    }
}

client::Multi PlaceInLine::departure() {
    departs_ = leads_client() && has_node() && (line_->turns_left <= 1 || line_->places.size() == 1);
    client::Multi removal;
    if (!departs_) return removal;
    line_->first = false;  // if the transaction fails, the reason may be that the node is gone
    removal.remove(line_->node->path());
    return removal;
}

void PlaceInLine::served() {
    if (departs_) {
        line_->node->forget();
        line_->node.reset();
    } else if (line_->turns_left > 0) {
        --line_->turns_left;
    }
}

}  // namespace zabd::recipes
