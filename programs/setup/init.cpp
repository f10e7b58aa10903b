#include "programs/setup/init.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "programs/setup/archive_settings.hpp"
#include "programs/setup/bundle.hpp"
#include "programs/setup/derived_files.hpp"
#include "programs/setup/secrets.hpp"
#include "programs/setup/templates.hpp"
#include "znode/super_password.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <utility>

namespace zabd::setup {
namespace {

std::string current_time_line() {
    const auto now = std::chrono::system_clock::now();
    const auto milliseconds = now.time_since_epoch() / std::chrono::milliseconds(1) % 1000;
    return fmt::format("{:%FT%T}.{:03}Z\n", fmt::gmtime(std::chrono::system_clock::to_time_t(now)), milliseconds);
}

class Init {
public:
    Init(const InitOptions& options, std::ostream& out)
        : options_(options),
          directory_(options.directory),
          certificates_(directory_, options.certificates),
          out_(out) {}

    Result<void> run() {
        ZABD_TRY(check_archive(options_.archive));
        ZABD_TRY(plan());  // so that a refused command creates no directory
        ZABD_TRY(make_directory(directory_));
        const auto lock = ZABD_TRY(lock_directory(directory_));
        ZABD_TRY(plan());
        if (is_new_) ZABD_TRY(create_sources());
        const auto ca = ZABD_TRY(certificates_.trust_store());
        ZABD_TRY(make_key_stores());
        if (!options_.archive.empty()) ZABD_TRY(set_archive(directory_, options_.archive, out_));
        if (options_.rotate) ZABD_TRY(rotate_secrets(directory_));
        files_ = ZABD_TRY(DerivedFiles::read(directory_));
        ZABD_TRY(add_members(ca));
        for (const auto& client : roster_.clients()) ZABD_TRY(add_client(client, ca));
        ZABD_TRY(write_file(directory_ / kRosterFile, roster_.text()));
        ZABD_TRY(files_.write());
        ZABD_TRY(retire_removed());
        out_ << report_ << std::flush;
        if (!new_bucket_.empty()) try_bucket(new_bucket_, first_bundle() / kStoreFile, out_);
        for (const auto& line : advice_) out_ << line << '\n';
        return {};
    }

private:
    /// Sets the roster that the options ask for. Writes nothing.
    Result<void> plan() {
        const bool exists = ZABD_TRY(is_present(directory_ / kRosterFile));
        is_new_ = !exists;
        advice_.clear();
        ZABD_TRY(is_new_ ? plan_ensemble() : plan_changes());
        const auto voters = roster_.members().voters().size();
        if (voters % 2 == 0)
            advice_.push_back(fmt::format("warning: {} voters tolerate no more failures than {}", voters, voters - 1));
        for (const auto& client : roster_.clients())
            if (client == kTokenFile || client == kPasswordFile || client == kArchivePasswordFile)
                return failure(ErrorKind::kBadConfig, client + " cannot name a client, because a file has that name");
        return {};
    }

    Result<void> plan_ensemble() {
        if (options_.hosts.empty() || !options_.added.empty() || !options_.removed.empty() ||
            !options_.reinstated.empty() || options_.certificates.renew || options_.rotate ||
            !options_.new_keys.empty())
            return failure(
                ErrorKind::kBadConfig,
                directory_.string() +
                    ": has no ensemble. Name its directory with --directory, or create one: zabd init HOST...");
        roster_ = ZABD_TRY(Roster::of_founders(random_secret().substr(0, 16), options_.hosts));
        for (const auto& client : options_.clients) ZABD_TRY(roster_.add_client(client));
        if (options_.clients.empty()) ZABD_TRY(roster_.add_client("app"));
        advice_.emplace_back("Copy each member's bundle to its machine, and run there as root: zabd join BUNDLE");
        advice_.push_back("Keep " + directory_.string() +
                          " safe: it has all keys, and later changes and restores need it.");
        return {};
    }

    Result<void> plan_changes() {
        roster_ = ZABD_TRY(read_roster(directory_));
        if (!options_.hosts.empty() && !roster_.has_hosts(options_.hosts))
            return failure(ErrorKind::kBadConfig,
                           fmt::format("{}: has an ensemble with other members ({}). Change them with --add, --replace "
                                       "or --remove. If no member has joined yet, you can delete the directory",
                                       directory_.string(), connection_string(roster_.members())));
        if (!options_.reinstated.empty()) ZABD_TRY(roster_.reinstate(options_.reinstated));
        if (!options_.added.empty()) {
            const auto id = ZABD_TRY(roster_.add(options_.added));
            if (!options_.replaced.empty()) ZABD_TRY(roster_.replace(options_.replaced, id));
            advice_.emplace_back(
                "Copy the new member's bundle to its machine, and run there as root: zabd join BUNDLE");
        }
        if (!options_.removed.empty()) {
            const auto id = ZABD_TRY(roster_.remove(options_.removed));
            advice_.push_back(fmt::format("If {} has joined, run on a member: zabctl members remove {}",
                                          roster_.removed().at(id), std::to_underlying(id)));
        }
        for (const auto& client : options_.clients) {
            ZABD_TRY(roster_.add_client(client));
            advice_.push_back("If the ensemble runs already, run on a member: zabctl tenant add " + client);
        }
        for (const auto& name : options_.new_keys) ZABD_TRY(retire_key(name));
        if (options_.rotate)
            advice_.emplace_back(
                "The operator's token and the super user's password are new. Copy each member's bundle to its machine, "
                "and run there as root: zabd join BUNDLE\nThe last join revokes the former ones.");
        if (advice_.empty() || options_.certificates.renew || !options_.archive.empty() || !options_.new_keys.empty())
            advice_.emplace_back("Copy changed bundles to their machines. On a member, run as root: zabd join BUNDLE");
        return {};
    }

    /// The roster is written first, so the run after a kill still replaces the key.
    Result<void> retire_key(const std::string& name) {
        const auto id = roster_.id_of(name);
        if (!id && !roster_.clients().contains(name))
            return failure(ErrorKind::kBadConfig, printable(name) + " is neither a member nor a client");
        const auto holder = id ? roster_.members().servers.at(*id).host : name;
        const auto file = directory_ / holder / (id ? kServerKeyFile : kClientKeyFile);
        const auto key = key_in(file);
        if (key.empty()) return unusable(file, "has no key to replace. Remove it, and run zabd init");
        roster_.retire(key, holder);
        advice_.push_back(
            fmt::format("The next join on {} revokes the former key of {}.", id ? holder : "any member", holder));
        return {};
    }

    /// Its fingerprint. Empty if there is none.
    static std::string key_in(const Path& file) {
        const auto certificate = tls::certificate_in(read_optional(file).value_or(""));
        return certificate ? certificate->key : "";
    }

    Result<void> create_sources() {
        ZABD_TRY(certificates_.create_authority());
        ZABD_TRY(create_secrets(directory_));
        const auto password = ZABD_TRY(read_super_password(directory_));
        ZABD_TRY(create_file(directory_ / kSettingsFile, production_settings(password)));
        return create_file(directory_ / kStoreFile, empty_store_environment());
    }

    Result<void> make_key_stores() {
        for (const auto& [id, server] : roster_.members().servers) {
            ZABD_TRY(make_key_store(server.host, kServerKeyFile));
            const auto& store = key_stores_.at(server.host);
            if (store.is_revoked)
                return unusable(directory_ / server.host / kServerKeyFile,
                                "a CRL lists this member's certificate. Add --new-key " + server.host);
            if (is_new_ && is_ip_address(server.host) && store.certificate.dns_names.empty())
                advise_once("If clients find names for the members' addresses, Java's need zookeeper.fips-mode=false.");
        }
        for (const auto& client : roster_.clients()) ZABD_TRY(make_key_store(client, kClientKeyFile));
        return {};
    }

    Result<void> make_key_store(const std::string& holder, std::string_view name) {
        const auto file = directory_ / holder / name;
        const bool is_retired = roster_.retired().contains(key_in(file));
        auto store = ZABD_TRY(certificates_.key_store(file, {holder, name == kServerKeyFile, is_retired}));
        if (!store.warning.empty()) advise_once("warning: standard TLS clients refuse these bundles: " + store.warning);
        key_stores_.emplace(holder, std::move(store));
        return {};
    }

    void advise_once(const std::string& line) {
        if (std::ranges::count(advice_, line) == 0) advice_.push_back(line);
    }

    /// After a restore, such a bundle would start a server with outdated voters.
    [[nodiscard]] Result<void> retire_removed() const {
        for (const auto& [id, host] : roster_.removed())
            if (const auto file = directory_ / host / kRosterFile; is_present(file) == true)
                ZABD_TRY(write_file(file, roster_.text()));
        return {};
    }

    /// The bundles still have the secrets of the last run, whether --rotate has replaced them or a person.
    void retire_secrets(const Bundle& next) {
        for (const auto& [id, server] : roster_.members().servers) {
            const auto place = directory_ / server.host;
            for (const auto& token : tokens_in(read_optional(place / kTokenFile).value_or("")))
                roster_.retire(znode::fingerprint_of(token), kTokenFile);
            if (const auto login = super_login_in(read_optional(place / kZabctlFile).value_or("")); !login.empty())
                roster_.retire(znode::fingerprint_of_login(login), kPasswordFile);
        }
        for (const auto& token : tokens_in(next.token)) roster_.unretire(znode::fingerprint_of(token));
        roster_.unretire(znode::fingerprint_of_login(super_login_in(next.zabctl)));
    }

    /// What all members' bundles have in common, except for the roster.
    [[nodiscard]] Result<Bundle> common_bundle(const std::string& ca) const {
        const auto password = ZABD_TRY(read_super_password(directory_));
        Bundle bundle{.ca = ca, .zabctl = zabctl_for_member(roster_.members(), password)};
        const auto source = ZABD_TRY(PropertiesText::read(directory_ / kSettingsFile));
        bundle.settings = ZABD_TRY(PropertiesText::parse(source.with_first_tenants(roster_.clients()), kSettingsFile));
        bundle.token = ZABD_TRY(read_required(directory_ / kTokenFile));
        ZABD_TRY(check_token_file(directory_ / kTokenFile));
        bundle.store_environment = ZABD_TRY(store_environment(directory_, bundle.settings));
        for (const auto& [holder, store] : key_stores_)
            if (!store.is_revoked) bundle.issued += store.certificate.text;
        if (const auto digest = super_digest(password); bundle.settings.get(kSuperDigestKey) != digest)
            return unusable(directory_, fmt::format("{} needs {}={} in {}. Or let --rotate make new secrets",
                                                    kPasswordFile, kSuperDigestKey, digest, kSettingsFile));
        return bundle;
    }

    [[nodiscard]] Path first_bundle() const { return directory_ / roster_.members().servers.begin()->second.host; }

    [[nodiscard]] bool changes_bucket(const Bundle& next) const {
        const auto former = PropertiesText::read(first_bundle() / kSettingsFile).value_or(PropertiesText());
        return former.get("zabd.archive.store") != next.settings.get("zabd.archive.store") ||
               read_optional(first_bundle() / kStoreFile) != next.store_environment;
    }

    Result<void> add_members(const std::string& ca) {
        auto bundle = ZABD_TRY(common_bundle(ca));
        retire_secrets(bundle);
        bundle.roster = roster_;
        if (!options_.archive.empty() || changes_bucket(bundle))
            new_bucket_ = bundle.settings.get("zabd.archive.store");
        for (const auto& [id, server] : roster_.members().servers) {
            const Path place = server.host;
            bundle.id = id;
            bundle.key_store = key_stores_.at(server.host).text;
            bundle.written = read_required(directory_ / place / kWrittenFile).value_or("");
            const auto differs = [&](const auto& file) {
                return read_required(directory_ / place / file.first) != file.second;
            };
            const bool changes = std::ranges::any_of(bundle.files(), differs);
            if (changes) bundle.written = std::max(current_time_line(), bundle.written);
            for (auto& [name, text] : bundle.files()) std::ignore = ZABD_TRY(files_.add(place / name, std::move(text)));
            report(server.host, wire::server_key(id), changes);
        }
        if (bundle.settings.get("zabd.archive.directory") == kLocalArchive &&
            bundle.settings.get("zabd.archive.store").empty())
            advice_.emplace_back(
                "warning: the backups stay on the members' own disks. Name a bucket or a mount with --archive");
        return {};
    }

    Result<void> add_client(const std::string& name, const std::string& ca) {
        const Path place = name;
        bool changes = ZABD_TRY(files_.add(place / kClientKeyFile, key_stores_.at(name).text));
        changes |= ZABD_TRY(files_.add(place / kCaFile, ca));
        changes |= ZABD_TRY(files_.add(place / kZabctlFile, zabctl_for_client(roster_.members(), name)));
        report(name, "client", changes);
        return {};
    }

    void report(const std::string& holder, const std::string& role, bool changes) {
        const auto& store = key_stores_.at(holder);
        const auto expiry = fmt::gmtime(std::to_underlying(store.certificate.expires) / 1000);
        report_ += fmt::format("{} {}: {}, certificate {}\n", changes ? "wrote" : "unchanged",
                               (directory_ / holder).string(), role,
                               store.is_revoked ? "revoked by a CRL. For another, add --new-key " + holder
                                                : fmt::format("valid until {:%F}", expiry));
    }

    const InitOptions& options_;
    const Path& directory_;
    Certificates certificates_;
    std::ostream& out_;
    bool is_new_ = false;
    Roster roster_;
    std::map<std::string, Certificates::KeyStore> key_stores_;  // by holder
    DerivedFiles files_;
    std::string new_bucket_;  // empty unless it or its credentials are new
    std::string report_;
    std::vector<std::string> advice_;  // printed last
};

}  // namespace

Result<void> init(const InitOptions& options, std::ostream& out) { return Init(options, out).run(); }

}  // namespace zabd::setup
