// Passes the requests of wire/feed.hpp to Feeds and Snapshots, from connections and from lookups.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/feeds/feeds.hpp"
#include "core/feeds/snapshots.hpp"
#include "wire/feed.hpp"
#include "wire/opcodes.hpp"

#include <optional>
#include <string_view>

namespace zabd::core {

[[nodiscard]] inline bool asks_for_subtree(wire::OpCode op, std::string_view body) {
    return op == wire::OpCode::kExists && body.ends_with(wire::kSubtreeMark);
}

class SubtreeRequests {
public:
    /// The references outlive this.
    SubtreeRequests(Feeds& feeds, Snapshots& snapshots) : feeds_(feeds), snapshots_(snapshots) {}

    /// Appends the reply's body to Outputs::bytes.
    [[nodiscard]] wire::ErrorCode answer(Client& client, std::string_view body, Outputs& out);
    /// In the first turn of a lookup. nullopt: its feed has begun, and Feeds::answer() ends it.
    [[nodiscard]] std::optional<SubtreeAnswer> answer(Client& client, const SubtreeQuery& query, Outputs& out);

private:
    Feeds& feeds_;
    Snapshots& snapshots_;
};

}  // namespace zabd::core
