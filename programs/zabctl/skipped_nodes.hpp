// Collects the nodes that a command could not read, to report them at the end.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace zabd::zabctl {

class SkippedNodes {
public:
    void add(std::string path);
    [[nodiscard]] bool empty() const { return count_ == 0; }
    /// "nodes whose ACL or tenant does not permit reading: ...", with the remedy.
    [[nodiscard]] std::string text() const;
    /// If there are such nodes, throws Failure (kNotAllowed) that names them.
    void report() const;

private:
    std::vector<std::string> first_;
    std::size_t count_ = 0;
};

}  // namespace zabd::zabctl
