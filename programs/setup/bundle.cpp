#include "programs/setup/bundle.hpp"

#include "base/text.hpp"
#include "net/tls/authority.hpp"
#include "programs/setup/secrets.hpp"
#include "programs/setup/templates.hpp"

#include <array>
#include <utility>
#include <vector>

namespace zabd::setup {
namespace {

constexpr std::array kBundleTexts{
    std::pair(kCaFile, &Bundle::ca),         std::pair(kServerKeyFile, &Bundle::key_store),
    std::pair(kTokenFile, &Bundle::token),   std::pair(kStoreFile, &Bundle::store_environment),
    std::pair(kZabctlFile, &Bundle::zabctl), std::pair(kWrittenFile, &Bundle::written)};

}  // namespace

Result<Roster> read_roster(const Path& directory) {
    const auto file = ZABD_TRY(PropertiesText::read(directory / kRosterFile));
    auto roster = Roster::parse(file);
    if (!roster) return unusable(directory / kRosterFile, roster.error().where);
    return roster;
}

Result<Bundle> Bundle::read(const Path& directory) {
    const auto id_line = read_required(directory / kIdFile);
    if (!id_line)
        return failure(ErrorKind::kBadConfig,
                       id_line.error().where +
                           ". Name this member's bundle: the directory that zabd init has named after its host");
    Bundle bundle{.source = directory};
    bundle.roster = ZABD_TRY(read_roster(directory));
    const auto id = wire::parse_server_number(trimmed(*id_line, " \t\r\n"));
    if (id && bundle.roster.removed().contains(*id))
        return unusable(directory, "is the bundle of a removed member. The members are " +
                                       connection_string(bundle.roster.members()));
    if (!id || !bundle.roster.members().servers.contains(*id)) return unusable(directory / kIdFile, "names no member");
    bundle.id = *id;
    bundle.settings = ZABD_TRY(PropertiesText::read(directory / kSettingsFile));
    if (!bundle.settings.members().servers.contains(*id))
        return unusable(directory / kSettingsFile, "lacks " + wire::server_key(*id) + ". Copy the bundle again");
    for (const auto& [name, text] : kBundleTexts) {
        bundle.*text = ZABD_TRY(read_required(directory / name));
        if ((bundle.*text).empty()) return unusable(directory / name, "is empty. Copy the bundle again");
    }
    if (const auto certificate = tls::certificate_in(bundle.key_store); !certificate)
        return unusable(directory / kServerKeyFile, certificate.error().where);
    ZABD_TRY(check_token_file(directory / kTokenFile));
    bundle.issued = ZABD_TRY(read_optional(directory / kIssuedFile));
    return bundle;
}

std::vector<std::pair<const char*, std::string>> Bundle::files() const {
    std::vector<std::pair<const char*, std::string>> files{
        {kIdFile, id_line()}, {kSettingsFile, settings.with_members(roster.members())}, {kIssuedFile, issued}};
    for (const auto& [name, text] : kBundleTexts) files.emplace_back(name, this->*text);
    files.emplace_back(kRosterFile, roster.text());
    return files;
}

Result<void> Bundle::write(const Path& directory) const {
    ZABD_TRY(make_directory(directory));
    for (const auto& [name, text] : files()) ZABD_TRY(write_file(directory / name, text));
    return {};
}

std::string Bundle::id_line() const { return std::to_string(std::to_underlying(id)) + "\n"; }

}  // namespace zabd::setup
