// Limits how many owned sessions are attached at once, and shares that room among the callers' addresses.
//
// Why       An attachment takes two descriptors and a client's memory. A throttled address holds its attachments for
//           seconds, and a crowd needs the descriptors for its connections, which cannot wait.
// Rules     - kOwn places are always there. More are borrowed from the http::Capacity.
//           - An address gets a place only while it has fewer than are left. So one address gets half of each kind, a
//             second a quarter, and one that has none gets the last.
//           - A place is borrowed only while the lender could spare kSpareFactor times as much.
//           - A place that becomes free goes to the waiting address that has fewest, and there to the oldest request.
//             No other request is woken.
// Use       Own it by a shared_ptr. Tickets may outlive that.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/owned/ticket.hpp"
#include "net/http/capacity.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace zabd::admin {

class AttachmentRoom : public std::enable_shared_from_this<AttachmentRoom> {
public:
    static constexpr std::size_t kOwn = 32;
    static constexpr std::size_t kBorrowedMax = 2048;
    static constexpr std::size_t kSpareFactor = 6;

    explicit AttachmentRoom(std::shared_ptr<http::Capacity> capacity) : capacity_(std::move(capacity)) {}

    [[nodiscard]] TicketPtr enter(const std::string& address);
    /// For an attachment that would keep its place while `idle` are idle. Null: others need the room.
    [[nodiscard]] http::Permit try_keep(std::size_t idle) {
        return ranking_.empty() ? capacity_->try_acquire_session(kSpareFactor * idle) : nullptr;
    }

private:
    struct Place : Ticket {
        http::Permit permit;  // null: one of kOwn
    };
    using Rank = std::pair<std::size_t, std::uint64_t>;  // the places that an address has, and since when
    struct Address {
        std::list<Place> granted;
        std::list<Place> waiting;
        Rank rank{};
    };

    /// Call it after each change of the address's lists.
    void update_rank(Address& address);
    void grant_waiting();

    std::shared_ptr<http::Capacity> capacity_;
    std::map<std::string, Address> addresses_;
    std::map<Rank, Address*> ranking_;  // of those that wait
    std::uint64_t ranked_ = 0;
    std::size_t own_ = 0;
    std::size_t borrowed_ = 0;
};

}  // namespace zabd::admin
