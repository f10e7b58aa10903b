// The limits of tenants and of rules (znode/limit_rules.hpp), as this server enforces them on its own clients.
//
// Source    Options::limit_rules, the node znode::kLimitsPath, and the tenants' records. A record counts as a rule for its
//           subtree, and as one for the sessions of its writers.
// Rules     - Each member counts its own clients, so no request waits for another member, and any leader will do. Only
//             the ephemerals of a subtree are counted in the tree, with this member's writes in flight.
//           - A rate limit throttles a client: its request waits. A tenant may use a second's worth at once. Each
//             operation of a multi is a request. Pings, authentication, setWatches and the end of a session are free. A
//             paused client gets no answers to its pings, so one of its requests passes in each third of its timeout,
//             whatever the rate.
//           - At the limit, a request for one more watch or ephemeral fails. A new rule removes no existing ones.
//           - A session is checked at its first request after authentication, because only then is its tenant known. A
//             session that reconnects is always let in: the loss of a member must not cost sessions.
//           - A request that a tenant does not admit uses up no limit of a subtree there. It counts against the rates of
//             the caller's own tenant, so that a client with a wrong path cannot flood.
//           - Super users have no limits, so that an operator can always change the rules.
// Bounds    Without rules, a request costs only any(). A tenant's watches and ephemerals are added up over its connections
//           only when an upper bound has reached the limit.
#pragma once

#include "base/ring.hpp"
#include "core/clients/client_state.hpp"
#include "core/context.hpp"
#include "core/request.hpp"
#include "znode/limit_rules.hpp"
#include "znode/watches.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

class Limiter {
public:
    /// The references outlive this.
    Limiter(const CoreView& core, const ClientMap& clients, znode::Watches& watches)
        : core_(core), clients_(clients), watches_(watches) {}

    [[nodiscard]] bool any() const { return !rules_.empty() || !of_records_.empty(); }
    /// False: no `answer_bytes` are needed.
    [[nodiscard]] bool counts_bytes() const { return counts_bytes_; }
    [[nodiscard]] const znode::LimitRules& rules() const { return rules_; }
    /// Notices new rules. Call it with each batch, and when their node, a tenant or the whole tree has changed.
    void reload_rules(Outputs& out);

    /// At the handshake: the client joins the tenants of the identities that it has.
    void enroll(const Client& client);
    /// The same for those that it has got since, before each request other than a login. False: this is the first such
    /// request of a new session, and one of its tenants is at its session limit.
    [[nodiscard]] bool admits_session(const Client& client, Outputs& out) {
        return !any() || count_new_session(client, out);
    }
    void leave(ConnectionId connection);

    /// True: the request is charged, and must be executed. False: ask again for the same request after next_woken() has
    /// returned the connection, or at any other time.
    [[nodiscard]] bool admits_request(const Client& client, const Request& request, std::size_t answer_bytes,
                                      Outputs& out);
    /// For bytes that are sent without asking, of the subtree at `path`. Later requests wait for them.
    void charge_bytes(const Client& client, std::string_view path, std::size_t bytes);
    /// Whether admits_request() would say no. Charges nothing.
    [[nodiscard]] bool would_delay(const Client& client, const Request& request, Outputs& out);
    /// The connection's next request is executed, whatever admits_request() has said.
    void skip_throttle(ConnectionId connection);
    [[nodiscard]] std::optional<ConnectionId> next_woken();

    /// For a path that the connection does not watch yet. True: the watch must be added.
    [[nodiscard]] bool admits_watch(const Client& client, std::string_view path, Outputs& out);
    /// For watches that are added without asking.
    void count_watches(const Client& client, std::size_t count);
    /// True: answered() must follow, unless the client leaves.
    [[nodiscard]] bool admits_write(const Client& client, const Request& request, Outputs& out) {
        return !any() || charge_ephemerals(client, request, out);
    }
    void answered(const Client& client, Xid xid) {
        if (any()) release_ephemerals(client, xid);
    }

private:
    /// A token bucket in the form of one time (the generic cell rate algorithm).
    struct Rate {
        std::int64_t used_until_ns = 0;
        /// Returns when `amount` may be used, and counts it as used from then on.
        Instant reserve(Instant now, std::uint64_t amount, std::uint64_t per_second);
    };
    struct Account {
        const znode::LimitRules::value_type* rule = nullptr;  // with its name
        std::set<ConnectionId> members{};                     // none for a subtree
        std::uint64_t sessions = 0;                           // members that are counted
        Rate requests{};
        Rate bytes{};
        std::uint64_t watches_bound = 0;  // the members have no more than these
        std::uint64_t ephemerals_bound = 0;
        std::uint64_t ephemerals_in_flight = 0;
        bool of_record = false;

        [[nodiscard]] const znode::LimitRule& limits() const { return rule->second; }
        [[nodiscard]] bool is_subtree() const { return limits().of == znode::LimitRule::Of::kSubtree; }
    };
    struct Membership {
        std::size_t identities = 0;  // of the client, when it last joined accounts
        bool super = false;
        std::vector<Account*> accounts;
        std::vector<Account*> subtrees;  // of the tenants that admit it
        Account* home = nullptr;         // the first of these in which it may write
        bool is_new = false;             // its connection has asked for a new session
        bool counted = false;
        std::optional<Instant> passes_at;  // its next request is charged already, and waits until then
        Instant wakes_at{};
        struct InFlight {
            Xid xid;
            Account* account;
            std::uint64_t ephemerals;
        };
        Ring<InFlight, 0> in_flight;
    };

    void set_rules(znode::LimitRules rules, znode::LimitRules of_records);
    /// nullptr: there is no such rule.
    [[nodiscard]] const znode::LimitRules::value_type* rule_named(const std::string& name) const;
    void join_account(const Client& client, Membership& membership, Account& account);
    void forget_idle_accounts();
    /// The result is valid until another client joins or leaves.
    Membership& join(const Client& client);
    [[gnu::noinline]] Membership& join_anew(const Client& client);
    void stop_waiting(ConnectionId connection, Membership& membership);
    [[nodiscard]] bool count_new_session(const Client& client, Outputs& out);
    [[nodiscard]] bool charge_ephemerals(const Client& client, const Request& request, Outputs& out);
    void release_ephemerals(const Client& client, Xid xid);
    static void count_session(Membership& membership);
    /// Returns when the request may pass. Without `answer_bytes` it is a trial, which uses nothing up.
    [[nodiscard]] Instant charge(const Client& client, const Membership& membership, const Request& request,
                                 std::optional<std::size_t> answer_bytes, Outputs& out);
    /// Calls visit(Account&) for the client's accounts and for those of subtrees, until it returns false.
    bool all_accounts(const Membership& membership, auto&& visit);
    /// Whether the account counts the client's operations at this path.
    [[nodiscard]] bool covers(const Account& account, const Client& client, std::string_view path) const;
    [[nodiscard]] bool is_admitted(const Client& client, std::string_view path) const;
    [[nodiscard]] std::uint64_t watches_of(Account& account) const;
    [[nodiscard]] std::uint64_t ephemerals_of(Account& account, std::uint64_t more) const;

    CoreView core_;
    const ClientMap& clients_;
    znode::Watches& watches_;

    znode::LimitRules rules_;
    znode::LimitRules of_records_;  // their names have a blank, so no other rule has them
    bool counts_bytes_ = false;
    znode::Tenants::Edition edition_;  // of the tenants, as of_records_ were read
    /// What rules_ were read from: StateMachine::replacements(), and the node's mzxid or kZxidUnknown. nullopt: not
    /// yet.
    std::optional<std::pair<std::uint64_t, Zxid>> source_;
    std::map<std::pair<std::string, std::string>, Account> accounts_;  // by the rule's name and the tenant
    std::vector<Account*> subtrees_;                                   // of rules_
    boost::unordered_flat_map<ConnectionId, Membership> memberships_;
    std::set<std::pair<Instant, ConnectionId>> sleepers_;
    Instant sweep_at_{};
};

}  // namespace zabd::core
