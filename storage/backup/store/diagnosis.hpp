// Tells from rclone's messages why it has failed, and what the operator can do.
//
// Source    The error codes of S3 and of Cloud Storage, and the messages of rclone 1.60 and 1.73.
// Effects   none.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>

namespace zabd::backup {

enum class Cause : std::uint8_t {
    kMissing,
    kCold,
    kUndecryptable,  // or the download was cut, for which rclone has the same words
    kForbidden,      // this and kUnknown may concern one object, or all
    kUnknown,
    kStore,  // all objects, but it may pass
    kSetup,  // rclone cannot run
    kStopped,
};

struct Diagnosis {
    Cause cause = Cause::kUnknown;
    std::string text;  // one printable line

    [[nodiscard]] bool may_pass() const { return cause >= Cause::kUndecryptable && cause <= Cause::kStore; }
};

template <class T>
using Diagnosed = std::expected<T, Diagnosis>;

/// `log` is rclone's standard error.
[[nodiscard]] Diagnosis diagnose(std::string_view log, bool encrypted);
/// The files for which `rclone cat` has reported an error.
[[nodiscard]] std::map<std::string, Diagnosis> diagnose_files(std::string_view log, bool encrypted);

}  // namespace zabd::backup
