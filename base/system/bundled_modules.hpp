// The relocatable archive (scripts/tarball) brings its own OpenSSL and Cyrus SASL. They would look for their modules at
// Debian's paths, where another system has none, or those of another version. Their environment variables are no
// remedy, because child programs would inherit them.
#pragma once

#include <dlfcn.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <string_view>

namespace zabd {

/// The directory `zabd-modules/KIND` beside the shared library that defines `function`. None: the library is the
/// system's, and finds its modules itself.
template <class Function>
std::optional<std::string> bundled_modules(Function* function, std::string_view kind) {
    Dl_info library{};
    if (::dladdr(reinterpret_cast<void*>(function), &library) == 0) return std::nullopt;
    std::string path = library.dli_fname;
    if (!path.starts_with('/')) return std::nullopt;  // never load code from the working directory
    path.erase(path.rfind('/')).append("/zabd-modules/").append(kind);
    if (::access(path.c_str(), X_OK) != 0) return std::nullopt;
    return path;
}

}  // namespace zabd
