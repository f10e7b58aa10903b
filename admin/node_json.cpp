#include "admin/node_json.hpp"

#include "admin/json_text.hpp"
#include "base/text.hpp"
#include "wire/acl_text.hpp"
#include "znode/path.hpp"

#include <fmt/compile.h>

#include <algorithm>
#include <cstdint>

namespace zabd::admin {
namespace {

/// Anything that may need escaping goes through the library.
std::string string_text(std::string_view text) {
    const auto is_plain = [](unsigned char c) { return c >= ' ' && c < 0x7f && c != '"' && c != '\\'; };
    if (!std::ranges::all_of(text, is_plain)) return json_text(text);
    std::string quoted(text.size() + 2, '"');
    text.copy(quoted.data() + 1, text.size());
    return quoted;
}

std::string cursor_text(std::string_view cursor) {
    return cursor.empty() ? "null" : string_text(encode_value(cursor, Format::kHex, cursor.size()).value);
}

/// The members that all forms of a node have.
struct KindTexts {
    explicit KindTexts(const core::NodeView& node) {
        using enum znode::Kind;
        if (!node.readable) return;
        switch (node.kind) {
            case kPersistent: kind = R"("persistent")"; break;
            case kEphemeral: kind = R"("ephemeral")"; break;
            case kContainer: kind = R"("container")"; break;
            case kTtl: kind = R"("ttl")"; break;
        }
        if (node.kind == kTtl) ttl_ms = std::to_string(node.ttl_ms);
        if (node.kind == kEphemeral) session = string_text(hex(SessionId{node.stat.ephemeral_owner}));
    }

    std::string_view kind = "null";
    std::string session = "null";
    std::string ttl_ms = "null";
};

std::string stat_or_null(const core::NodeView& node) { return node.readable ? stat_text(node.stat) : "null"; }

std::string data_or_null(const core::NodeView& node, DataShown shown) {
    return node.readable && !node.data.null() ? data_text(node.data.view(), shown) : "null";
}

}  // namespace

std::string stat_text(const wire::Stat& stat) {
    return fmt::format(
        FMT_COMPILE(
            R"({{"aversion":{},"ctime_ms":{},"cversion":{},"czxid":"{}","data_length":{},)"
            R"("ephemeral_owner":"{}","mtime_ms":{},"mzxid":"{}","num_children":{},"pzxid":"{}","version":{}}})"),
        stat.aversion, stat.ctime, stat.cversion, hex(stat.czxid), stat.data_length,
        hex(SessionId{stat.ephemeral_owner}), stat.mtime, hex(stat.mzxid), stat.num_children, hex(stat.pzxid),
        stat.version);
}

std::string acl_text(const wire::AclList& acl) {
    std::string text = "[";
    for (const auto& [permissions, id] : acl)
        text += fmt::format(FMT_COMPILE(R"({}{{"id":{},"perms":"{}","scheme":{}}})"), text.size() > 1 ? "," : "",
                            string_text(id.id), wire::permission_letters(permissions), string_text(id.scheme));
    text += ']';
    return text;
}

std::string data_text(std::string_view data, DataShown shown) {
    auto encoded = encode_value(data, shown.format, shown.bytes_max);
    encoded.value = string_text(encoded.value);
    return fmt::format(FMT_COMPILE(R"({{"format":"{}","size":{},"truncated":{},"value":{}}})"), name_of(encoded.format),
                       encoded.size, encoded.truncated, encoded.value);
}

std::string written_text(std::string_view path, const wire::Stat& stat) {
    return fmt::format(FMT_COMPILE(R"({{"path":{},"stat":{}}})"), string_text(path), stat_text(stat));
}

std::string export_line(const core::NodeView& node, std::optional<DataShown> data, bool with_acl) {
    const KindTexts texts(node);
    std::string line = "{";
    if (with_acl) line.append(R"("acl":)").append(acl_text(node.acl)).append(",");
    if (data) line.append(R"("data":)").append(data_or_null(node, *data)).append(",");
    line += fmt::format(FMT_COMPILE(R"("kind":{},"path":{},"session":{},"stat":{},"ttl_ms":{}}})"), texts.kind,
                        string_text(node.path), texts.session, stat_or_null(node), texts.ttl_ms);
    line += '\n';
    return line;
}

void ItemPage::add(const core::NodeView& node) {
    const KindTexts texts(node);
    const auto& stat = node.stat;
    const auto number = [&](std::int64_t value) { return node.readable ? std::to_string(value) : "null"; };
    if (size_++ != 0) items_ += ',';
    items_ +=
        fmt::format(FMT_COMPILE(R"({{"ctime_ms":{},"czxid":{},"data_length":{},"kind":{},"mtime_ms":{},"name":{},)"
                                R"("num_children":{},"path":{},"readable":{},"session":{},"ttl_ms":{},"version":{}}})"),
                    number(stat.ctime), node.readable ? string_text(hex(stat.czxid)) : "null", number(stat.data_length),
                    texts.kind, number(stat.mtime), string_text(znode::base_name(node.path)), number(stat.num_children),
                    string_text(node.path), node.readable, texts.session, texts.ttl_ms, number(stat.version));
}

std::string ItemPage::as_children_of(const core::NodeView& node, DataShown data, const Children& children) const {
    const KindTexts texts(node);
    const auto matching = children.matching ? fmt::format(FMT_COMPILE(R"("matching":{},)"), *children.matching) : "";
    return fmt::format(
        FMT_COMPILE(R"({{"acl":{},"children":{{"items":[{}],{}"next":{},"total":{}}},"data":{},"kind":{},)"
                    R"("name":{},"path":{},"readable":{},"session":{},"stat":{},"ttl_ms":{}}})"),
        acl_text(node.acl), items_, matching, cursor_text(children.cursor), children.total, data_or_null(node, data),
        texts.kind, string_text(node.path == "/" ? "/" : znode::base_name(node.path)), string_text(node.path),
        node.readable, texts.session, stat_or_null(node), texts.ttl_ms);
}

std::string ItemPage::as_result_of(const Search& search) const {
    return fmt::format(FMT_COMPILE(R"({{"below":{},{}"matches":[{}],"next":{},"scanned":{}}})"),
                       string_text(search.below), search.hidden_by_acls ? R"("hidden_by_acls":true,)" : "", items_,
                       cursor_text(search.cursor), search.scanned);
}

}  // namespace zabd::admin
