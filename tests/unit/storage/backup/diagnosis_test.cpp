#include "storage/backup/store/diagnosis.hpp"

#include "tests/catch.hpp"

namespace zabd::backup {

TEST_CASE("each error of rclone cat belongs to its file", "[diagnosis]") {
    const auto files = diagnose_files(
        "2027/01/09 05:00:00 ERROR : a: Failed to open: Object in GLACIER, restore first: bucket=\"b\", key=\"a\"\n"
        "2027/01/09 05:00:00 ERROR : b: Failed to open: AccessDenied: User is not authorized to perform: kms:Decrypt\n"
        "\tstatus code: 403, request id: 17, host id: 18\n"
        "2027/01/09 05:00:00 ERROR : c: Failed to open: operation error S3: GetObject, StatusCode: 404, NoSuchKey: \n"
        "2027/01/09 05:00:00 ERROR : d: Failed to send to output: failed to authenticate decrypted block\n"
        "2027/01/09 05:00:00 NOTICE: Failed to cat with 4 errors\n",
        true);
    REQUIRE(files.size() == 4);
    CHECK(files.at("a").cause == Cause::kCold);
    CHECK(files.at("b").cause == Cause::kForbidden);
    CHECK(files.at("b").text.ends_with(
        "status code: 403. Enable the bucket's KMS key, and allow kms:GenerateDataKey and kms:Decrypt with it"));
    CHECK(files.at("c").cause == Cause::kMissing);
    CHECK(files.at("d").cause == Cause::kUndecryptable);
}

TEST_CASE("a last message that only counts errors does not hide their cause", "[diagnosis]") {
    const auto found = diagnose(
        "2027/01/09 05:00:00 ERROR : a: Couldn't delete: ExpiredToken: The provided token has expired.\n"
        "2027/01/09 05:00:00 Failed to delete with 2 errors: last error was: failed to delete 1 files\n",
        false);
    CHECK(found.cause == Cause::kStore);
    CHECK(found.text.contains("Renew AWS_SESSION_TOKEN"));
}

}  // namespace zabd::backup
