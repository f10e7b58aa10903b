// Converts a complete state to images, from which a new checkpoint is made.
#pragma once

#include "base/state_images.hpp"
#include "session/table.hpp"
#include "znode/apply.hpp"

#include <functional>

namespace zabd::core {

/// A part of a state ends when it has about so many bytes, however few its nodes are.
inline constexpr std::uint64_t kImageBytesPerPart = 1 << 20;

using ImagesVisitor = std::function<void(StateImages)>;

/// Passes the state to `visit` in parts. It is complete up to `zxid` only when all parts are there.
void visit_full_state(const znode::State& state, const session::Table& sessions, Zxid zxid, const ImagesVisitor& visit);

}  // namespace zabd::core
