// How many connections, waiting requests and sessions an HTTP port admits.
//
// A port has a share of descriptors that it can always use. Beyond that it borrows, for as long as its lender has
// descriptors and memory.
//
// Rules     Waiting requests never take all connections: a quarter of the share, or an eighth of their own number, is
//           left for others, such as health checks and renewals. Waiting reads leave half of the share to locks, and
//           locks a quarter to reads.
// Threads   the server's thread only, except for in_use().
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace zabd::http {

/// Released with its last copy. Null: it was refused.
using Permit = std::shared_ptr<const void>;

class Capacity : public std::enable_shared_from_this<Capacity> {
public:
    enum class Use : std::uint8_t {
        kConnection,
        kBrief,  // a descriptor for a refusal or a TLS handshake; never borrowed
        kWaitingRead,
        kWaitingLock,
        kSession,  // a handler's connection to the core; always borrowed
    };
    struct Share {
        std::size_t connections = 256;
        std::size_t brief = 64;
    };
    struct Loan {
        std::size_t connections = 0;
        std::size_t sessions = 0;
        friend bool operator==(const Loan&, const Loan&) = default;
    };
    /// Is told each new size of the loan, and may refuse it if it `grows`.
    using Lender = std::function<bool(Loan loan, bool grows)>;

    explicit Capacity(Share share, Lender lender = {}) : share_(share), lender_(std::move(lender)) {}

    [[nodiscard]] const Share& share() const { return share_; }
    [[nodiscard]] Permit try_acquire(Use use);
    /// For a session that could wait. Refuses it unless the lender could lend `spare` more sessions besides.
    [[nodiscard]] Permit try_acquire_session(std::size_t spare);
    /// Before a connection or a waiting request is refused, `reclaim` may release idle sessions. It says whether it has.
    void on_shortage(std::function<bool()> reclaim) { reclaim_ = std::move(reclaim); }
    [[nodiscard]] std::size_t in_use(Use use) const { return in_use_[std::to_underlying(use)]; }

private:
    [[nodiscard]] Permit acquire_free(Use use);
    bool fit_loan(bool grows);

    Share share_;
    Lender lender_;
    std::function<bool()> reclaim_;
    Loan loan_;
    std::array<std::atomic<std::size_t>, std::to_underlying(Use::kSession) + 1> in_use_{};
};

}  // namespace zabd::http
