// The identities that add_auth has given to the client. A server knows them for one connection only, so each new
// connection sends all of them again, even those whose call has been cancelled.
//
// Effects   none. A call that must be completed is returned to the caller.
// Order     Their replies all have the same xid, and come in the order in which the identities were added.
#pragma once

#include "base/time.hpp"
#include "client/call.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::client {

class AddedIdentities {
public:
    /// `number` is higher than all before it.
    void add(RequestNumber number, std::string frame, std::unique_ptr<Call> call, Instant deadline);
    /// A new connection has begun, on which no identity has been answered.
    void connected() { answered_ = 0; }
    /// Appends all frames, each with its length.
    void append_frames(std::string& out) const;
    /// Takes the call for the next reply; nullptr if it was completed before. nullopt: no reply is due.
    [[nodiscard]] std::optional<std::unique_ptr<Call>> answer();

    /// Takes the calls of those of these identities that still wait. `numbers` are in ascending order.
    [[nodiscard]] Calls cancel(const std::vector<RequestNumber>& numbers);
    /// Appends the identities whose deadline has come to `late`. Returns the first deadline of the others.
    [[nodiscard]] Instant find_late(Instant now, std::vector<RequestNumber>& late) const;
    [[nodiscard]] Calls take_calls();
    [[nodiscard]] bool has_calls() const;

private:
    struct Identity {
        RequestNumber number = 0;
        std::string frame;
        std::unique_ptr<Call> call;  // nullptr: completed
        Instant deadline{};
    };

    std::vector<Identity> identities_;
    std::size_t answered_ = 0;  // on this connection
};

}  // namespace zabd::client
