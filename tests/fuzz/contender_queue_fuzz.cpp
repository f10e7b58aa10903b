// Lines as the names of nodes that come and go: a queue that follows them equals one built from those that are left,
// and reports each contender that a removal unblocks.
#include "base/assert.hpp"
#include "wire/contender_queue.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using State = zabd::wire::Place::State;
    zabd::wire::ContenderQueue queue;
    std::vector<std::string> children;
    for (const auto line : std::views::split(std::string_view(reinterpret_cast<const char*>(data), size), '\n')) {
        const std::string name(line.begin(), line.end());
        if (std::erase(children, name) == 0) {
            children.push_back(name);
            queue.add(name);
            continue;
        }
        auto blocked = children;
        std::erase_if(blocked, [&](const auto& child) { return queue.place_of(child).state != State::kBlocked; });
        const auto unblocked = queue.remove(name);
        for (const auto& child : blocked)
            ZABD_ASSERT(queue.place_of(child).state != State::kGranted || std::ranges::count(unblocked, child) != 0);
    }
    const zabd::wire::ContenderQueue listed(children);
    ZABD_ASSERT(queue.bytes() == listed.bytes());
    for (const auto& child : children) ZABD_ASSERT(queue.place_of(child) == listed.place_of(child));
    return 0;
}
