#include "programs/zabctl/command.hpp"

#include "base/base64.hpp"
#include "base/token_text.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "wire/acl_text.hpp"
#include "znode/path.hpp"

#include <boost/algorithm/string/split.hpp>
#include <fmt/format.h>

#include <map>
#include <vector>

namespace zabd::zabctl {
namespace {

client::Acl parse_entry(const std::string& word, const Output& output) {
    if (has_token(word))
        throw Failure(kUsage,
                      "the ACL has a token, which others could read there; write token:NAME:cdrwa with the name "
                      "that `whoami` shows for it. Nothing was sent");
    const auto parts = wire::split_acl_word(word);
    if (!parts) {
        throw Failure(kUsage, fmt::format("'{}' is not an ACL; expected scheme:id:cdrwa, such as world:anyone:r", word),
                      {word + " does not have the form scheme:id:perm"});
    }
    const auto permissions = wire::parse_permissions(parts->letters);
    if (!permissions) {
        const char unknown = parts->letters.at(parts->letters.find_first_not_of(wire::kPermissionLetters));
        throw Failure(kUsage, fmt::format("'{}' in '{}' is not one of the permissions cdrwa", unknown, word),
                      {fmt::format("Unknown perm type: {}", unknown)});
    }
    const auto& [scheme, id] = parts->id;
    if (!output.zkcli() && parts->letters.empty())
        throw Failure(kUsage, fmt::format("'{}' has no permissions; write some of cdrwa after the last colon", word));
    if (!output.zkcli() && scheme == "digest" && id.ends_with(':'))
        throw Failure(kUsage, fmt::format("'{}' has no hash; with --auth, auth::cdrwa stands for your own", word));
    if (scheme == "digest" && from_base64(id.substr(id.find(':') + 1)).value_or("").size() < 16)
        Output(false).warning(
            "a digest entry matches nobody unless it has a hash in place of the password; with --auth, auth::cdrwa "
            "stands for your own");
    return {*permissions, parts->id};
}

}  // namespace

const std::vector<CommandFamily>& command_families() {
    static const std::vector<CommandFamily> kFamilies{
        read_commands(),  write_commands(),         acl_commands(),    watch_commands(),
        quota_commands(), export_import_commands(), backup_commands(), ensemble_commands(),
        lock_commands(),  client_commands(),        bench_commands(),  shell_commands(),
    };
    return kFamilies;
}

CLI::Option* path_argument(CLI::App& app, std::string& path) {
    return app.add_option("path", path, "Path of the node")->type_name(kPathType)->required();
}

CLI::Option* optional_path_argument(CLI::App& app, std::string& path) {
    return app.add_option("path", path, "Path of the node (default: /)")->type_name(kPathType);
}

CLI::Option* version_option(CLI::App& app, std::int32_t& version) {
    return app
        .add_option("-v,--version", version, "Apply only if the node's data version is N; -1 matches any version")
        ->type_name("N")
        ->check(not_empty());
}

CLI::Option* stat_flag(CLI::App& app, bool& with_stat) {
    return app.add_flag("-s,--stat", with_stat, "Also print the node's stat");
}

CLI::Option* watch_flag(CLI::App& app, bool& watch) {
    return app.add_flag("-w,--watch", watch,
                        "Set a watch on the node; outside the shell, wait for its event and print it");
}

CLI::Validator above_zero() {
    const auto check = [](std::string& text) {
        return CLI::PositiveNumber(text).empty() ? "" : fmt::format("{} is not a number above 0", text);
    };
    return {check, ""};
}

CLI::Validator not_empty() {
    return {[](const std::string& text) { return text.empty() ? "it is empty" : ""; }, ""};
}

CLI::Validator from_to(std::int64_t least, std::int64_t most) {
    const auto check = [=](std::string& text) {
        return CLI::Range(least, most)(text).empty()
                   ? ""
                   : fmt::format("{} is not a number from {} to {}", text, least, most);
    };
    return {check, ""};
}

CLI::AsNumberWithUnit time_in_ms() {
    const std::map<std::string, std::int64_t> units{
        {"ms", 1}, {"s", 1'000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    CLI::AsNumberWithUnit time(units);
    time.description("");  // hide the list of units, which the help would show after TIME
    return time;
}

CLI::AsNumberWithUnit time_in_seconds() {
    const std::map<std::string, double> units{{"ms", 0.001}, {"s", 1}, {"m", 60}, {"h", 3'600}, {"d", 86'400}};
    CLI::AsNumberWithUnit time(units);
    time.description("");  // hide the list of units, which the help would show after TIME
    return time;
}

std::string with_chroot(const Context& context, const std::string& path) {
    const auto chroot = context.chroot();
    return path == "/" && !chroot.empty() ? chroot : chroot + path;
}

void require_valid_path(const std::string& path) {
    if (!znode::valid_path(path)) throw failure_of(make_error_code(client::Errc::kBadArguments), path);
}

client::AclList parse_acl(std::string_view text, const Output& output) {
    std::vector<std::string> words;
    boost::algorithm::split(words, text, [](char c) { return c == ','; });
    client::AclList acl;
    for (const auto& word : words) acl.push_back(parse_entry(word, output));
    return acl;
}

}  // namespace zabd::zabctl
