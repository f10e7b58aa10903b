// The servers of a degraded run. Times are the product's defaults; sizes are scaled down, so that a run stays cheap.
#pragma once

#include "tests/sim/server.hpp"

#include <cstdint>

namespace zabd::sim::degraded {

/// Divides buffers, bandwidths, windows, large writes and the number of requests in flight.
inline constexpr std::uint64_t kScale = 64;

/// The smallest window of writes in flight, per member.
inline constexpr std::uint64_t kWriteWindowBytes = (256 << 10) / kScale;
inline constexpr std::uint64_t kSyncBytesMax = (4 << 20) / kScale;
inline constexpr Mesh::Buffers kLinkBuffers{.socket_bytes = (4 << 20) / kScale, .relieved_bytes = (256 << 10) / kScale};

inline constexpr Duration kTickTime = seconds(2);
inline constexpr Duration kSyncLimit = 5 * kTickTime;
inline constexpr Duration kSilence = milliseconds(700);

/// Without the members.
[[nodiscard]] inline ServerOptions scaled_server() {
    ServerOptions options;
    auto& core = options.core;
    ZABD_ASSERT(core.zab.tick == kTickTime);
    ZABD_ASSERT(core.zab.tick * core.zab.sync_limit == kSyncLimit);
    ZABD_ASSERT(core.zab.silence == kSilence);
    core.write_window_bytes = kWriteWindowBytes;
    core.outstanding_max /= kScale;
    core.client_queue_bytes_max /= kScale;
    core.in_flight_bytes_max /= kScale;
    core.zab.window_bytes_max /= kScale;
    core.zab.link_credit_bytes /= kScale;
    core.prepare.extended_types = true;
    core.image_interval = Millis(200);
    options.sync_bytes_max = kSyncBytesMax;
    options.store.segment_bytes = 8 * kSyncBytesMax;
    options.store.retain_bytes = 4 * options.store.segment_bytes;
    options.store.member = true;
    return options;
}

}  // namespace zabd::sim::degraded
