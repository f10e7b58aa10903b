#include "recipes/reconciler.hpp"

#include "recipes/paths.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

namespace {

/// Whether somebody has changed the node since it was read.
bool lost_race(const boost::system::error_code& error) {
    return error == Errc::kNoNode || error == Errc::kBadVersion || error == Errc::kNodeExists;
}

}  // namespace

std::shared_ptr<Reconciler> Reconciler::of(const client::Handle& client, const std::string& path) {
    return std::static_pointer_cast<Reconciler>(
        client.keeper_of(path, [&] { return std::make_shared<Reconciler>(client, path); }));
}

Reconciler::Reconciler(const client::Handle& client, std::string path)
    : client_(client),
      path_(std::move(path)),
      watch_(client.make_watch()),
      pause_(client.get_executor()),
      changed_(client.get_executor()) {}

// --- what is wanted --------------------------------------------------------------------------------------------------

void Reconciler::add(std::shared_ptr<Owner> owner) {
    ++arriving_;
    asio::post(pause_.get_executor(), [this, self = shared_from_this(), owner = std::move(owner)] {
        --arriving_;
        if (!owner->left) owners_.push_back(owner);
        if (!std::exchange(watching_, true)) await_event();
        step();
    });
}

void Reconciler::set_data(const std::shared_ptr<Owner>& owner, std::string data) {
    owner->value = std::make_shared<Value>(std::move(data));
    if (std::erase(owners_, owner) == 0) return;
    owners_.push_back(owner);
    step();
}

void Reconciler::guard_data(Owner& owner) {
    owner.guards_data = true;
    step();
}

void Reconciler::remove(const std::shared_ptr<Owner>& owner) {
    if (owner->left.exchange(true) || owner->failure) return;
    std::erase(owners_, owner);
    removal_failure_ = {};
    step();
}

asio::awaitable<void> Reconciler::established(std::shared_ptr<Owner> owner) {
    const auto self = shared_from_this();
    const auto waiting = waiting_;
    const auto value = owner->value;
    for (;;) {
        if (owner->left) throw client::Failure(make_error_code(Errc::kClosed), path_ + ": the program has removed it");
        throw_if(value->refusal, path_);
        throw_if(failure(*owner), path_);
        if (present(*owner) && (settled_ || owner->accepted == value)) co_return;
        co_await changed_.wait();
    }
}

asio::awaitable<void> Reconciler::removed() {
    const auto self = shared_from_this();
    const auto waiting = waiting_;
    while (may_own_ && !settled_) co_await changed_.wait();
    if (removal_failure_) throw client::failure_at("remove " + path_, removal_failure_);
}

Reconciler::error_code Reconciler::failure(const Owner& owner) const {
    const bool displaced = displaced_ && owner.session != SessionId::kNone && !owner.left && !owner.failure;
    return displaced ? error_code(make_error_code(Errc::kNodeExists)) : owner.failure;
}

// --- the next step ---------------------------------------------------------------------------------------------------

void Reconciler::step() {
    changed_.notify();
    for (settled_ = false; !busy_ && arriving_ == 0;) {
        if (owners_.empty()) {
            if (!may_own_) return;
            if (present_ && seen_) return erase(seen_->czxid);
            return read();
        }
        if (stale_) return read();
        const auto owner = owners_.back();
        step_towards(owner);
        if (!owner->failure) return;
    }
}

void Reconciler::step_towards(const std::shared_ptr<Owner>& owner) {
    if (!seen_) {
        if (owner->session == SessionId::kNone || may_repair()) create(owner, std::nullopt);
        return;
    }
    if (!may_own_) return step_beside_foreign(owner, *seen_);
    if (owner->is_instance && seen_->version != inspected_version_) return inspect(*seen_);
    if (owner->acl != acl_) return create(owner, seen_);
    if (owner->value != written_.value) return write(owner, seen_->czxid);
    if (overwritten_ || (owner->guards_data && seen_->version != written_.version)) {
        if (may_repair()) write(owner, seen_->czxid);
        return;
    }
    owner->accepted = owner->value;
    for (const auto& each : owners_) each->session = SessionId{seen_->ephemeral_owner};
    settled_ = true;
    delayed_ = false;
    backoff_.reset();
}

void Reconciler::step_beside_foreign(const std::shared_ptr<Owner>& owner, const client::Stat& stat) {
    const auto exists = make_error_code(Errc::kNodeExists);
    const bool had_node = owner->session != SessionId::kNone;
    const bool of_former_session = had_node && owner->session == SessionId{stat.ephemeral_owner};
    if (!had_node && stat.ephemeral_owner == 0) return refuse(owner, nullptr, exists);
    if ((!had_node || of_former_session) && owner->leftover == Leftover::kReplace) return create(owner, stat);
    if (had_node && (owner->session == client_.session_id() || stat.ephemeral_owner == 0)) displaced_ = true;
    const bool awaited = !had_node && waiting_.use_count() > 1;
    if (!of_former_session && !awaited) report_delay(exists, "another client has taken it");
}

/// Whoever undoes each repair at once would otherwise keep both clients and the log busy.
bool Reconciler::may_repair() {
    constexpr client::Millis kCalm{2'000};
    if (!has_passed(next_repair_)) {
        pause_until(next_repair_);
        return false;
    }
    if (has_passed(next_repair_ + kCalm)) repairs_.reset();
    next_repair_ = deadline_in(repairs_.next());
    return true;
}

void Reconciler::pause_until(Deadline end) {
    busy_ = true;
    pause_.expires_at(end);
    pause_.async_wait([this, self = shared_from_this()](const error_code&) {
        busy_ = false;
        step();
    });
}

// --- requests --------------------------------------------------------------------------------------------------------

auto Reconciler::then(auto handle) {
    busy_ = true;
    auto complete = [this, self = shared_from_this(), handle = std::move(handle)](const error_code& error,
                                                                                  const auto&... result) {
        const bool not_renewed = error == Errc::kSessionExpired && client_.state() == client::State::kLost;
        if (is_retryable(error) && !not_renewed) return retry_later(error);
        busy_ = false;
        const bool ended = error == Errc::kClosed || client::is_auth_failure(error) || not_renewed;
        ended ? give_up(error) : handle(error, result...);
        step();
    };
    return asio::bind_executor(pause_.get_executor(), std::move(complete));
}

void Reconciler::retry_later(const error_code& error) {
    if (error == Errc::kSystemError) report_delay(error, error.message());  // a limit of the server, which may last
    stale_ = true;
    present_ = false;
    pause_until(deadline_in(backoff_.next()));
}

void Reconciler::read() {
    stale_ = false;
    const auto handle = [this](const error_code& error, const std::optional<client::Stat>& stat) {
        if (error) return give_up(error);
        seen_ = stat;
        present_ = stat && stat->ephemeral_owner != 0 && SessionId{stat->ephemeral_owner} == client_.session_id();
        may_own_ = present_.load();
        if (!stat || present_) displaced_ = false;
    };
    const bool up_to_date = std::exchange(just_created_, false) || present_;
    client_.exists(path_, {.watch = &watch_, .linearizable = !up_to_date}, then(handle));
}

void Reconciler::inspect(const client::Stat& seen) {
    const auto handle = [this, seen](const error_code& error, const client::NodeData& node) {
        if (error == Errc::kNoNode || (!error && node.stat.mzxid != seen.mzxid)) {
            stale_ = true;
            return;
        }
        inspected_version_ = seen.version;
        if (error || edits_.observe(node.data)) return;  // an ACL may keep the owner from reading
        overwritten_ = true;
        client_.report({make_error_code(Errc::kBadVersion),
                        path_ + ": another client has overwritten the instance; the client restores it"});
    };
    client_.get(path_, {}, then(handle));
}

void Reconciler::create(const std::shared_ptr<Owner>& owner, const std::optional<client::Stat>& replaced) {
    const bool replaces_own = std::exchange(may_own_, true);
    stale_ = true;
    present_ = false;
    const auto data = edits_.outgoing(owner->value->data);
    const auto note_created = [this, owner, value = owner->value] {
        written_ = {value};
        acl_ = owner->acl;
        note_written(0);
    };
    if (!replaces_own) note_created();  // if the reply is lost, any node of ours is this one
    const auto handle = [=, this, value = owner->value](const error_code& error, const auto&) {
        if (!error) {
            note_created();
            just_created_ = true;
            displaced_ = false;
            owner->session = client_.session_id();
            return;
        }
        may_own_ = replaces_own;
        if (!replaces_own) written_ = {};
        if (error == Errc::kNoNode && !replaced) return create_parents(owner);
        if (!lost_race(error)) refuse(owner, value, error);
    };
    const auto options = with_acl(owner->acl, client::CreateMode::kEphemeral);
    if (!replaced) return client_.create(path_, data, options, then(handle));
    client::Multi replacement;
    replacement.remove(path_, replaced->version).if_czxid(replaced->czxid).create(path_, data, options);
    client_.multi(replacement, {}, then(handle));
}

void Reconciler::create_parents(const std::shared_ptr<Owner>& owner) {
    const auto work = [this, owner]() -> asio::awaitable<error_code> {
        co_return co_await outcome_of(ensure_parent(client_, path_, owner->acl));
    };
    auto done = then([this, owner](const error_code& error) {
        if (error) refuse(owner, nullptr, error);
    });
    asio::co_spawn(pause_.get_executor(), work, [done](const std::exception_ptr& no_client, const error_code& error) {
        done(no_client ? error_code(make_error_code(Errc::kClosed)) : error);
    });
}

void Reconciler::write(const std::shared_ptr<Owner>& owner, Zxid czxid) {
    stale_ = true;
    const auto handle = [this, owner, value = owner->value, before = std::exchange(written_, {})](
                            const error_code& error, const client::Stat& stat) {
        written_ = error ? before : Written{value, stat.version};
        if (!error) note_written(stat.version);
        if (error && !lost_race(error)) refuse(owner, value, error);
    };
    const auto version = owner->is_instance ? inspected_version_ : client::kAnyVersion;
    client_.set(path_, edits_.outgoing(owner->value->data), {.version = version, .czxid = czxid}, then(handle));
}

void Reconciler::note_written(std::int32_t version) {
    edits_.applied();
    inspected_version_ = version;
    overwritten_ = false;
}

void Reconciler::erase(Zxid czxid) {
    stale_ = true;
    present_ = false;
    const auto handle = [this](const error_code& error) {
        may_own_ = false;
        if (!error || lost_race(error)) return;
        removal_failure_ = error;
        report(error);
    };
    client_.remove(path_, {.czxid = czxid}, then(handle));
}

void Reconciler::await_event() {
    watch_.next([this, weak = weak_from_this()](const error_code& closed, const client::Event& event) {
        const auto self = weak.lock();
        if (!self) return;
        if (closed) return give_up(closed);
        if (event.type != client::EventType::kDataChanged) present_ = false;
        stale_ = true;
        await_event();
        step();
    });
}

// --- failures --------------------------------------------------------------------------------------------------------

/// If only new data are refused, the owner keeps its former ones.
void Reconciler::refuse(const std::shared_ptr<Owner>& owner, const std::shared_ptr<Value>& value,
                        const error_code& error) {
    if (owner->left) return;
    report(error);
    if (value && owner->accepted && value != owner->accepted) {
        value->refusal = error;
        if (owner->value == value) owner->value = owner->accepted;
        return;
    }
    owner->fail(error);
    std::erase(owners_, owner);
}

void Reconciler::give_up(const error_code& error) {
    const bool session_ends =
        error == Errc::kClosed || client::is_auth_failure(error) || error == Errc::kSessionExpired;
    if (!session_ends) removal_failure_ = error;
    if (owners_.empty() ? !session_ends : error != Errc::kClosed) report(error);
    for (const auto& owner : std::exchange(owners_, {})) owner->fail(error);
    stale_ = true;
    present_ = false;
    may_own_ = false;
    pause_.cancel();
    changed_.notify();
}

void Reconciler::report(const error_code& error) {
    if (waiting_.use_count() == 1)
        client_.report(client::failure_at((owners_.empty() ? "remove " : "cannot keep ") + path_, error));
}

void Reconciler::report_delay(const error_code& error, const std::string& cause) {
    if (!std::exchange(delayed_, true)) client_.report({error, path_ + ": " + cause + "; the client keeps trying"});
}

}  // namespace zabd::recipes
