#include "base/system/descriptor.hpp"

#include "tests/catch.hpp"

#include <cerrno>

namespace zabd {
namespace {

Descriptor open_null_device() { return Descriptor(::open("/dev/null", O_RDONLY)); }
bool descriptor_is_open(int number) { return ::fcntl(number, F_GETFD) >= 0; }

TEST_CASE("a descriptor is closed by its last owner", "[descriptor]") {
    auto first = open_null_device();
    const int number = first.get();
    {
        const Descriptor second(std::move(first));
        first = {};
        CHECK(descriptor_is_open(number));
    }
    CHECK_FALSE(descriptor_is_open(number));
}

TEST_CASE("a descriptor that is closed or replaced ends at once", "[descriptor]") {
    auto descriptor = open_null_device();
    const int number = descriptor.get();
    SECTION("closed") { descriptor.close(); }
    SECTION("replaced") { descriptor = {}; }
    CHECK_FALSE(descriptor.valid());
    CHECK_FALSE(descriptor_is_open(number));
}

TEST_CASE("a released descriptor stays open", "[descriptor]") {
    const Descriptor next(open_null_device().release());
    CHECK(descriptor_is_open(next.get()));
}

TEST_CASE("a duplicate outlives its original, and is closed on exec", "[descriptor]") {
    const auto duplicate = Descriptor::duplicate_of(open_null_device().get());
    CHECK(::fcntl(duplicate.get(), F_GETFD) == FD_CLOEXEC);
}

TEST_CASE("a failed call gives an invalid descriptor and keeps its errno", "[descriptor]") {
    const bool valid = Descriptor(::open("", O_RDONLY)).valid();
    const int error = errno;
    CHECK_FALSE(valid);
    CHECK(error == ENOENT);
}

}  // namespace
}  // namespace zabd
