// The arguments of a program that is to be started.
#pragma once

#include <string>
#include <vector>

namespace zabd {

/// As posix_spawn() takes them, with a null at the end. They point into `arguments`.
[[nodiscard]] inline std::vector<char*> argument_pointers(std::vector<std::string>& arguments) {
    std::vector<char*> pointers;
    pointers.reserve(arguments.size() + 1);
    for (auto& argument : arguments) pointers.push_back(argument.data());
    pointers.push_back(nullptr);
    return pointers;
}

}  // namespace zabd
