#include "programs/setup/installation.hpp"

#include "base/text.hpp"
#include "net/tls/authority.hpp"
#include "programs/setup/programs.hpp"
#include "programs/setup/rotation.hpp"
#include "programs/setup/secrets.hpp"
#include "programs/setup/store_access.hpp"
#include "programs/setup/templates.hpp"
#include "storage/backup/store/remote_address.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace zabd::setup {
namespace {

Path installed(const char* name) { return Path(kConfigDirectory) / name; }

Path draft_of(const Path& file) { return file.string() + ".new"; }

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

std::unexpected<Error> conflict(const Path& file, const std::string& what) {
    return unusable(file, "has been changed on this machine, and the bundle changes " + what +
                              ". Nothing was changed. Give it the bundle's value, or remove it, and join again");
}

/// The token file while a server learns a new token. zabctl sends the first.
std::string both_tokens(const std::string& present, const std::string& offered) {
    const auto known = tokens_in(present);
    const auto next = tokens_in(offered).front();
    return known.empty() || std::ranges::count(known, next) != 0 ? present : known.front() + "\n" + next + "\n";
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
    ZABD_TRY(installation.choose_credentials());
    ZABD_TRY(installation.check_change_of_ca());
    ZABD_TRY(installation.check_crl());
    ZABD_TRY(installation.check_archive_password());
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
    if (former_) return follow_settings(present);
    if (!present.has_settings_of(settings_)) return occupied(file.string() + " configures another server");
    settings_ = present;
    return {};
}

Result<void> Installation::follow_settings(PropertiesText present) {
    const auto file = installed(kSettingsFile);
    const bool is_edited = !present.has_settings_of(former_->settings);
    const auto digest = settings_.get(kSuperDigestKey);
    if (const auto own = present.get(kSuperDigestKey); own != digest && own == former_->settings.get(kSuperDigestKey))
        present = ZABD_TRY(PropertiesText::parse(present.with_super_digest(digest), file));
    const auto differing = present.keys_differing_from(settings_);
    if (is_edited || differing.empty()) {
        for (const auto& key : former_->settings.keys_differing_from(settings_))
            if (differing.contains(key)) return conflict(file, printable(key));
        if (!differing.empty()) report_kept(*out_, file, differing);
        settings_ = std::move(present);
        return {};
    }
    for (const auto* key : {"dataDir", "dataLogDir"})
        if (differing.contains(key))
            return failure(
                ErrorKind::kBadConfig,
                fmt::format("the bundle changes {}, but zabd join moves no data. See docs/operations.md", key));
    settings_ = ZABD_TRY(PropertiesText::parse(settings_.with_members(present.members()), file));
    return {};
}

Result<void> Installation::choose_credentials() {
    const auto former = former_.value_or(Bundle{.store_environment = empty_store_environment()});
    for (const auto& [name, text] :
         {std::pair(kCaFile, &Bundle::ca), std::pair(kStoreFile, &Bundle::store_environment)}) {
        const auto present = ZABD_TRY(read_optional(installed(name)));
        ZABD_TRY(choose(name, present, former.*text, bundle_->*text));
    }

    const auto token = ZABD_TRY(read_optional(installed(kTokenFile)));
    const bool was_interrupted = token == both_tokens(former.token, bundle_->token);
    ZABD_TRY(choose(kTokenFile, token, was_interrupted ? token : former.token, bundle_->token));

    const auto key_store = ZABD_TRY(read_optional(installed(kServerKeyFile)));
    const auto offered = ZABD_TRY(tls::certificate_in(bundle_->key_store));
    const auto present = tls::certificate_in(key_store);
    const bool renews = present && present->key == offered.key && present->expires < offered.expires &&
                        former.key_store != bundle_->key_store;
    ZABD_TRY(choose(kServerKeyFile, key_store, renews ? key_store : former.key_store, bundle_->key_store));

    const auto zabctl = ZABD_TRY(read_optional(installed(kZabctlFile)));
    const auto auth_of = [](const std::string& text) { return text.empty() ? "" : "auth=" + super_login_in(text); };
    return choose(kZabctlFile, auth_of(zabctl), auth_of(former.zabctl), auth_of(bundle_->zabctl));
}

Result<void> Installation::choose(const char* name, const std::string& present, const std::string& former,
                                  const std::string& offered) {
    if (present == offered) return {};
    if (present.empty() || present == former) {
        following_.insert(name);
    } else if (former == offered) {
        report_kept(*out_, installed(name));
    } else {
        return conflict(installed(name), "it too");
    }
    return {};
}

/// The installed files stand for those of the other members, and of the clients.
Result<void> Installation::check_change_of_ca() const {
    const auto ca = ZABD_TRY(read_optional(installed(kCaFile)));
    const auto key_store = ZABD_TRY(read_optional(installed(kServerKeyFile)));
    const auto trusts = [](const std::string& trust_store, const std::string& holder) {
        return tls::refusal_of(holder, trust_store, tls::Rigour::kIssuer).empty();
    };
    if (!trusts(ca, key_store) || ((!following_.contains(kCaFile) || trusts(bundle_->ca, key_store)) &&
                                   (!following_.contains(kServerKeyFile) || trusts(ca, bundle_->key_store))))
        return {};
    return failure(ErrorKind::kBadConfig,
                   "the bundle has another CA, which would cut this member off. Nothing was changed. Join all members "
                   "with both CAs in ca.pem first, then with new certificates: docs/security.md#rotate-the-ca");
}

/// init cannot decide this, because a CRL may be put on the members alone.
Result<void> Installation::check_crl() const {
    const auto ca = following_.contains(kCaFile) ? bundle_->ca : ZABD_TRY(read_optional(installed(kCaFile)));
    for (const std::string prefix : {"ssl.", "ssl.quorum."})
        if (equal_but_for_case(settings_.get(prefix + "crl"), "true") && !ca.contains("X509 CRL") &&
            settings_.get(prefix + "trustStore.location") == installed(kCaFile))
            return failure(ErrorKind::kBadConfig,
                           fmt::format("with {}crl=true and no CRL, this member would refuse everybody. Nothing was "
                                       "changed. Append the CRL to ca.pem in zabd-ensemble, and run zabd init",
                                       prefix));
    return {};
}

Result<void> Installation::check_archive_password() const {
    const auto file = installed(kStoreFile);
    if (!following_.contains(kStoreFile) || !former_ || read_optional(file) == "") return {};
    auto present = ZABD_TRY(backup::variables_in(file));
    auto offered = ZABD_TRY(backup::variables_in(bundle_->source / kStoreFile));
    const auto* password = backup::RemoteAddress::kPassword;
    if (!present.contains(password) || present[password] == offered[password]) return {};
    return failure(ErrorKind::kBadConfig,
                   fmt::format("the bundle has another {} than {}, and the backups need that one. Put it back into "
                               "archive-password, and run zabd init",
                               password, file.string()));
}

/// A bucket that is down holds up no other change, such as a renewal.
Result<void> Installation::prove_bucket() const {
    constexpr auto kBucketKey = "zabd.archive.store", kEnvironmentKey = "zabd.archive.environmentFile";
    StoreTask task{StoreTask::kProve, settings_.get(kBucketKey), settings_.get(kEnvironmentKey)};
    const auto present = PropertiesText::read(installed(kSettingsFile)).value_or(PropertiesText());
    const bool has_new_credentials = following_.contains(kStoreFile) && task.environment_file == installed(kStoreFile);
    const bool is_known = former_ && !has_new_credentials && present.get(kBucketKey) == task.place &&
                          present.get(kEnvironmentKey) == task.environment_file;
    if (task.place.empty() || is_known) return {};

    const auto owner = ZABD_TRY(service_user());
    const auto draft = draft_of(installed(kStoreFile));
    if (has_new_credentials) {
        ZABD_TRY(make_directory(kConfigDirectory, kPublic));
        ZABD_TRY(write_file(draft, bundle_->store_environment, owner.may_read()));
        task.environment_file = draft;
    }
    *out_ << "testing " << printable(task.place) << " as the user zabd\n";
    const auto proved = perform_as_service(task);
    ::unlink(draft.c_str());
    if (proved) return {};
    return failure(
        ErrorKind::kIo,
        "the bucket does not work for the user zabd with store.env, so nothing was installed: " + proved.error().where +
            "\n- Correct zoo.cfg or store.env in the directory of zabd init, run that command, and join with "
            "the new bundle.\n- If the store is down, join again later, or add --skip-bucket-test");
}

std::string Installation::replaced_super_login() const {
    const auto login = former_ ? super_login_in(former_->zabctl) : "";
    return login == super_login_in(bundle_->zabctl) ? "" : login;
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
    ZABD_TRY(link_zabctl_for_root(*out_));
    ZABD_TRY(update(layout().root() / kIdFile, bundle_->id_line(), owner_.may_write()));
    const bool has_new_settings = ZABD_TRY(install_settings());
    const bool has_new_unit = ZABD_TRY(install_unit(settings_));
    if (has_new_unit) *out_ << "installed the service, which runs " << own_program("zabd").string() << '\n';
    ZABD_TRY(bundle_->write(kInstalledBundle));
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
    if (following_.contains(kCaFile)) ZABD_TRY(update(installed(kCaFile), bundle_->ca, owner_.may_read()));
    if (following_.contains(kStoreFile))
        ZABD_TRY(update(installed(kStoreFile), bundle_->store_environment, owner_.may_read()));
    if (following_.contains(kTokenFile)) ZABD_TRY(install_token());
    if (following_.contains(kServerKeyFile))
        ZABD_TRY(update(installed(kServerKeyFile), bundle_->key_store, owner_.may_read()));
    if (!following_.contains(kZabctlFile)) return {};
    const auto file = installed(kZabctlFile);
    if (read_optional(file) == "") return update(file, bundle_->zabctl, {});
    const auto present = ZABD_TRY(PropertiesText::read(file));
    const auto auth = property_value("digest:" + super_login_in(bundle_->zabctl));
    return update(file, present.with("auth", "auth=" + auth + "\n"), {});
}

Result<void> Installation::install_token() const {
    const auto file = installed(kTokenFile);
    const Access access{0600, owner_.user, owner_.group};
    const auto present = ZABD_TRY(read_optional(file));
    if (former_ && !service_process().empty()) {
        ZABD_TRY(write_file(file, present.empty() ? bundle_->token : both_tokens(present, bundle_->token), access));
        if (auto accepted = await_token(*bundle_, tokens_in(bundle_->token).front()); !accepted) {
            ZABD_TRY(write_file(file, former_->token, access));
            return accepted;
        }
    }
    return update(file, bundle_->token, access);
}

Result<bool> Installation::install_settings() const {
    const auto file = installed(kSettingsFile);
    const auto present = PropertiesText::read(file).value_or(PropertiesText());
    if (present.text() == settings_.text()) return false;
    ZABD_TRY(replace_settings());
    // The ensemble has told a running server of the new password.
    return replaced_super_login().empty() ||
           present.with_super_digest(settings_.get(kSuperDigestKey)) != settings_.text();
}

/// Only a text that passes the check gets the file's name, so a running member can always restart.
Result<void> Installation::replace_settings() const {
    const auto file = installed(kSettingsFile), draft = draft_of(file);
    ZABD_TRY(write_file(draft, settings_.text(), owner_.may_read()));
    const auto warnings = check_as_service(draft);
    if (!warnings) {
        ::unlink(draft.c_str());
        return std::unexpected(warnings.error());
    }
    if (!warnings->empty()) *out_ << *warnings << '\n';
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

Result<void> Installation::update(const Path& file, const std::string& text, const Access& access) const {
    const bool changed = ZABD_TRY(update_file(file, text, access));
    if (changed) *out_ << "wrote " << file.string() << '\n';
    return {};
}

}  // namespace zabd::setup
