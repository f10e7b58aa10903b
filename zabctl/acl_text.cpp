#include "zabctl/acl_text.hpp"

#include "wire/acl_text.hpp"
#include "zabctl/command_failure.hpp"

#include <boost/algorithm/string/split.hpp>
#include <fmt/format.h>

#include <vector>

namespace zabd::zabctl {
namespace {

client::Acl parse_entry(const std::string& word) {
    const auto parts = wire::split_acl_word(word);
    if (!parts) {
        throw Failure(kUsage,
                      fmt::format("'{}' is not an ACL; expected scheme:id:cdrwa, such as world:anyone:r", word));
    }
    const auto permissions = wire::parse_permissions(parts->letters);
    if (!permissions) {
        const char unknown = parts->letters.at(parts->letters.find_first_not_of(wire::kPermissionLetters));
        throw Failure(kUsage, fmt::format("'{}' in '{}' is not one of the permissions cdrwa", unknown, word));
    }
    return {*permissions, parts->id};
}

}  // namespace

client::AclList parse_acl(std::string_view text) {
    std::vector<std::string> words;
    boost::algorithm::split(words, text, [](char c) { return c == ','; });
    client::AclList acl;
    for (const auto& word : words) acl.push_back(parse_entry(word));
    return acl;
}

}  // namespace zabd::zabctl
