// The address of a store that rclone reaches, and how rclone is told of it.
//
// Format    s3://BUCKET/PREFIX, or rclone:REMOTE:PATH for a remote of rclone's configuration. `crypt+` before either
//           adds rclone's encryption. It is part of the address so that a missing password is an error.
// Rules     An address has no credentials, because logs and the list of processes show it.
// Errors    ErrorKind::kBadConfig. The text continues the address, and does not repeat it.
#pragma once

#include "base/result.hpp"
#include "storage/backup/store/environment.hpp"

#include <string>
#include <string_view>

namespace zabd::backup {

class RemoteAddress {
public:
    static constexpr const char* kEncrypted = ":crypt:";  // rclone's argument with crypt+
    /// In plain text. rclone's own variable must be obscured, and turns most plain passwords into very weak ones.
    static constexpr const char* kPassword = "ZABD_CRYPT_PASSWORD";

    /// Whether the text has a scheme, even an unknown one, and so is no path.
    [[nodiscard]] static bool is_meant(const std::string& text);
    static Result<RemoteAddress> parse(std::string_view text);

    /// Adds what rclone needs to its environment.
    Result<void> prepare(Variables& variables) const;

    /// rclone's argument for what lies below any encryption. A file's name can be appended.
    [[nodiscard]] const std::string& remote() const { return remote_; }
    [[nodiscard]] bool is_s3() const { return is_s3_; }
    [[nodiscard]] bool encrypted() const { return encrypted_; }

private:
    std::string remote_;
    bool is_s3_ = false;
    bool encrypted_ = false;
};

}  // namespace zabd::backup
