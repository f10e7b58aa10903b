// The archive's place and credentials in the directory of `zabd init`.
//
// The password of an encrypted bucket has a file of its own, because people rewrite store.env for new credentials.
#pragma once

#include "programs/setup/files.hpp"
#include "programs/setup/properties_text.hpp"

#include <ostream>
#include <string>

namespace zabd::setup {

inline constexpr auto kArchivePasswordFile = "archive-password";

/// `place`: a directory or a bucket; may be empty.
Result<void> check_archive(const std::string& place);
/// Names it in zoo.cfg. Takes the credentials that the directory lacks from the environment, and creates a password.
Result<void> set_archive(const Path& directory, const std::string& place, std::ostream& out);
/// The store.env of a bundle.
Result<std::string> store_environment(const Path& directory, const PropertiesText& settings);
/// With the store.env of a bundle. It only warns, and takes at most some seconds, because this may be no member.
void try_bucket(const std::string& bucket, const Path& environment_file, std::ostream& out);

}  // namespace zabd::setup
