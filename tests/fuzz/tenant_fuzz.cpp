// Any text as a tenant's record: its subtree is a path or missing, and what has parsed reads back the same.
#include "base/assert.hpp"
#include "znode/tenant.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd::znode;
    const auto [tenant, fault] = parse_tenant("team", {reinterpret_cast<const char*>(data), size});
    if (tenant.subtree.empty()) {
        ZABD_ASSERT(fault);
        return 0;
    }
    ZABD_ASSERT(valid_path(tenant.subtree));
    const auto again = parse_tenant("team", text_of(tenant));
    ZABD_ASSERT(!again.fault);
    ZABD_ASSERT(again.tenant == tenant);
    return 0;
}
