// The end of a wait for a lock (lock_queues.hpp).
#pragma once

#include "wire/requests.hpp"

#include <string>

namespace zabd::core {

/// For the lock watches of `path`, if there are any. Of several for one path, the first counts.
struct LockEvent {
    wire::EventType type{};
    std::string path;
};

}  // namespace zabd::core
