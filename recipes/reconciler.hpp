// Keeps one ephemeral node of a client as its owners want it: present with the data of the latest owner, or absent if no
// owner is left. persistent_ephemeral.hpp has the promises to users.
//
// - A client has one reconciler per path. So an owner that leaves cannot delete the node of one that has just come.
// - step() compares what is wanted with what was last seen, and sends the one request that is due. Only one is in flight.
//   After an event or an error the node is read again, so a lost reply needs no handling of its own.
// - Writes name the node's czxid, so that they cannot hit the node of a successor.
// - The node of a service instance is read when somebody else has written it (service_edits.hpp). Its writes also name
//   the version, so that they cannot undo an edit that was not seen.
//
// Use       It lives as long as an owner, or its work after the last one.
// Threads   the client's executor, except for of(), add() and present().
#pragma once

#include "recipes/attempts.hpp"
#include "recipes/persistent_ephemeral.hpp"
#include "recipes/service_edits.hpp"
#include "recipes/waiting.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes {

class Reconciler : public std::enable_shared_from_this<Reconciler> {
public:
    using error_code = boost::system::error_code;

    /// Data that an owner has asked for. Equal data that are asked for again are written again.
    struct Value {
        std::string data;
        error_code refusal{};
    };
    struct Owner {
        std::shared_ptr<Value> value;
        Leftover leftover;
        client::AclList acl;
        bool is_instance = false;  // of a service
        bool guards_data = false;
        std::shared_ptr<Value> accepted{};                  // the last value that the node has had
        std::atomic<SessionId> session = SessionId::kNone;  // the last session in which the node was there
        std::atomic<bool> left = false;
        std::atomic<bool> failed = false;  // for present()
        error_code failure{};              // final

        void fail(const error_code& error) {
            failure = error;
            failed = true;
        }
    };

    [[nodiscard]] static std::shared_ptr<Reconciler> of(const client::Handle& client, const std::string& path);
    Reconciler(const client::Handle& client, std::string path);

    void add(std::shared_ptr<Owner> owner);
    /// Makes it the latest owner.
    void set_data(const std::shared_ptr<Owner>& owner, std::string data);
    void guard_data(Owner& owner);
    void remove(const std::shared_ptr<Owner>& owner);

    /// Waits until the node is as wanted. Throws if the owner has failed or left, or its current value is refused.
    boost::asio::awaitable<void> established(std::shared_ptr<Owner> owner);
    /// After remove(): waits until the node is gone, or is as the remaining owners want it.
    boost::asio::awaitable<void> removed();

    [[nodiscard]] bool present(const Owner& owner) const {
        return present_ && owner.session != SessionId::kNone && !owner.left && !owner.failed;
    }
    [[nodiscard]] error_code failure(const Owner& owner) const;
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    /// What the node has, provided that it is ours.
    struct Written {
        std::shared_ptr<Value> value;
        std::int32_t version = 0;
    };

    void step();
    void step_towards(const std::shared_ptr<Owner>& owner);
    void step_beside_foreign(const std::shared_ptr<Owner>& owner, const client::Stat& stat);

    /// Whether a repair of somebody else's change may be sent now. If not, it pauses.
    [[nodiscard]] bool may_repair();
    void pause_until(Deadline end);

    void read();
    void inspect(const client::Stat& seen);
    void create(const std::shared_ptr<Owner>& owner, const std::optional<client::Stat>& replaced);
    void create_parents(const std::shared_ptr<Owner>& owner);
    void write(const std::shared_ptr<Owner>& owner, Zxid czxid);
    void note_written(std::int32_t version);
    void erase(Zxid czxid);
    /// The completion token of a request. `handle` gets each outcome that is no reason to retry or to end.
    auto then(auto handle);
    void retry_later(const error_code& error);

    void await_event();
    void refuse(const std::shared_ptr<Owner>& owner, const std::shared_ptr<Value>& value, const error_code& error);
    void give_up(const error_code& error);
    /// Reports a final error, unless a waiting call will throw it.
    void report(const error_code& error);
    /// Reports the first obstacle that delays the work.
    void report_delay(const error_code& error, const std::string& cause);

    client::Handle client_;
    std::string path_;
    client::Watch watch_;
    boost::asio::steady_timer pause_;
    Backoff backoff_{client::Millis(1'000)};
    Backoff repairs_{client::Millis(1'000)};
    Deadline next_repair_{};
    Signal changed_;
    std::shared_ptr<void> waiting_ = std::make_shared<char>();  // each waiting call has a copy

    std::vector<std::shared_ptr<Owner>> owners_;  // the latest is last
    std::atomic<int> arriving_ = 0;               // owners that add() has posted

    std::optional<client::Stat> seen_;  // at first the node is assumed to be missing
    Written written_;
    client::AclList acl_;  // with which the node was created
    ServiceEdits edits_;
    std::int32_t inspected_version_ = 0;  // that edits_ knows
    error_code removal_failure_;
    bool overwritten_ = false;  // edits_ wants the data restored
    bool displaced_ = false;    // another node has replaced ours during our session, and is still there
    bool stale_ = false;        // seen_ may be out of date
    std::atomic<bool> present_ = false;
    bool just_created_ = false;  // so the next read needs no sync
    bool may_own_ = false;       // a create may have been applied, and the node has not been seen gone since
    bool busy_ = false;          // with a request or a pause
    bool settled_ = false;       // the node is as wanted
    bool delayed_ = false;       // report_delay() has reported since it was last settled
    bool watching_ = false;
};

}  // namespace zabd::recipes
