#include "programs/setup/init.hpp"

#include "base/text.hpp"
#include "programs/setup/archive_settings.hpp"
#include "programs/setup/bundle.hpp"
#include "programs/setup/templates.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::setup {
namespace {

constexpr auto kPasswordFile = "super-password";
constexpr auto kSuperDigestKey = "DigestAuthenticationProvider.superDigest";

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
        if (!options_.archive.empty()) ZABD_TRY(set_archive(directory_, options_.archive, out_));
        ZABD_TRY(write_file(directory_ / kRosterFile, roster_.text()));
        ZABD_TRY(write_members(ca));
        ZABD_TRY(retire_removed());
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
            if (client == kTokenFile || client == kPasswordFile || client == kArchivePasswordFile)
                return failure(ErrorKind::kBadConfig, client + " cannot name a client, because a file has that name");
        return {};
    }

    Result<void> plan_ensemble() {
        if (options_.hosts.empty() || !options_.added.empty() || !options_.removed.empty() ||
            !options_.reinstated.empty() || options_.certificates.renew)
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

    /// After a restore, such a bundle would start a server with outdated voters.
    [[nodiscard]] Result<void> retire_removed() const {
        for (const auto& [id, host] : roster_.removed())
            if (const auto file = directory_ / host / kRosterFile; is_present(file) == true)
                ZABD_TRY(write_file(file, roster_.text()));
        return {};
    }

    Result<void> write_members(const std::string& ca) {
        const auto password = ZABD_TRY(super_password());
        Bundle bundle{.roster = roster_, .ca = ca, .zabctl = zabctl_for_member(roster_.members(), password)};
        const auto source = ZABD_TRY(PropertiesText::read(directory_ / kSettingsFile));
        bundle.settings = ZABD_TRY(PropertiesText::parse(source.with_first_tenants(roster_.clients()), kSettingsFile));
        bundle.token = ZABD_TRY(read_required(directory_ / kTokenFile));
        bundle.store_environment = ZABD_TRY(store_environment(directory_, bundle.settings));
        if (const auto digest = super_digest(password); bundle.settings.get(kSuperDigestKey) != digest)
            return failure(ErrorKind::kBadConfig, fmt::format("{}: {} needs {}={} in {}", directory_.string(),
                                                              kPasswordFile, kSuperDigestKey, digest, kSettingsFile));
        for (const auto& [id, server] : roster_.members().servers) {
            const auto place = directory_ / server.host;
            const auto store =
                ZABD_TRY(certificates_.key_store(place / kServerKeyFile, {.name = server.host, .is_host = true}));
            bundle.id = id;
            bundle.key_store = store.text;
            const auto now = current_time_line();
            bundle.written = read_required(place / kWrittenFile).value_or(now);
            const bool changed = ZABD_TRY(bundle.write(place));
            if (changed) ZABD_TRY(write_file(place / kWrittenFile, std::max(now, bundle.written)));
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
        bool changed = ZABD_TRY(update_file(place / kClientKeyFile, store.text));
        changed |= ZABD_TRY(update_file(place / kCaFile, ca));
        changed |= ZABD_TRY(update_file(place / kZabctlFile, zabctl_for_client(roster_.members(), name)));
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
