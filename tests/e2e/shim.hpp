// What the libraries share that tests preload into a program.
#pragma once

#include <dlfcn.h>
#include <unistd.h>

#include <string>

namespace zabd::shim {

/// The function that the program would have called.
template <class Function>
Function* next_of(const char* name) {
    return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

/// Empty if it is unknown.
inline std::string path_of(int descriptor) {
    char path[4096];
    const auto size = ::readlink(("/proc/self/fd/" + std::to_string(descriptor)).c_str(), path, sizeof path);
    return {path, size > 0 ? static_cast<std::size_t>(size) : 0};
}

}  // namespace zabd::shim
