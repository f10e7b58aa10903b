// Translates the frames of a connection with 64-bit xids (wire::kProtocolXid64), so that nothing else has to know them.
// A transaction and a forwarded request have space for only 32 bits.
//
// Rules     A positive xid wraps from 2^31-1 to 1, as in ZooKeeper's Java client, so it never becomes a reserved one.
//           A reply gets the xid of the oldest unanswered request that matches. Other xids keep their value.
// Bounds    8 bytes for each unanswered request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace zabd::core {

class WideXids {
public:
    /// Writes the request with a 32-bit xid into `narrowed`. That is empty if the frame is too short for a header.
    void narrow(std::string_view frame, std::string& narrowed);
    /// Widens the xid of each frame from `begin` to the end of `bytes`. They have their length prefixes.
    void widen(std::string& bytes, std::size_t begin);

private:
    [[nodiscard]] std::int64_t take(std::int32_t xid);

    std::deque<std::int64_t> unanswered_;
};

}  // namespace zabd::core
