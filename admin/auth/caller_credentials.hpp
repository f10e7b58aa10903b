// Keeps the callers of the HTTP ports in step with the ensemble's credentials, and the core with this member's tokens.
//
// Use       For each request: begin(), judge it by known(), and watch() the accepted caller without waiting in between.
// Rules     - When a credential ends, its requests are interrupted (http::Exchange), so no handler has to check. The core
//             closes the connections that handlers have to it (server::LocalClient).
//           - A certificate's idle connections close too. A token's stay, because they have no rights: the next request
//             may bring another token, as from a proxy or in a rotation, and otherwise learns why it is refused.
// Order     The interruption precedes every answer of the core that could show a later change (server::CredentialBoard).
// Bounds    A change of the credentials costs a look-up for each connection. A credential's use is noted once in
//           kUseInterval, and the core gets the uses in batches.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/auth/access.hpp"
#include "admin/read_gate.hpp"
#include "net/timer.hpp"
#include "server/feed/credential_board.hpp"

#include <boost/asio/awaitable.hpp>

#include <atomic>
#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

namespace zabd::admin {

class CallerCredentials {
public:
    static constexpr std::chrono::seconds kUseInterval{10};
    static constexpr std::chrono::milliseconds kSyncInterval{100};

    /// The references must outlive the object, and the object the run of the core.
    CallerCredentials(boost::asio::io_context& io, server::Queries& queries, const ReadGate& gate,
                      std::shared_ptr<server::CredentialBoard> board);
    void stop() {
        expiry_timer_.stop();
        report_timer_.stop();
    }

    [[nodiscard]] const znode::FileTokens& file_tokens() const { return file_tokens_; }
    void set_file_tokens(znode::FileTokens tokens);
    /// Valid until the caller waits.
    [[nodiscard]] KnownCredentials known() const;
    /// Afterwards known() has every token that was issued before the call. Anybody can cause this, so callers share one
    /// sync in kSyncInterval. Throws RequestFailed.
    [[nodiscard]] boost::asio::awaitable<void> sync();

    /// Returns the certificate of the request's connection, which is watched from now on. Null: it has none.
    [[nodiscard]] ClientCertificate begin(const http::Request& request);
    void watch(const http::Request& request, const Caller& caller);
    /// Passes the uses so far to the core now, and not within a second.
    void report_uses();

private:
    using Clock = std::chrono::steady_clock;
    struct Watched {
        http::Exchange* exchange = nullptr;
        ClientCertificate certificate{};
        std::string token{};       // its fingerprint
        bool is_password = false;  // the super user's, which may have no record
        bool writes = false;
    };

    void review();
    void review_by(std::optional<WallTime> expiry);
    void await_expiry();
    void note_use(const std::string& fingerprint, const znode::PresentedCertificate* certificate);

    boost::asio::io_context& io_;
    server::Queries& queries_;
    const ReadGate& gate_;
    std::shared_ptr<server::CredentialBoard> board_;
    znode::FileTokens file_tokens_;
    /// Each connection owns its entry, and may outlive this object.
    std::shared_ptr<std::list<Watched>> watched_ = std::make_shared<std::list<Watched>>();
    std::atomic<bool> review_is_posted_ = false;
    std::optional<WallTime> next_expiry_;
    net::Timer expiry_timer_;
    Clock::time_point sync_at_{};
    std::unordered_set<std::string> reported_;  // fingerprints
    Clock::time_point reported_until_{};
    std::vector<std::pair<std::string, core::CredentialUse>> unreported_;
    net::Timer report_timer_;
};

}  // namespace zabd::admin
