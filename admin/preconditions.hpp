// Entity tags, and the headers If-Match and If-None-Match (RFC 9110, sections 8.8.3 and 13).
//
// Format    A node's tag is "czxid-version-aversion-variant" in hexadecimal, and is the same at every member. A read
//           compares the whole tag. A write compares what the leader can check atomically: the czxid and one version.
// Effects   none. Threads: any.
#pragma once

#include "base/ids.hpp"
#include "net/http/http.hpp"
#include "wire/stat.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

/// For the node's data alone.
void add_entity_tag(http::Response& response, const wire::Stat& stat);
/// For a response whose body may change while the stat does not, as with a list of children.
void add_entity_tag_of_body(http::Response& response, const wire::Stat& stat);
/// Has only the czxid and the two versions. nullopt: the tag is weak, or not one of a node.
[[nodiscard]] std::optional<wire::Stat> stat_in_tag(std::string_view tag);

struct Preconditions {
    /// Tags as they were sent, or a single "*". Empty: there is no such header.
    std::vector<std::string> match{};
    std::vector<std::string> none_match{};

    /// Throws BadRequest if a header is malformed.
    [[nodiscard]] static Preconditions of(const http::Request& request);
    [[nodiscard]] bool empty() const { return match.empty() && none_match.empty(); }

    /// For a resource that exists. `is_current` gets strong tags.
    using IsCurrent = std::function<bool(std::string_view tag)>;
    [[nodiscard]] bool match_holds(const IsCurrent& is_current) const;
    [[nodiscard]] bool none_match_holds(const IsCurrent& is_current) const;

    /// Turns a successful response into 412 or 304 if its ETag fails a condition.
    void apply_to_read(http::Response& response) const;
};

[[nodiscard]] http::Response precondition_failed_reply();

}  // namespace zabd::admin
