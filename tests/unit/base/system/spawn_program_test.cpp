#include "base/system/spawn_program.hpp"

#include "base/system/descriptor.hpp"
#include "base/system/text_file.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <sys/wait.h>

#include <cerrno>

namespace zabd {
namespace {

TEST_CASE("a program gets its environment, directory and descriptors, and no others", "[spawn]") {
    const storage::TemporaryDirectory directory;
    const auto log = directory.path() / "log";
    const Descriptor inheritable(::open("/dev/null", O_RDONLY));
    const auto process =
        spawn_program({.arguments = {"sh", "-c", R"(echo "$A"; [ -f log ] && echo here >&2; [ ! -e "/proc/$$/fd/$0" ])",
                                     std::to_string(inheritable.get())},
                       .environment = std::vector<std::string>{"A=b"},
                       .redirections = {{STDOUT_FILENO, log}, {STDERR_FILENO, STDOUT_FILENO}},
                       .close_from = STDERR_FILENO + 1,
                       .directory = directory.path()});
    REQUIRE(process);
    int status = -1;
    REQUIRE(::waitpid(*process, &status, 0) == *process);
    CHECK(status == 0);
    CHECK(read_text(log).value() == "b\nhere\n");
}

TEST_CASE("a missing program is reported by its errno", "[spawn]") {
    CHECK(spawn_program({.arguments = {"/no/such/program"}}) == std::unexpected(ENOENT));
}

}  // namespace
}  // namespace zabd
