#include "server/setup/init.hpp"

#include "base/text.hpp"
#include "server/setup/bundle.hpp"
#include "server/setup/templates.hpp"
#include "storage/backup/store/environment.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

#include <cstdlib>
#include <utility>

namespace zabd::setup {
namespace {

using backup::RemoteAddress;

constexpr auto kPasswordFile = "super-password";

Result<void> check_archive(const std::string& place) {
    if (!RemoteAddress::is_meant(place)) return place.empty() ? Result<void>() : check_service_path(place);
    const auto address = RemoteAddress::parse(place);
    if (!address) return failure(ErrorKind::kBadConfig, "--archive " + address.error().where);
    return {};
}

/// The variables of this process that the bucket needs.
backup::Variables credentials_for(const std::string& bucket) {
    backup::Variables found;
    const auto take = [&](const char* name) {
        if (const char* value = std::getenv(name); value != nullptr && *value != '\0') found[name] = value;
    };
    if (bucket.contains("s3://")) {
        for (const auto* name : {"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"})
            take(name);
        if (std::getenv("AWS_SESSION_TOKEN") == nullptr)  // such keys expire within hours
            for (const auto* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}) take(name);
    }
    if (bucket.starts_with("crypt+")) take(RemoteAddress::kPassword);
    return found;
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
        if (!options_.archive.empty()) ZABD_TRY(set_archive());
        ZABD_TRY(write_file(directory_ / kRosterFile, roster_.text()));
        ZABD_TRY(write_members(ca));
        for (const auto& client : roster_.clients()) ZABD_TRY(write_client(client, ca));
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
            if (client == kTokenFile || client == kPasswordFile)
                return failure(ErrorKind::kBadConfig, client + " cannot name a client, because a file has that name");
        return {};
    }

    Result<void> plan_ensemble() {
        if (options_.hosts.empty() || !options_.added.empty() || !options_.removed.empty() ||
            options_.certificates.renew)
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
        if (!options_.added.empty()) {
            const auto id = ZABD_TRY(roster_.add(options_.added));
            if (!options_.replaced.empty()) ZABD_TRY(roster_.replace(options_.replaced, id));
            advice_.emplace_back(
                "Copy the new member's bundle to its machine, and run there as root: zabd join BUNDLE");
        }
        if (!options_.removed.empty()) {
            const auto id = ZABD_TRY(roster_.remove(options_.removed));
            advice_.push_back(fmt::format("On a member, run: zabctl members remove {}", std::to_underlying(id)));
        }
        for (const auto& client : options_.clients) {
            ZABD_TRY(roster_.add_client(client));
            advice_.push_back(fmt::format("On a member, run: zabctl create /{} '' {}", client, acl_for_client(client)));
        }
        if (advice_.empty() || options_.certificates.renew || !options_.archive.empty())
            advice_.emplace_back("Copy changed bundles to their machines. On a member, run as root: zabd join BUNDLE");
        return {};
    }

    Result<void> create_sources() {
        ZABD_TRY(certificates_.create_authority());
        ZABD_TRY(create_source(kTokenFile, random_secret() + "\n"));
        ZABD_TRY(create_source(kPasswordFile, random_secret() + "\n"));
        const auto password = ZABD_TRY(super_password());
        ZABD_TRY(create_source(kSettingsFile, production_settings(password)));
        return create_source(kStoreFile, empty_store_environment());
    }

    Result<void> create_source(const char* name, const std::string& text) const {
        const bool exists = ZABD_TRY(is_present(directory_ / name));
        if (!exists) ZABD_TRY(write_file(directory_ / name, text));
        return {};
    }

    [[nodiscard]] Result<std::string> super_password() const {
        const auto text = ZABD_TRY(read_required(directory_ / kPasswordFile));
        return std::string(trimmed(text, "\r\n"));
    }

    Result<void> set_archive() {
        const bool is_bucket = RemoteAddress::is_meant(options_.archive);
        if (is_bucket) ZABD_TRY(store_credentials());
        const auto settings = ZABD_TRY(PropertiesText::read(directory_ / kSettingsFile));
        const auto line =
            fmt::format("zabd.archive.{}={}\n", is_bucket ? "store" : "directory", property_value(options_.archive));
        ZABD_TRY(write_file(directory_ / kSettingsFile, settings.with(R"(zabd\.archive\.(?:store|directory))", line)));
        return {};
    }

    Result<void> store_credentials() {
        const auto file = directory_ / kStoreFile;
        auto text = ZABD_TRY(read_required(file));
        auto stored = ZABD_TRY(backup::variables_in(file));
        auto wanted = credentials_for(options_.archive);
        if (options_.archive.starts_with("crypt+") && !stored.contains(RemoteAddress::kPassword))
            wanted.emplace(RemoteAddress::kPassword, random_secret());
        if (!text.ends_with('\n')) text += '\n';
        for (const auto& [name, value] : wanted) {
            if (RE2::PartialMatch(value, R"([\r\n])"))
                return failure(ErrorKind::kBadConfig, name + " has a line break");
            if (stored.emplace(name, value).second) {
                text += fmt::format("{}='{}'\n", name, value);
                out_ << file.string() << ": added " << name << '\n';
            } else if (stored[name] != value) {
                advice_.push_back(
                    fmt::format("warning: {} keeps its {}. To change that, edit it", file.string(), name));
            }
        }
        if (!stored.contains("AWS_ACCESS_KEY_ID") && !stored.contains("RCLONE_CONFIG"))
            advice_.push_back("warning: if the bucket needs credentials, put them into " + file.string() +
                              ", and run zabd init again");
        ZABD_TRY(write_file(file, text));
        return {};
    }

    Result<void> write_members(const std::string& ca) {
        const auto password = ZABD_TRY(super_password());
        Bundle bundle{.roster = roster_, .ca = ca, .zabctl = zabctl_for_member(roster_.members(), password)};
        bundle.settings = ZABD_TRY(PropertiesText::read(directory_ / kSettingsFile));
        bundle.token = ZABD_TRY(read_required(directory_ / kTokenFile));
        bundle.store_environment = ZABD_TRY(read_required(directory_ / kStoreFile));
        for (const auto& [id, server] : roster_.members().servers) {
            const auto place = directory_ / server.host;
            const auto store =
                ZABD_TRY(certificates_.key_store(place / kServerKeyFile, {.name = server.host, .is_host = true}));
            bundle.id = id;
            bundle.key_store = store.text;
            const bool changed = ZABD_TRY(bundle.write(place));
            report(place, wire::server_key(id), store, changed);
        }
        if (bundle.settings.get("zabd.archive.directory") == kLocalArchive &&
            bundle.settings.get("zabd.archive.store").empty())
            advice_.emplace_back(
                "warning: the backups stay on the members' own disks. Name a bucket or a mount with --archive");
        return {};
    }

    Result<void> write_client(const std::string& name, const std::string& ca) {
        const auto place = directory_ / name;
        const auto store = ZABD_TRY(certificates_.key_store(place / kClientKeyFile, {.name = name}));
        ZABD_TRY(make_directory(place));
        bool changed = ZABD_TRY(write_file(place / kClientKeyFile, store.text));
        changed |= ZABD_TRY(write_file(place / kCaFile, ca));
        changed |= ZABD_TRY(write_file(place / kZabctlFile, zabctl_for_client(roster_.members(), name)));
        report(place, "client", store, changed);
        return {};
    }

    void report(const Path& place, const std::string& role, const Certificates::KeyStore& store, bool changed) {
        out_ << fmt::format("{} {}: {}, certificate valid until {}\n", changed ? "wrote" : "unchanged", place.string(),
                            role, store.expiry);
    }

    const InitOptions& options_;
    const Path& directory_;
    Certificates certificates_;
    std::ostream& out_;
    bool is_new_ = false;
    Roster roster_;
    std::vector<std::string> advice_;  // printed last
};

}  // namespace

Result<void> init(const InitOptions& options, std::ostream& out) { return Init(options, out).run(); }

}  // namespace zabd::setup
