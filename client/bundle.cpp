#include "client/bundle.hpp"

#include "base/properties.hpp"
#include "base/system/text_file.hpp"
#include "base/token_text.hpp"
#include "client/hosts.hpp"

#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

namespace zabd::client {
namespace {

namespace fs = std::filesystem;

[[noreturn]] void refuse_bundle(const std::string& why) {
    throw Failure(make_error_code(Errc::kBadArguments), without_tokens(why));
}

fs::path bundle_directory(const std::string& name) {
    if (name.empty()) refuse_bundle("the name of the bundle's directory is empty");
    std::error_code error;
    auto directory = fs::absolute(name, error);
    if (error || !fs::is_directory(directory, error))
        refuse_bundle(name + ": " + (error ? error.message() : "is not a directory") +
                      ". Name the directory that zabd init has written for the application");
    if (fs::exists(directory / "ensemble.conf", error))
        refuse_bundle(name + ": belongs to the ensemble's members. Name the directory of an application");
    return directory;
}

/// The keys of a bundle's settings, with all of them present.
std::map<std::string, std::string> bundle_keys(const fs::path& file) {
    const auto text = read_text(file);
    if (!text) refuse_bundle(file.string() + ": " + text.error().where + ". Copy the whole bundle");
    const auto properties = parse_properties(*text, file);
    if (!properties) refuse_bundle(properties.error().where);
    std::map<std::string, std::string> keys;
    for (const auto* key : {"server", "tls-ca", "tls-cert", "tls-key", "tls-password", "tls-server-name", "token-file"})
        keys[key] = {};
    for (const auto& [key, value, line] : *properties) {
        if (!keys.contains(key))  // not shown: it may be a stray password
            refuse_bundle(file.string() + ":" + std::to_string(line) + ": a bundle has no such key");
        keys[key] = value;
    }
    const auto require = [&](const char* key) {
        if (keys[key].empty()) refuse_bundle(file.string() + ": lacks " + key + ". Copy the bundle again");
    };
    require("server");
    require("tls-ca");
    if (keys["token-file"].empty()) require("tls-cert");
    if (const auto servers = ConnectionString::parse(keys["server"]); !servers)
        refuse_bundle(file.string() + ": " + servers.error().where);
    return keys;
}

/// Empty if the name is.
std::string bundle_file(const fs::path& directory, const std::string& name) {
    if (name.empty()) return {};
    const auto file = (directory / name).string();
    const auto bytes = read_bytes(file);
    if (!bytes || bytes->empty())
        refuse_bundle(file + ": " + (bytes ? "is empty" : bytes.error().where) + ". Copy the whole bundle");
    return file;
}

}  // namespace

Bundle read_bundle(const std::string& directory, Options options) {
    const auto place = bundle_directory(directory);
    auto keys = bundle_keys(place / "zabctl.conf");
    options.tls = Tls{.ca = bundle_file(place, keys["tls-ca"]),
                      .certificate = bundle_file(place, keys["tls-cert"]),
                      .key = bundle_file(place, keys["tls-key"]),
                      .password = keys["tls-password"],
                      .server_name = keys["tls-server-name"]};
    if (!keys["token-file"].empty() && !options.token && !options.token_file)
        options.token_file = bundle_file(place, keys["token-file"]);
    return {keys["server"], std::move(options)};
}

}  // namespace zabd::client
