#include "config/dynamic_files.hpp"

#include "base/properties.hpp"
#include "base/system/file_call.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/key_values.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>

namespace zabd::config {
namespace {

namespace fs = std::filesystem;

/// zoo.cfg may hold passwords, so nobody else can read the new file before it has the owner and mode of `like`.
Result<void> replace_like(const fs::path& file, std::string_view text, const fs::path& like) {
    struct stat model{};
    if (::stat(like.c_str(), &model) != 0) return std::unexpected(storage::system_error(errno, like, "read"));
    ZABD_TRY(storage::replace_file(storage::real_file_system(), file, text, true));
    const bool same_group =
        ::chown(file.c_str(), model.st_uid, model.st_gid) == 0 || ::chown(file.c_str(), ::geteuid(), model.st_gid) == 0;
    ::chmod(file.c_str(), model.st_mode & (same_group ? 0777 : 0707));
    return {};
}

/// A client port, as zoo.cfg and our line have it.
struct PortKeys {
    std::string key;
    std::optional<Endpoint> in_line;
    std::uint16_t port = 0;  // 0: none
    std::string address;
};

std::array<PortKeys, 2> port_keys_of(const Config& config) {
    const auto& own = config.ensemble->own();
    return {{{"clientPort", own.client, config.client_port, config.client_address},
             {"secureClientPort", own.secure_client, config.secure_port.value_or(0), config.secure_address}}};
}

bool is_about_members(std::string_view key, const Config& config) {
    if (key == "clientPort" && !config.has_plain_port) return true;
    for (const auto& port : port_keys_of(config)) {
        if (key == port.key) return port.in_line.has_value();
        if (key == port.key + "Address") return port.in_line && listening_address(port.in_line->host) == port.address;
    }
    return key.starts_with("server.") || key.starts_with("group.") || key.starts_with("weight.") || key == "peerType" ||
           key == "dynamicConfigFile";
}

}  // namespace

Result<std::string> config_file_text(const fs::path& file) {
    auto text = read_text(file, LoneCr::kKept);
    if (!text) text.error().where.insert(0, file.string() + ": ");
    return text;
}

Result<EnsembleLines> read_dynamic_file(const fs::path& file) {
    const auto text = ZABD_TRY(config_file_text(file));
    const auto name = file.filename().string();
    const auto properties = ZABD_TRY(parse_properties(text, name));
    EnsembleLines lines;
    for (const auto& [key, value, line] : properties)
        if (const auto added = lines.add(key, value); !added)
            return failure(ErrorKind::kBadConfig, fmt::format("{}:{}: {}={} {}", name, line, printable(key),
                                                              printable(value), added.error().where));
    if (lines.servers.empty()) return failure(ErrorKind::kBadConfig, file.string() + ": has no server lines");
    lines.version =
        name.contains('.') ? wire::parse_version(name.substr(name.rfind('.') + 1)).value_or(Zxid{}) : Zxid{};
    return lines;
}

Result<EnsembleLines> read_wanted_members(const fs::path& file) {
    const FileCall call(file);
    if (std::error_code error; !exists(file, error) && !error) return {};
    auto lines = ZABD_TRY(read_dynamic_file(file));
    if (!lines.voters().empty() && lines.groups.empty() && lines.weights.empty()) return lines;
    return failure(ErrorKind::kBadConfig, file.string() + ": must have a participant, and no groups or weights");
}

Result<fs::path> write_dynamic_file(const fs::path& static_file, const EnsembleLines& lines) {
    std::error_code ignored;
    fs::path file = fs::absolute(static_file, ignored).string() + ".dynamic." +
                    (lines.version == Zxid{} ? "joining" : wire::version_text(lines.version));
    if (read_dynamic_file(file) == lines) return file;
    ZABD_TRY(storage::replace_file(storage::real_file_system(), file, lines_text_of(lines)));
    return file;
}

Result<void> write_config_files(const Config& config, const EnsembleLines& lines) {
    const auto& static_file = config.file;
    std::error_code error;
    const auto target = fs::canonical(static_file, error);  // a link stays a link
    if (error || ::access(target.c_str(), W_OK) != 0)
        return std::unexpected(storage::system_error(error ? error.value() : errno, static_file, "write"));
    const auto dynamic_file = ZABD_TRY(write_dynamic_file(static_file, lines));
    const auto text = ZABD_TRY(config_file_text(target));
    const auto properties = ZABD_TRY(parse_properties(text, static_file.string()));

    std::set<std::size_t> dropped;
    for (const auto& property : properties) {
        if (property.key == "dynamicConfigFile" && property.value == dynamic_file.string()) return {};
        if (is_about_members(property.key, config)) dropped.insert(property.line);
    }
    const auto has = [&](const std::string& key) { return std::ranges::count(properties, key, &Property::key) != 0; };
    if (const fs::path backup = fs::path(dynamic_file).replace_extension().replace_extension("bak");
        !fs::exists(backup, error))
        ZABD_TRY(replace_like(backup, read_bytes(target).value_or(text), target));
    auto rewritten = replace_properties(text, dropped, {});
    for (const auto& [key, in_line, port, address] : port_keys_of(config)) {
        if (in_line || has(key) || port == 0) continue;
        rewritten += fmt::format("{}={}\n", key, port);  // our line has lost it
        if (!address.empty() && !has(key + "Address")) rewritten += fmt::format("{}Address={}\n", key, address);
    }
    return replace_like(target, rewritten + "dynamicConfigFile=" + property_value(dynamic_file.string()) + "\n",
                        target);
}

}  // namespace zabd::config
