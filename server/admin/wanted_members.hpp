// Moves the ensemble towards the members in zabd.wantedMembersFile, with the checks and steps of `zabctl members`.
//
// - Only the leader acts, and only on lines that it has read twice in a row. So a half-written file does not count.
//   While the file is missing, nothing changes.
// - Before each change, the leader asks the voters for their files (config/wanted_quorum.hpp).
// - A change that fails is logged once, and tried again in each round. No state is kept: the next leader continues.
// - The server acts as the super user, because whoever can write its files controls it anyway.
//
// Threads   The admin thread. Another thread reads the file, because its disk may hang.
#pragma once

#include "ops/scaling/plan.hpp"
#include "server/admin/services.hpp"
#include "server/config/wanted_quorum.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <mutex>
#include <set>
#include <string>

namespace zabd::admin {

class WantedMembers {
public:
    /// `services` outlives this.
    explicit WantedMembers(Services& services);

    [[nodiscard]] bool is_configured() const { return !services_.config.wanted_members_file.empty(); }
    void start();
    void stop();
    /// Why the voters' files keep this leader from a change; empty if they do not. Thread-safe.
    [[nodiscard]] std::string objection() const;

private:
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<Result<wire::EnsembleLines>> read();
    boost::asio::awaitable<bool> leads();
    boost::asio::awaitable<server::WantedFiles> poll(std::set<ServerId> voters);
    /// Makes the first change that is possible. False: there was none.
    boost::asio::awaitable<bool> approach();
    boost::asio::awaitable<bool> apply(const ops::scaling::MemberChange& change);
    void warn_once(const std::string& obstacle);
    void set_objection(std::string text);

    Services& services_;
    boost::asio::steady_timer timer_;
    wire::EnsembleLines wanted_;    // as last read. No servers: the file is missing or invalid
    std::set<std::string> logged_;  // since the wanted lines have last changed
    bool was_in_force_ = false;     // likewise
    bool stopped_ = false;
    mutable std::mutex mutex_;
    std::string objection_;  // guarded by mutex_
};

}  // namespace zabd::admin
