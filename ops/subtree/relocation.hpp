// Copies or moves a subtree of any size, as tree.hpp describes. All of it is read and checked before the first write.
// A copy is a state that the subtree had (state_reader.hpp). A move needs no snapshot, because it deletes a node only if
// that equals its copy. A move that has stopped is finished by repeating it (move_record.hpp).
#pragma once

#include "ops/subtree/counters.hpp"
#include "ops/subtree/tree.hpp"
#include "recipes/subtree/batches.hpp"

#include <optional>
#include <string>

namespace zabd::ops::subtree {

inline constexpr const char* kPinPrefix = "zabctl-mv-";

struct Relocation {
    std::string from, to;  // valid paths; `to` is not inside `from`
    bool moves = false;    // the rest is for a move
    bool in_parts = false;
    std::optional<Zxid> czxid{};  // of `from`
    std::string pin{};            // if set, the name for a temporary ephemeral child of `from`: see relocation.cpp
    CounterOptions counters{};    // also for a copy
    bool of_keeper = false;       // only for a copy: the server is ClickHouse Keeper
    bool leaves_open = false;     // also for a copy: see tenant_places.hpp
};

boost::asio::awaitable<Written> relocate(Tree& tree, const Relocation& wanted,
                                         recipes::subtree::Supervision supervision);

}  // namespace zabd::ops::subtree
