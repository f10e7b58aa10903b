#include "session/read_only_mode.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::session {

TEST_CASE("readers outlast read-only mode, and expire at their last deadlines", "[session][read-only]") {
    const auto at = [](int ms) { return Instant{Millis(ms)}; };
    ReadOnlyMode mode;
    mode.begin();
    for (const auto id : {3, 1, 2, 4}) mode.keep_reader(static_cast<SessionId>(id), at(100));
    mode.keep_reader(SessionId{2}, at(200));
    mode.end();
    CHECK(mode.remove_reader(SessionId{4}));
    CHECK_FALSE(mode.remove_reader(SessionId{4}));
    CHECK(mode.expire_readers(at(99)).empty());
    CHECK(mode.expire_readers(at(100)) == std::vector{SessionId{1}, SessionId{3}});
    CHECK_FALSE(mode.is_reader(SessionId{1}));
    CHECK(mode.is_reader(SessionId{2}));
}

}  // namespace zabd::session
