#include "recipes/lock_queue.hpp"

#include "client/process.hpp"
#include "recipes/attempts.hpp"
#include "recipes/lock_algorithm.hpp"
#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/ip/host_name.hpp>
#include <boost/system/system_error.hpp>

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using boost::system::system_error;
using client::CreateMode;
using client::Errc;
using client::Handle;
using client::State;

namespace {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // of Boost's base class
class LockCategory final : public boost::system::error_category {
public:
    const char* name() const noexcept override { return "zabd.recipes"; }
    std::string message(int code) const override {
        switch (static_cast<LockErrc>(code)) {
            case LockErrc::kMixedContenders: return "Curator and kazoo clients use the same path, which is not safe";
            case LockErrc::kContenderGone: return "the contender's node was deleted or its session has expired";
            case LockErrc::kOwnerBusy: return "the owner already waits for this lock";
            case LockErrc::kLimitDiffers: return "other clients use the semaphore with another number of leases";
            case LockErrc::kFenced: return "the grant was lost, so the write was refused";
            case LockErrc::kOpenPath:
                return "its ACL lets anybody delete the holder, despite the lock's ACL. Protect it, or use another "
                       "path";
        }
        return "unknown";
    }
    boost::system::error_condition default_error_condition(int code) const noexcept override {
        if (static_cast<LockErrc>(code) != LockErrc::kContenderGone) return {code, *this};
        return boost::system::errc::resource_unavailable_try_again;
    }
};
#pragma GCC diagnostic pop

std::string identifier_of(const LockOptions& options) {
    return options.identifier.empty() ? asio::ip::host_name() : options.identifier;
}

OwnNode owned(const Handle& client, client::Created created) { return {client, std::move(created)}; }
OwnNode owned(const Handle& client, client::Twins twins) {
    return {client, std::move(twins.node), std::move(twins.twin)};
}

/// Awaits what `create` returns, and creates the parent if that is missing or exhausted.
template <class Create>
asio::awaitable<std::optional<OwnNode>> create_in_queue(Handle client, std::string parent, LockOptions options,
                                                        Deadline deadline, Create create) {
    std::optional<OwnNode> own;
    const CreateContender create_owned = [&]() -> asio::awaitable<void> {
        auto created = co_await create();
        own = owned(client, std::move(created));
    };
    for (bool held = false;;) {
        try {
            co_await enter_queue(client, parent, options, deadline, create_owned, next_until);
            co_return own;
        } catch (const system_error& failure) {
            // After a restore, a server answers pings, but holds creates of ephemerals for a while. The client
            // may be reconnecting at a later timeout.
            held = failure.code() == Errc::kOperationTimeout && (held || client.state() == State::kConnected);
            if (!held || Deadline::clock::now() >= deadline) throw;
        }
    }
}

}  // namespace

const std::error_category& lock_category() noexcept {
    static const std::error_category& category = client::immortal<LockCategory>();
    return category;
}

LockQueue::LockQueue(const Handle& client, std::string path, LockOptions options)
    : client_(client), path_(std::move(path)), options_(std::move(options)) {}

asio::awaitable<Grant> LockQueue::win(Purpose purpose) {
    return until_granted(client_, [this, purpose] { return win_until(purpose, kNever); });
}

asio::awaitable<std::optional<Grant>> LockQueue::try_win(Purpose purpose) { return win_until(purpose, kNoWait); }

asio::awaitable<std::optional<Grant>> LockQueue::win_until(Purpose purpose, Deadline deadline) {
    auto own = co_await enter(purpose, deadline);
    if (!own) co_return std::nullopt;
    const bool won = co_await while_session_lasts(client_, *own, wait_in_queue(*own, deadline));
    if (!won) co_return std::nullopt;
    co_return Grant(client_, *std::move(own));
}

asio::awaitable<std::vector<Participant>> LockQueue::participants() {
    auto [error, children] = co_await client_.children(path_, as_value);
    if (error != Errc::kNoNode) throw_if(error, path_);
    const auto queue = co_await queue_of(client_, path_, std::move(children.names));
    std::vector<std::string> names;
    for (auto& contender : queue.contenders())
        if (contender.share != wire::Share::kLease) names.push_back(std::move(contender.name));
    co_return co_await read_participants(client_, path_, std::move(names));
}

asio::awaitable<std::optional<OwnNode>> LockQueue::enter(Purpose purpose, Deadline deadline) {
    constexpr auto kMode = client::CreateMode::kEphemeralSequential;
    const std::string base(base_name(options_.flavor, purpose));
    if (options_.flavor != Flavor::kBoth) return create_own(client_, path_, base, options_, kMode, deadline);
    return create_in_queue(client_, path_, options_, deadline, [this, base, purpose] {
        return client_.create_twins(child_of(path_, base), new_twin_name(purpose), identifier_of(options_),
                                    with_acl(options_.acl, kMode), CreateMode::kEphemeral);
    });
}

asio::awaitable<bool> LockQueue::wait_in_queue(OwnNode& own, Deadline deadline) {
    const ReplaceTwin replace = [&](const std::string& former, std::string twin) {
        if (former != own.twin()) fail(LockErrc::kContenderGone, own.twin());
        return own.replace_twin(std::move(twin), identifier_of(options_), options_.acl);
    };
    wire::Place place;
    for (;;) {
        try {
            place = co_await await_turn(client_, own.path(), deadline, replace);
            break;
        } catch (const system_error& failure) {
            const bool unanswered = failure.code() == Errc::kOperationTimeout || failure.code() == Errc::kNotSent;
            if (!unanswered || deadline != kNever) throw;
        }
    }
    if (place.state == wire::Place::State::kMixed) fail(LockErrc::kMixedContenders, path_);
    if (place.state == wire::Place::State::kGone) fail(LockErrc::kContenderGone, path_);
    if (path_in_queue(path_, place.twin) != own.twin()) fail(LockErrc::kContenderGone, own.twin());
    co_return place.state == wire::Place::State::kGranted;
}

asio::awaitable<std::optional<OwnNode>> create_own(Handle client, std::string parent, std::string_view base,
                                                   const LockOptions& options, client::CreateMode mode,
                                                   Deadline deadline) {
    const auto form =
        options.flavor == Flavor::kKazoo ? client::ProtectedName::kKazoo : client::ProtectedName::kCurator;
    const auto create = [client, path = child_of(parent, base), options, mode, form] {
        return client.create_protected(path, identifier_of(options), with_acl(options.acl, mode), form);
    };
    return create_in_queue(std::move(client), std::move(parent), options, deadline, create);
}

asio::awaitable<OwnNode> create_own(Handle client, std::string parent, std::string_view base,
                                    const LockOptions& options, CreateMode mode) {
    return value_of(create_own(std::move(client), std::move(parent), base, options, mode, kNever));
}

asio::awaitable<void> contend_until_granted(Handle client, std::function<asio::awaitable<void>()> contend) {
    if (client.holds_grants()) co_return co_await contend();
    const auto first_session = client.session_id();
    bool requeues = false;
    for (Backoff backoff;;) {
        try {
            co_return co_await contend();
        } catch (const system_error& failure) {
            requeues = requeues || failure.code() == LockErrc::kContenderGone ||
                       failure.code() == Errc::kSessionExpired ||
                       (first_session != SessionId::kNone && client.session_id() != first_session);
            if (!requeues || !is_retryable(failure.code())) throw;
        }
        co_await pause_for(backoff.next());
        const auto [error] = co_await client.connected({}, as_value);
        if (error == Errc::kSessionExpired) fail(LockErrc::kContenderGone);  // the client opens no new session
    }
}

template <class T>
asio::awaitable<T> while_session_lasts(const Handle& client, const OwnNode& own, asio::awaitable<T> waiting) {
    try {
        co_return co_await std::move(waiting);
    } catch (const system_error& failure) {
        // The server may reply kSessionExpired to a request before the client knows that the session has expired.
        if (failure.code() != Errc::kSessionExpired && client.session_id() == own.session()) throw;
    }
    fail(LockErrc::kContenderGone, own.path());
}
template asio::awaitable<void> while_session_lasts(const Handle&, const OwnNode&, asio::awaitable<void>);
template asio::awaitable<bool> while_session_lasts(const Handle&, const OwnNode&, asio::awaitable<bool>);

asio::awaitable<std::vector<Participant>> read_participants(Handle client, std::string parent,
                                                            std::vector<std::string> names) {
    auto nodes = co_await get_together(client, children_of(parent, names));
    std::vector<Participant> participants;
    for (std::size_t i = 0; i < names.size(); ++i)
        if (nodes[i]) participants.push_back({.name = std::move(names[i]), .identifier = std::move(nodes[i]->data)});
    co_return participants;
}

asio::awaitable<void> request_revocation(Handle client, std::string path) { co_await client.set(path, kRevocation); }

}  // namespace zabd::recipes
