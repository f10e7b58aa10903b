#include "core/clients/connection_table.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::core {

TEST_CASE("a session keeps its new owner when its former connection goes", "[core][connections]") {
    constexpr SessionId kSession{7};
    ConnectionTable table;
    auto& former = table.add(ConnectionId{1});
    auto& next = table.add(ConnectionId{2});
    former.session = next.session = kSession;
    former.phase = Client::Phase::kOpen;
    next.phase = Client::Phase::kValidating;
    table.make_owner(former);
    CHECK(table.owner_of(kSession) == &former);
    CHECK(table.session_of(next.id) == kSession);

    former.phase = Client::Phase::kClosing;
    next.phase = Client::Phase::kOpen;
    table.make_owner(next);
    table.remove(former);
    CHECK(table.owner_of(kSession) == &next);
    table.check_invariants();

    table.remove(next);
    CHECK(table.owner_of(kSession) == nullptr);
    CHECK(table.connection_of(kSession) == ConnectionId::kNone);
}

TEST_CASE("a connection that was removed is not found, even if it was the last one found", "[core][connections]") {
    ConnectionTable table;
    for (const auto id : {30U, 10U, 20U}) table.add(ConnectionId{id});
    table.remove(table.at(ConnectionId{20}));
    CHECK(table.find(ConnectionId{20}) == nullptr);
    CHECK(table.in_order() == std::vector{ConnectionId{10}, ConnectionId{30}});
}

}  // namespace zabd::core
