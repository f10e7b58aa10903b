#include "programs/zabctl/skipped_nodes.hpp"

#include "programs/zabctl/command_failure.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace zabd::zabctl {

void SkippedNodes::add(std::string path) {
    constexpr std::size_t kNamedPaths = 20;
    if (++count_ <= kNamedPaths) first_.push_back(std::move(path));
}

std::string SkippedNodes::text() const {
    const auto more = count_ > first_.size() ? fmt::format(" and {} more", count_ - first_.size()) : std::string();
    return fmt::format(
        "nodes whose ACL or tenant does not permit reading: {}{}; --auth scheme:credentials or `addauth` adds an "
        "identity",
        fmt::join(first_, ", "), more);
}

void SkippedNodes::report() const {
    if (count_ != 0) throw Failure(kNotAllowed, "skipped " + text());
}

}  // namespace zabd::zabctl
