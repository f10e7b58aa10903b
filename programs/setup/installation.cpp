#include "programs/setup/installation.hpp"

#include "base/text.hpp"
#include "net/tls/authority.hpp"
#include "programs/setup/programs.hpp"
#include "programs/setup/templates.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/backup/store/remote_address.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>

namespace zabd::setup {
namespace {

Path installed(const char* name) { return Path(kConfigDirectory) / name; }

std::unexpected<Error> occupied(const std::string& finding) {
    return failure(ErrorKind::kBadConfig,
                   fmt::format("{}. Nothing was changed. To give that server up, stop it, and move {} and its dataDir "
                               "(usually {}) aside",
                               finding, kConfigDirectory, kDataDirectory));
}

void report_kept(std::ostream& out, const Path& file, const std::set<std::string>& keys = {}) {
    out << fmt::format("kept {}, which differs from the bundle's{}. To replace it, remove it and join again\n",
                       file.string(), keys.empty() ? "" : printable(fmt::format(" in {}", fmt::join(keys, ", "))));
}

Result<void> link_zabctl_for_root(std::ostream& out) {
    const auto target = installed(kZabctlFile), link = Path("/root/.config") / kZabctlFile;
    ZABD_TRY(make_directory(link.parent_path()));
    if (::symlink(target.c_str(), link.c_str()) != 0 && errno != EEXIST)
        return std::unexpected(storage::system_error(errno, link, "create"));
    if (std::error_code ignored; !equivalent(link, target, ignored)) report_kept(out, link);
    return {};
}

}  // namespace

Result<Installation> Installation::inspect(const Bundle& bundle, std::ostream& out) {
    Installation installation(bundle, out);
    const bool has_bundle = ZABD_TRY(is_present(Path(kInstalledBundle) / kRosterFile));
    if (has_bundle) {
        auto former = ZABD_TRY(Bundle::read(kInstalledBundle));
        const bool related = former.roster.name() == bundle.roster.name();
        if (!related || former.id != bundle.id)
            return occupied(fmt::format("this machine is {} ({}) of {}", wire::server_key(former.id),
                                        former.server().host,
                                        related ? "this ensemble, but the bundle is for " + wire::server_key(bundle.id)
                                                : "an ensemble from another directory of zabd init"));
        if (bundle.written < former.written)
            return failure(
                ErrorKind::kBadConfig,
                "the bundle is older than the installed one. Copy the current bundle, or run zabd join without one");
        installation.former_ = std::move(former);
    }
    ZABD_TRY(installation.choose_settings());
    ZABD_TRY(check_service(installation.settings_));
    ZABD_TRY(installation.check_unused());
    return installation;
}

storage::Layout Installation::layout() const {
    return storage::Layout(settings_.get("dataDir"), settings_.get("dataLogDir"));
}

Result<void> Installation::choose_settings() {
    const auto file = installed(kSettingsFile);
    const bool exists = ZABD_TRY(is_present(file));
    if (!exists) return {};
    const auto present = ZABD_TRY(PropertiesText::read(file));
    const auto example = ZABD_TRY(PropertiesText::parse(packaged_settings(), file));
    has_standalone_ = present.has_settings_of(example) && present.members().servers.empty();
    if (has_standalone_) return {};
    if (present.has_settings_of(settings_)) {
        settings_ = present;
    } else if (!former_) {
        return occupied(file.string() + " configures another server");
    } else if (!present.has_settings_of(former_->settings)) {
        report_kept(*out_, file, present.keys_differing_from(settings_));
        settings_ = present;
    } else {
        for (const auto* key : {"dataDir", "dataLogDir"})
            if (present.get(key) != settings_.get(key))
                return failure(
                    ErrorKind::kBadConfig,
                    fmt::format("the bundle changes {}, but zabd join moves no data. See docs/operations.md", key));
        settings_ = ZABD_TRY(PropertiesText::parse(settings_.with_members(present.members()), file));
    }
    return {};
}

Result<void> Installation::check_unused() const {
    const auto data = layout();
    const auto id = ZABD_TRY(read_optional(data.root() / kIdFile));
    if (!id.empty() && wire::parse_server_number(trimmed(id, " \t\r\n")) != bundle_->id)
        return occupied((data.root() / kIdFile).string() + " has another id than the bundle");
    if (former_) return {};
    if (id.empty() && is_present(has_standalone_ ? data.members() : data.home()) != false)
        return occupied(data.home().string() + " has the data of another server");
    const auto ca = ZABD_TRY(read_optional(installed(kCaFile)));
    if (!ca.empty() && ca != bundle_->ca)
        return occupied(installed(kCaFile).string() + " is another CA than the bundle's");
    return {};
}

Result<bool> Installation::install() {
    owner_ = ZABD_TRY(prepare_service(settings_));
    if (has_standalone_) ZABD_TRY(retire_standalone());
    ZABD_TRY(make_directory(kConfigDirectory, kPublic));
    ZABD_TRY(install_credentials());
    ZABD_TRY(install_store_environment());
    ZABD_TRY(link_zabctl_for_root(*out_));
    ZABD_TRY(update(layout().root() / kIdFile, bundle_->id_line(), owner_.may_write()));
    const bool has_new_settings = ZABD_TRY(install_settings());
    const bool has_new_unit = ZABD_TRY(install_unit(settings_));
    if (has_new_unit) *out_ << "installed the service, which runs " << own_program("zabd").string() << '\n';
    if (const auto copied = bundle_->write(kInstalledBundle); !copied) return std::unexpected(copied.error());
    return has_new_settings || has_new_unit;
}

Result<void> Installation::retire_standalone() const {
    ZABD_TRY(stop_service());
    const storage::Layout data(kDataDirectory);
    if (is_present(data.home()) == false || is_present(data.members()) != false) return {};
    auto aside = data.retired_standalone().string();
    while (is_present(aside) == true) aside += '~';
    ZABD_TRY(move_entry(data.home(), aside));
    *out_ << "stopped the package's standalone server, and moved its data to " << aside << '\n';
    return {};
}

Result<void> Installation::install_credentials() const {
    const auto access = owner_.may_read();
    ZABD_TRY(place(kCaFile, bundle_->ca, false, access));
    ZABD_TRY(place(kTokenFile, bundle_->token, false, {0600, owner_.user, owner_.group}));

    const auto offered = ZABD_TRY(tls::certificate_in(bundle_->key_store));
    const auto present = tls::certificate_in(read_optional(installed(kServerKeyFile)).value_or(""));
    const bool renews = present && present->public_key == offered.public_key && present->expiry < offered.expiry &&
                        read_optional(installed(kCaFile)) == bundle_->ca;
    ZABD_TRY(place(kServerKeyFile, bundle_->key_store, renews, access));

    if (is_present(installed(kZabctlFile)) == false) return update(installed(kZabctlFile), bundle_->zabctl, {});
    const auto ours = ZABD_TRY(PropertiesText::read(installed(kZabctlFile)));
    const auto bundled = ZABD_TRY(PropertiesText::parse(bundle_->zabctl, kZabctlFile));
    if (ours.get("auth") != bundled.get("auth")) report_kept(*out_, installed(kZabctlFile));
    return {};
}

Result<void> Installation::install_store_environment() const {
    const auto& text = bundle_->store_environment;
    const auto file = installed(kStoreFile);
    if (!former_ || text == former_->store_environment || read_optional(file) != former_->store_environment)
        return place(kStoreFile, text, false, owner_.may_read());
    return update_checked(file, text, &Installation::check_store_environment);
}

/// Credentials replace others only if they reach the bucket, and have the same password for its encryption.
Result<void> Installation::check_store_environment(const Path& draft) const {
    const auto file = installed(kStoreFile);
    auto present = ZABD_TRY(backup::variables_in(file));
    auto offered = ZABD_TRY(backup::variables_in(draft));
    const auto* password = backup::RemoteAddress::kPassword;
    if (present.contains(password) && present[password] != offered[password])
        return failure(ErrorKind::kBadConfig,
                       fmt::format("the bundle has another {} than {}, and the backups need that one. Put it back into "
                                   "archive-password, and run zabd init",
                                   password, file.string()));
    if (const auto bucket = settings_.get("zabd.archive.store"); !bucket.empty())
        if (const auto names = backup::open_store(bucket, {.environment_file = draft})->list(); !names)
            return failure(ErrorKind::kIo,
                           "the bundle's store.env does not work, so the installed one stays: " + names.error().where);
    return {};
}

Result<bool> Installation::install_settings() const {
    const auto file = installed(kSettingsFile);
    if (read_optional(file) == settings_.text()) return false;
    ZABD_TRY(update_checked(file, settings_.text(), &Installation::check_settings));
    return true;
}

Result<void> Installation::check_settings(const Path& draft) const {
    const auto warnings = ZABD_TRY(check_as_service(draft));
    if (!warnings.empty()) *out_ << warnings << '\n';
    return {};
}

/// Only a text that passes the check gets the file's name, so a running member can always restart.
Result<void> Installation::update_checked(const Path& file, const std::string& text, Check check) const {
    const Path draft = file.string() + ".new";
    ZABD_TRY(write_file(draft, text, owner_.may_read()));
    if (auto checked = (this->*check)(draft); !checked) {
        ::unlink(draft.c_str());
        return checked;
    }
    ZABD_TRY(move_entry(draft, file));
    *out_ << "wrote " << file.string() << '\n';
    return {};
}

Result<void> Installation::list_members(const wire::EnsembleLines& members) {
    settings_ = ZABD_TRY(PropertiesText::parse(settings_.with_members(members), kSettingsFile));
    ZABD_TRY(update(installed(kSettingsFile), settings_.text(), owner_.may_read()));
    const auto zabctl = ZABD_TRY(PropertiesText::read(installed(kZabctlFile)));
    return update(installed(kZabctlFile), zabctl.with("server", "server=" + connection_string(members) + "\n"), {});
}

Result<void> Installation::allow_founding() {
    settings_ = ZABD_TRY(PropertiesText::parse(settings_.with_first_tenants(bundle_->roster.clients()), kSettingsFile));
    ZABD_TRY(update(installed(kSettingsFile), settings_.text(), owner_.may_read()));
    ZABD_TRY(make_directory(layout().home(), owner_.may_write()));
    ZABD_TRY(write_file(layout().file(storage::SideFile::kFounder), "", owner_.may_write()));
    return {};
}

Result<void> Installation::place(const char* name, const std::string& text, bool may_replace,
                                 const Access& access) const {
    const auto present = ZABD_TRY(read_optional(installed(name)));
    if (present.empty() || may_replace) return update(installed(name), text, access);
    if (present != text) report_kept(*out_, installed(name));
    return {};
}

Result<void> Installation::update(const Path& file, const std::string& text, const Access& access) const {
    const bool changed = ZABD_TRY(update_file(file, text, access));
    if (changed) *out_ << "wrote " << file.string() << '\n';
    return {};
}

}  // namespace zabd::setup
