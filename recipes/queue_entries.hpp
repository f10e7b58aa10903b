// The entries of a queue: the names of their nodes, their order, and the messages in their data.
//
// Effects   none.
// Format    N is the number that the server appends to a sequential node.
//             queue-N                  plain: in the order of N
//             queue-1<8 hex>N          priority 0 and above, as two's complement in upper case
//             queue-0<8 hex>N          priority below 0
//             queue-|<hex>|N           delay: the due time in ms since 1970, at least 8 digits
//           Nodes with any other name are ignored.
//           An entry's data are the version 0x00010001; for each message 0x01, its length in 4 bytes, and its bytes; at
//           the end 0x02. All numbers are big-endian.
// Source    Curator's DistributedQueue, DistributedPriorityQueue and DistributedDelayQueue, and its multi items.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::recipes {

enum class QueueForm : std::uint8_t { kPlain, kPriority, kDelay };

struct QueueEntry {
    std::string name;
    std::int64_t rank = 0;  // lower ranks first; by form: 0, the priority, or the due time in ms since 1970
    std::int32_t number = 0;

    friend bool operator==(const QueueEntry&, const QueueEntry&) = default;
};

/// The name without its number.
[[nodiscard]] std::string entry_base(QueueForm form, std::int64_t rank);

[[nodiscard]] std::string plain_entry_name(std::int64_t number);

/// nullopt: not the name of an entry of this form.
[[nodiscard]] std::optional<QueueEntry> parse_entry(QueueForm form, std::string_view name);

/// The entries among a node's children, in the order in which consumers take them. After 2147483647 the server's
/// counter continues with negative numbers; these are then recognised as the later ones.
[[nodiscard]] std::vector<QueueEntry> parse_entries(QueueForm form, const std::vector<std::string>& children);

using Messages = std::vector<std::string>;

[[nodiscard]] std::string encode_messages(const Messages& messages);
/// Data in another format are returned unchanged, as one message.
[[nodiscard]] Messages decode_messages(std::string_view data);

}  // namespace zabd::recipes
