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

void append_export_line(std::string& text, std::string_view root, const wire::SubtreeNode& node,
                        std::optional<DataShown> data, bool with_acl, std::string_view tenant) {
    const core::NodeView view{wire::absolute_path(root, node.path), node.readable, node.stat,
                              znode::kind_of(node.owner), znode::ttl_of(node.owner)};
    const KindTexts texts(view);
    text += '{';
    if (with_acl) text.append(R"("acl":)").append(acl_text(node.acl)).append(",");
    if (data) text.append(R"("data":)").append(node.data ? data_text(*node.data, *data) : "null").append(",");
    text.append(R"("kind":)").append(texts.kind).append(R"(,"path":)").append(string_text(view.path));
    text.append(R"(,"session":)").append(texts.session).append(R"(,"stat":)").append(stat_or_null(view));
    if (!tenant.empty()) text.append(R"(,"tenant":)").append(string_text(tenant));
    text.append(R"(,"ttl_ms":)").append(texts.ttl_ms).append("}\n");
}

std::string node_event_text(std::string_view path, std::string_view type) {
    return fmt::format(FMT_COMPILE(R"({{"path":{},"type":"{}"}})"), string_text(path), type);
}

std::string change_text(std::string_view root, const wire::FeedChange& change, Format format) {
    const auto path = string_text(wire::absolute_path(root, change.path));
    const auto data = change.data ? data_text(*change.data, {format, SIZE_MAX}) : "null";
    const auto session = change.ephemeral_owner == 0 ? "null" : string_text(hex(SessionId{change.ephemeral_owner}));
    switch (change.type) {
        case wire::ChangeType::kCreated:
        case wire::ChangeType::kCreatedUnreadable:
            return fmt::format(FMT_COMPILE(R"({{"data":{},"path":{},"readable":{},"session":{},"type":"created"}})"),
                               data, path, change.type == wire::ChangeType::kCreated, session);
        case wire::ChangeType::kChanged:
            return fmt::format(FMT_COMPILE(R"({{"data":{},"path":{},"type":"changed","version":{}}})"), data, path,
                               change.version);
        case wire::ChangeType::kDeleted: return fmt::format(FMT_COMPILE(R"({{"path":{},"type":"deleted"}})"), path);
        case wire::ChangeType::kReadAgain: break;
    }
    return fmt::format(FMT_COMPILE(R"({{"path":{},"type":"read_again"}})"), path);
}

std::string transaction_text(const wire::FeedChange& first, std::string_view position, std::string_view changes) {
    return fmt::format(FMT_COMPILE(R"({{"changes":[{}],"position":"{}","time_ms":{},"zxid":"{}"}})"), changes, position,
                       first.time_ms, hex(first.zxid));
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
