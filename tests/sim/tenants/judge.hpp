// Judges a run with tenants when it is over, against the committed transactions. It has a model of its own, which knows
// only what the run's clients write.
//
// I-TENANT  At each zxid, a caller gets no write, read or event in a tenant's subtree unless the record at that zxid
//           grants it, and is refused nothing that it grants. Only the operator changes records.
// I-QUOTA   No write of a tenant's client adds a node or a byte beyond the quota.
// I-OLD     A member that cannot enforce tenants never serves a state with one.
// I-MARK    A record that adds a tenant enters a log only after the format shows that there are tenants.
// I-CLOSED  With Options::first_tenants, the root is closed and the tenants exist before any write of a client.
#pragma once

#include "tests/sim/server.hpp"
#include "wire/txns.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>

namespace zabd::sim::tenants {

struct User {
    std::string_view name;  // the password is "x"
    std::string_view digest;
};
inline constexpr User kUsers[] = {{"super", "super:eXJov8znpQ4dl1Mi6FnyKh1mSgw="},
                                  {"alice", "alice:ymPhuWeFSCMY9u3N/YVcxIuy3LU="},
                                  {"bob", "bob:ttt4KD2l/LR0Mpj5c6jU0hrwVdE="},
                                  {"carol", "carol:4ruPyIpMGhVrX6y0MJFb3MqVepY="}};
inline constexpr const User* kOperator = &kUsers[0];
/// Each has the subtree /NAME.
inline constexpr std::string_view kTenants[] = {"a", "b"};

class Judge {
public:
    /// What a client has heard of a path below the top of a subtree.
    struct Answer {
        const User* user = nullptr;
        std::string path;
        bool writes = false;
        bool refused = false;
    };
    struct Counts {
        std::size_t admitted = 0;  // this and the next: answers while a tenant guards the path
        std::size_t refused = 0;
    };

    explicit Judge(bool founds) : founds_(founds) {}

    void on_session(SessionId session, const User& user) { users_[session] = &user; }
    void on_append(const Server& server, Zxid zxid, const Bytes& txn);
    void on_answer(Zxid zxid, Answer answer) { answers_.emplace(zxid, std::move(answer)); }
    void on_old_member_serves(Zxid zxid) { served_by_old_.insert(zxid); }

    /// All is committed up to `last`, in a history with these timelines.
    Counts conclude(Zxid last, const Timelines& timelines);

private:
    void apply(const wire::TxnHeader& header, wire::OpCode type, std::string_view body);
    void check_write(const wire::TxnHeader& header, const std::string& path, bool adds_node, bool adds_bytes) const;
    void check_answers(Zxid zxid, Counts& counts) const;
    /// nullptr: no tenant has the path.
    [[nodiscard]] const std::string* record_for(std::string_view path) const;
    [[nodiscard]] bool admits(const User& user, std::string_view path, bool writes) const;

    bool founds_;
    std::map<SessionId, const User*> users_;
    std::map<Zxid, Bytes> txns_;  // also those that never commit
    std::multimap<Zxid, Answer> answers_;
    std::set<Zxid> served_by_old_;

    std::map<std::string, std::string> nodes_;
    bool root_closed_ = false;
    bool founded_ = false;
};

}  // namespace zabd::sim::tenants
