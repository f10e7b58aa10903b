// With rclone's local remote. tests/e2e/test_backup_stores.py has the faults.
#include "storage/backup/store/open.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <fstream>

namespace zabd::backup {
namespace {

struct LocalRemote {
    storage::TemporaryDirectory directory;
    std::string address = "rclone::local:" + (directory.path() / "objects").string();

    [[nodiscard]] StoreOptions with(const std::string& variables) const {
        std::ofstream(directory.path() / "env") << variables;
        return {.staging = directory.path(), .environment_file = directory.path() / "env"};
    }
};

}  // namespace

TEST_CASE_METHOD(LocalRemote, "a store is not proved for files that nobody could read together", "[rclone]") {
    const auto encrypted = "crypt+" + address;
    const auto right = with("ZABD_CRYPT_PASSWORD=the right password");
    REQUIRE(prove_store(encrypted, right));
    CHECK(std::filesystem::is_empty(directory.path() / "objects"));
    const std::string name = "20261123T150000.123Z-0000000200000007-1.log.gz";
    std::ofstream(directory.path() / name) << "content";
    REQUIRE(open_store(encrypted, right)->put(name));
    CHECK(prove_store(encrypted, right));

    const auto plain = prove_store(address, right);
    CHECK((!plain && plain.error().where.contains("Put crypt+ before it")));
    const auto wrong = prove_store(encrypted, with("ZABD_CRYPT_PASSWORD=another password"));
    CHECK((!wrong && wrong.error().where.contains("has another password")));
}

}  // namespace zabd::backup
