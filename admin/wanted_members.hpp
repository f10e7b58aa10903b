// Moves the ensemble towards the members in zabd.wantedMembersFile, with the checks and steps of `zabctl members`.
//
// - Lines count once a server has read them twice in a row. So a half-written file does not count.
// - In each round, the leader asks the voters for their files, and does what core/membership/wanted_step.hpp decides.
// - A change that fails is logged once, and tried again in each round. The next leader continues from the record.
// - The server acts as the super user, because whoever can write its files controls it anyway.
//
// Threads   The admin thread. Another thread reads the file, because its disk may hang.
#pragma once

#include "admin/services.hpp"
#include "core/membership/wanted_step.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <mutex>
#include <optional>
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
    /// Why the leader does not follow this server's file; empty if unknown. Thread-safe.
    [[nodiscard]] std::string objection() const;

private:
    struct View;

    boost::asio::awaitable<void> run();
    boost::asio::awaitable<Result<wire::EnsembleLines>> read();
    boost::asio::awaitable<View> look();
    boost::asio::awaitable<bool> leads();
    core::WantedRecord record_in(const View& view);
    boost::asio::awaitable<bool> store(const View& view, std::string text);
    boost::asio::awaitable<core::WantedFiles> poll(std::set<ServerId> voters);
    /// Makes the first change that is possible. False: there was none.
    boost::asio::awaitable<bool> approach(const View& view, core::WantedRecord record);
    boost::asio::awaitable<bool> apply(const View& view, const core::WantedChange& change);
    void warn_once(const std::string& obstacle);
    void set_objection(std::string text);

    Services& services_;
    boost::asio::steady_timer timer_;
    wire::EnsembleLines last_read_;                 // no servers: the file is missing or invalid
    wire::EnsembleLines wanted_;                    // the same, or no servers while it changes
    std::set<std::string> logged_;                  // since the wanted lines have last changed
    std::optional<wire::EnsembleLines> fulfilled_;  // members that have matched the file, while there is no record
    bool stopped_ = false;
    mutable std::mutex mutex_;
    std::string objection_;  // guarded by mutex_
};

}  // namespace zabd::admin
