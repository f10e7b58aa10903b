// A client's use of one queue through wire/place_request.hpp: it enters as a writer, a reader or a lease, under our names,
// Curator's or kazoo's. It waits for its turn, and sometimes gives up. After a lost connection it looks for its nodes.
#pragma once

#include "tests/sim/workload.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

class Contender {
public:
    static constexpr std::string_view kPath = "/queue";  // also ClientRequest::path of all its requests
    static constexpr std::size_t kLeases = 2;

    /// nullopt: it waits for a reply or for its turn.
    [[nodiscard]] std::optional<ClientRequest> next(Random& random);
    void on_reply(wire::OpCode op, wire::ErrorCode error, std::string_view body);
    void on_event(wire::EventType type);
    void on_connection_lost() { state_ = State::kUnsure; }

private:
    enum class State : std::uint8_t { kUnsure, kSynced, kNoQueue, kOut, kIn, kWaits, kNeedsTwin, kLeaves, kAsking };

    [[nodiscard]] static ClientRequest enter(Random& random);
    [[nodiscard]] static ClientRequest change_nodes(const std::vector<std::string>& removed,
                                                    const std::string& created);
    void on_place(std::string_view body);

    State state_ = State::kUnsure;
    std::vector<std::string> nodes_;  // paths: the contender, and its twin if it has one
    std::string better_twin_;
};

}  // namespace zabd::sim
