#include "ops/subtree/export_reader.hpp"

#include "base/base64.hpp"
#include "base/number.hpp"
#include "base/suggestions.hpp"
#include "base/text.hpp"
#include "ops/subtree/node_steps.hpp"
#include "wire/acl_text.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <stdexcept>
#include <utility>

namespace zabd::ops::subtree {
namespace {

using nlohmann::json;

constexpr std::size_t kFieldsNamedMax = 8;  // in a warning

/// Does not leave this file.
struct BadLine : std::runtime_error {
    using std::runtime_error::runtime_error;
};

const json& member_of(const json& object, const char* name, json::value_t type) {
    const auto found = object.find(name);
    if (found == object.end() || found->type() != type)
        throw BadLine(fmt::format("\"{}\" is missing, or is no {}", name, json(type).type_name()));
    return *found;
}

const std::string& string_of(const json& object, const char* name) {
    return member_of(object, name, json::value_t::string).get_ref<const std::string&>();
}

bool flag_of(const json& object, const char* name) {
    return object.contains(name) && member_of(object, name, json::value_t::boolean).get<bool>();
}

template <class Integer>
Integer integer_of(const json& object, const char* name) {
    const auto found = object.find(name);
    const auto number =
        found != object.end() && found->is_number() ? parse_number<Integer>(found->dump()) : std::nullopt;
    if (!number)
        throw BadLine(fmt::format("\"{}\" is missing, or is no integer of {} bits", name, 8 * sizeof(Integer)));
    return *number;
}

Zxid zxid_in(const json& stat, const char* name) {
    const auto value = parse_hex(string_of(stat, name));
    if (!value) throw BadLine(fmt::format("\"{}\" is no zxid, such as 0x200000007", name));
    return Zxid{*value};
}

wire::Stat stat_in(const json& stat) {
    return {.czxid = zxid_in(stat, "czxid"),
            .mzxid = zxid_in(stat, "mzxid"),
            .ctime = integer_of<std::int64_t>(stat, "ctime_ms"),
            .mtime = integer_of<std::int64_t>(stat, "mtime_ms"),
            .version = integer_of<std::int32_t>(stat, "version"),
            .aversion = integer_of<std::int32_t>(stat, "aversion"),
            .pzxid = zxid_in(stat, "pzxid")};
}

std::string decoded(const std::string& value, std::string_view format) {
    if (format == "text" || format == "json") return value;
    if (format != "base64" && format != "hex")
        throw BadLine(fmt::format("unknown format of data: '{}'", printable(format)));
    auto bytes = format == "hex" ? from_hex(value) : from_base64(value);
    if (!bytes) throw BadLine(fmt::format("the data is not {}", format));
    return std::move(*bytes);
}

std::int32_t permissions_in(std::string_view letters) {
    const auto permissions = wire::parse_permissions(letters);
    if (!permissions) throw BadLine(fmt::format("'{}' are not permissions of cdrwa", printable(letters)));
    return *permissions;
}

wire::Acl acl_of_word(const json& entry) {
    const auto word = wire::split_acl_word(entry.is_string() ? entry.get<std::string>() : std::string());
    if (!word) throw BadLine("an entry of the ACL is not scheme:id:cdrwa");
    return {permissions_in(word->letters), word->id};
}

wire::Acl acl_of_object(const json& entry) {
    return {permissions_in(string_of(entry, "perms")), {string_of(entry, "scheme"), string_of(entry, "id")}};
}

wire::AclList acl_in(const json& line, wire::Acl (*parse)(const json&)) {
    wire::AclList acl;
    std::ranges::transform(member_of(line, "acl", json::value_t::array), std::back_inserter(acl), parse);
    if (acl.empty()) throw BadLine("the ACL is empty");
    return acl;
}

void check_path(const std::string& path) {
    if (!znode::valid_path(path))
        throw BadLine(fmt::format("'{}' is not a valid path{}", printable(path),
                                  path.starts_with('/') ? "" : ": it must begin with /"));
}

std::optional<znode::Kind> kind_named(const std::string& name) {
    if (name == "persistent") return znode::Kind::kPersistent;
    if (name == "ephemeral") return znode::Kind::kEphemeral;
    if (name == "container") return znode::Kind::kContainer;
    if (name == "ttl") return znode::Kind::kTtl;
    return std::nullopt;
}

void read_kind(const json& line, ExportedNode& node) {
    const auto& name = string_of(line, "kind");
    const auto kind = kind_named(name);
    if (!kind) throw BadLine(fmt::format("unknown kind of node: '{}'", printable(name)));
    node.kind = *kind;
    if (node.kind == znode::Kind::kTtl) {
        node.ttl_ms = member_of(line, "ttl_ms", json::value_t::number_unsigned).get<std::int64_t>();
        if (node.ttl_ms <= 0 || node.ttl_ms > znode::kTtlMsMax) throw BadLine("\"ttl_ms\" is out of range");
    }
}

/// Earlier releases ignored the field, so another type is no error.
void read_tenant(const json& line, ExportedNode& node) {
    if (const auto name = line.find("tenant"); name != line.end() && name->is_string())
        node.tenant = name->get<std::string>();
}

bool resembles_acl(const json& value) {
    if (!value.is_array() || value.empty() || !value.front().is_string()) return false;
    const auto word = wire::split_acl_word(value.front().get_ref<const std::string&>());
    return word && wire::parse_permissions(word->letters);
}

/// The missing field that an unknown one seems to stand for, if any. The value counts too, because the names are short:
/// "link" is as close to "kind" as "kidn" is.
std::string misspelt_field(const json& line, const std::string& name, const json& value) {
    std::vector<std::string> missing;
    if (!line.contains("data") && !line.contains("data_base64") && !flag_of(line, "null")) {
        if (lowered(name) == "value") return "data";
        if (name.ends_with("b64") || name.ends_with("base64")) return "data_base64";
        if (value.is_string()) missing = {"data", "data_base64"};
        if (value.is_boolean()) missing = {"null"};
    }
    if (!line.contains("acl") && resembles_acl(value)) return "acl";
    for (const auto* field : {"path", "acl"})
        if (!line.contains(field)) missing.emplace_back(field);
    if (!line.contains("kind") && value.is_string() && kind_named(value.get<std::string>()))
        missing.emplace_back("kind");
    return closest_name(name, missing);
}

/// Adds the fields without an effect to `ignored`. All fields but the path have a default, so a misspelt one would
/// empty the node or change its protection.
void check_fields(const json& line, std::set<std::string>& ignored) {
    constexpr std::array kFields{"path",        "data",     "data_base64", "null",
                                 "acl",         "kind",     "ttl_ms",      "sequence_counter",
                                 "source_stat", "end_line", "tenant"};
    const auto ignore = [&](std::string_view name) {
        if (ignored.size() <= kFieldsNamedMax) ignored.insert(printable(name));
    };
    for (const auto& field : line.items()) {
        if (std::ranges::count(kFields, field.key()) != 0) continue;
        if (const auto meant = misspelt_field(line, field.key(), field.value()); !meant.empty())
            throw BadLine(fmt::format(R"(unknown field "{}": write "{}")", printable(field.key()), meant));
        ignore(field.key());
    }
    if (line.contains("data") && line.contains("data_base64")) ignore("data (beside data_base64)");
    if (line.contains("ttl_ms") && !line.contains("kind")) ignore(R"(ttl_ms (without "kind":"ttl"))");
}

ExportedNode node_of_zabctl(const json& line) {
    ExportedNode node{.path = string_of(line, "path"), .data = "", .acl = wire::parent_acl()};
    if (node.path == "/") node.path.clear();
    if (!node.path.empty()) check_path(node.path);
    if (line.contains("data")) node.data = string_of(line, "data");
    if (line.contains("data_base64")) node.data = decoded(string_of(line, "data_base64"), "base64");
    if (flag_of(line, "null") && node.data->empty()) node.data.reset();
    node.lacks_data = node.data && !line.contains("data") && !line.contains("data_base64");
    node.lacks_acl = !line.contains("acl") || line.at("acl") == json::array();
    if (!node.lacks_acl) node.acl = acl_in(line, acl_of_word);
    if (line.contains("kind")) read_kind(line, node);
    if (line.contains("sequence_counter")) node.counter = integer_of<std::int32_t>(line, "sequence_counter");
    if (node.counter.value_or(0) < 0) throw BadLine("\"sequence_counter\" is negative");
    if (line.contains("source_stat")) node.source_stat = stat_in(line.at("source_stat"));
    read_tenant(line, node);
    return node;
}

std::optional<std::string> data_of_http(const json& line) {
    if (!line.contains("data")) throw BadLine("the export has no data: export with data=true");
    if (line.at("data").is_null()) return std::nullopt;
    const auto& data = member_of(line, "data", json::value_t::object);
    if (flag_of(data, "truncated")) throw BadLine("the data is cut off: export without data_max");
    return decoded(string_of(data, "value"), string_of(data, "format"));
}

/// Earlier releases did not read the stat, so a script may have written only a part of it. That counts as none.
void read_http_stat(const json& line, ExportedNode& node) {
    try {
        const auto& object = member_of(line, "stat", json::value_t::object);
        auto stat = stat_in(object);
        stat.cversion = integer_of<std::int32_t>(object, "cversion");
        stat.num_children = integer_of<std::int32_t>(object, "num_children");
        node.counter = creations_of(stat);
        node.source_stat = stat;
    } catch (const BadLine&) {
        return;
    }
}

ExportedNode node_of_http(const json& line, const std::string& root) {
    const auto& path = string_of(line, "path");
    check_path(path);
    if (!znode::is_at_or_below(path, root))
        throw BadLine(fmt::format("{} is not below {}, the first node", printable(path), printable(root)));
    if (!line.contains("acl")) throw BadLine("the export has no ACLs: export with acl=true");
    ExportedNode node;
    if (path != root) node.path = path.substr(root == "/" ? 0 : root.size());
    node.data = data_of_http(line);
    node.acl = acl_in(line, acl_of_object);
    read_http_stat(line, node);
    read_tenant(line, node);
    read_kind(line, node);
    return node;
}

}  // namespace

std::string ExportedNode::path_below(std::string_view root) const {
    return root == "/" && !path.empty() ? path : std::string(root) + path;
}

Result<std::optional<ExportedNode>> ExportReader::read_line(std::string_view line) {
    ++lines_;
    try {
        return trimmed(line, " \t\r").empty() ? std::nullopt : node_in(line);
    } catch (const BadLine& bad) {
        return failure(ErrorKind::kMalformed, fmt::format("line {}: {}", lines_, bad.what()));
    }
}

std::optional<ExportedNode> ExportReader::node_in(std::string_view text) {
    const auto line = json::parse(text, nullptr, false);
    if (cut_) throw BadLine("the line before this one is not a JSON object");
    if (ended_) throw BadLine("there is more after the end line");
    if (!line.is_object()) {
        if (nodes_ == 0) throw BadLine("not a JSON object: an export has one object per line");
        note_incomplete("not a JSON object: the export is cut off or damaged");
        cut_ = true;
        return std::nullopt;
    }
    if (!line.contains("path") && flag_of(line, "end")) {
        const auto count = member_of(line, "nodes", json::value_t::number_unsigned).get<std::size_t>();
        if (count != nodes_) note_incomplete(fmt::format("the export had {} nodes, but {} are here", count, nodes_));
        // The format of HTTP has a line for each hidden node, and those in /zookeeper do not count.
        if (!http_root_ && flag_of(line, "hidden_by_acls"))
            note_incomplete("the export lacks nodes whose ACL did not permit reading");
        ended_ = true;
        return std::nullopt;
    }
    if (++nodes_ == 1 && line.contains("stat")) http_root_ = string_of(line, "path");
    has_end_line_ = has_end_line_ || http_root_ || flag_of(line, "end_line");
    if (!http_root_) {
        if (line.contains("stat")) throw BadLine("the format is not that of the first node");
        check_fields(line, ignored_);
        return node_of_zabctl(line);
    }
    const auto& path = string_of(line, "path");
    if (*http_root_ == "/" && znode::is_at_or_below(path, znode::kSystemPath)) return std::nullopt;
    if (!line.contains("stat") || !line.at("stat").is_null()) return node_of_http(line, *http_root_);
    note_incomplete(fmt::format("the export lacks {}, whose ACL did not permit reading", printable(path)));
    return std::nullopt;
}

void ExportReader::note_incomplete(const std::string& why) const {
    if (incomplete_ == Incomplete::kRefuse) throw BadLine(why + kIncompleteHint);
}

Result<void> ExportReader::finish() const {
    if (nodes_ == 0) return failure(ErrorKind::kMalformed, "the export is empty");
    if (has_end_line_ && !ended_ && incomplete_ == Incomplete::kRefuse) {
        return failure(
            ErrorKind::kMalformed,
            fmt::format("the export is cut off after line {}: its end line is missing{}", lines_, kIncompleteHint));
    }
    return {};
}

std::optional<std::string> ExportReader::warning() const {
    if (ignored_.empty()) return std::nullopt;
    std::vector<std::string> names(ignored_.begin(), ignored_.end());
    if (names.size() > kFieldsNamedMax) names.back() = "and others";
    return fmt::format("these fields are ignored: {}", fmt::join(names, ", "));
}

Result<std::vector<ExportedNode>> read_export(std::string_view text) {
    ExportReader reader;
    std::vector<ExportedNode> nodes;
    while (!text.empty()) {
        auto node = ZABD_TRY(reader.read_line(take_until("\n", text)));
        if (node) nodes.push_back(std::move(*node));
    }
    ZABD_TRY(reader.finish());
    return nodes;
}

}  // namespace zabd::ops::subtree
