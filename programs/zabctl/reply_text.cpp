#include "programs/zabctl/reply_text.hpp"

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "programs/zabctl/output.hpp"
#include "wire/acl_text.hpp"

#include <boost/locale/utf.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

namespace zabd::zabctl {
namespace {

/// Formats local time as "Sun Nov 22 06:34:14 UTC 2026".
std::string time_text(std::int64_t ms) { return fmt::format("{:%a %b %d %H:%M:%S %Z %Y}", local_time(ms)); }

}  // namespace

std::tm local_time(std::int64_t ms) {
    const auto seconds = static_cast<std::time_t>(ms / 1000);
    std::tm local{};
    ::localtime_r(&seconds, &local);  // cannot fail: the year of every such time fits into an int
    return local;
}

std::string clock_text(std::int64_t ms) { return fmt::format("{:%Y-%m-%d %H:%M:%S %Z}", local_time(ms)); }

Json json_of(const client::Stat& stat) {
    return {{"czxid", hex(stat.czxid.value)},
            {"mzxid", hex(stat.mzxid.value)},
            {"pzxid", hex(stat.pzxid.value)},
            {"ctime", stat.ctime},
            {"mtime", stat.mtime},
            {"version", stat.version},
            {"cversion", stat.cversion},
            {"aversion", stat.aversion},
            {"ephemeralOwner", hex(static_cast<std::uint64_t>(stat.ephemeral_owner))},
            {"dataLength", stat.data_length},
            {"numChildren", stat.num_children}};
}

Json json_of(const client::AclList& acl) {
    auto words = Json::array();
    for (const auto& entry : acl) words.push_back(wire::acl_word(entry));
    return words;
}

Json json_of(const client::Event& event) {
    Json object{{"event", name_of(event.type)}};
    if (event.type == client::EventType::kState) object["state"] = name_of(event.state);
    if (!event.path.empty()) object["path"] = event.path;
    if (event.zxid.value != 0) object["zxid"] = hex(event.zxid.value);
    return object;
}

void put_data(Json& object, std::string_view data) {
    if (is_utf8(data)) {
        object["data"] = data;
    } else {
        object["data_base64"] = base64_of(data);
    }
}

std::string text_of(const client::Stat& stat) {
    return fmt::format(
        "cZxid = {:#x}\nctime = {}\nmZxid = {:#x}\nmtime = {}\npZxid = {:#x}\ncversion = {}\ndataVersion = {}\n"
        "aclVersion = {}\nephemeralOwner = {:#x}\ndataLength = {}\nnumChildren = {}",
        stat.czxid.value, time_text(stat.ctime), stat.mzxid.value, time_text(stat.mtime), stat.pzxid.value,
        stat.cversion, stat.version, stat.aversion, static_cast<std::uint64_t>(stat.ephemeral_owner), stat.data_length,
        stat.num_children);
}

std::string text_of(const client::AclList& acl) {
    std::string text;
    for (const auto& entry : acl) {
        if (!text.empty()) text += '\n';
        text += fmt::format("'{},'{}\n: {}", one_line(entry.id.scheme), one_line(entry.id.id),
                            wire::permission_letters(entry.permissions));
    }
    return text;
}

std::string text_of(const client::Event& event) {
    if (event.type == client::EventType::kState) return fmt::format("connection {}", name_of(event.state));
    if (event.type == client::EventType::kLagged && !event.path.empty())
        return fmt::format("events may be missing, as after a change of an ACL: read again {}", event.path);
    if (event.type == client::EventType::kLagged)
        return "events were dropped because they came too fast: read the nodes again";
    const auto zxid = event.zxid.value == 0 ? std::string() : fmt::format("  zxid {}", hex(event.zxid.value));
    return fmt::format("{} {}{}", name_of(event.type), event.path, zxid);
}

std::string text_of(const std::vector<std::string>& names) { return fmt::format("[{}]", fmt::join(names, ", ")); }

}  // namespace zabd::zabctl
