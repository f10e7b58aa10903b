#include "server/feed/core_driver.hpp"

#include "tests/catch.hpp"

TEST_CASE("the first batch gives the core the time, which starts it", "[server][driver]") {
    zabd::server::CoreDriver driver;
    driver.open({}, {});
    driver.restore(zabd::core::FilesChecked{false});
    CHECK(driver.outputs().items.empty());

    driver.submit(zabd::core::FilesChecked{false});
    CHECK_FALSE(driver.outputs().items.empty());
    driver.ready().bytes.resize(9 << 20);
    driver.advance();
    CHECK(driver.outputs().items.empty());
    CHECK(driver.outputs().bytes.capacity() < 1 << 20);
}
