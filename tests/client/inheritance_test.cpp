// Creates that name no ACL, also at a server that does not inherit ACLs itself.
#include "tests/client/support.hpp"

#include <algorithm>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

TEST_CASE("pipelined creates inherit what their parent has at their place in the order", "[operations]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const AclList local{{zabd::wire::kAllPermissions, {"ip", "127.0.0.0/8"}}};
        std::vector<std::pair<std::string, AclList>> expected;
        std::vector<zabd::Zxid> order;
        const auto note = [&order](boost::system::error_code error, const Created& created) {
            CHECK(!error);
            order.push_back(created.stat.czxid);
        };
        const auto create = [&](const std::string& path, const AclList& acl) {
            client.create(path, "", note);
            expected.emplace_back(path, acl);
        };
        const auto succeeds = [](boost::system::error_code error, auto&&...) { CHECK(!error); };
        for (int i = 0; i < 50; ++i) {
            const auto top = "/" + std::to_string(i);
            client.create(top, "", succeeds);
            create(top + "/before", open_acl());
            client.set_acl(top, local, succeeds);
            create(top + "/after", local);
            create(top + "/after/below", local);
            client.multi(Multi().create(top + "/m").create(top + "/m/n"), succeeds);
            create(top + "/m/n/o", local);
        }
        const auto last = co_await client.exists("/49/m/n/o");
        CHECK(last);
        CHECK(order.size() == expected.size());
        CHECK(std::ranges::is_sorted(order));
        for (const auto& [path, acl] : expected) {
            CAPTURE(path);
            const auto found = co_await client.get_acl(path);
            CHECK(found.acl == acl);
        }
    });
}
