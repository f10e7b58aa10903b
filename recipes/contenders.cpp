#include "recipes/contenders.hpp"

#include "base/assert.hpp"
#include "wire/contenders.hpp"

namespace zabd::recipes {

std::string new_twin_name(Purpose purpose) {
    return std::string(base_name(Flavor::kKazoo, purpose)).append(wire::kFirstPlace);
}

std::string_view base_name(Flavor flavor, Purpose purpose) {
    const bool kazoo = flavor == Flavor::kKazoo;
    switch (purpose) {
        case Purpose::kLock: return kazoo ? "__lock__" : "lock-";
        case Purpose::kRead: return kazoo ? "__rlock__" : "__READ__";
        case Purpose::kWrite: return kazoo ? "__lock__" : "__WRIT__";
        case Purpose::kLatch: return kazoo ? "__lock__" : "latch-";
    }
    ZABD_ASSERT(false);
    return {};
}

}  // namespace zabd::recipes
