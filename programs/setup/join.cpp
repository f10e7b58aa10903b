#include "programs/setup/join.hpp"

#include "base/host_port.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/config.hpp"
#include "core/membership/join_step.hpp"
#include "net/dns/lookup.hpp"
#include "net/listening_sockets.hpp"
#include "programs/setup/ensemble_admin.hpp"
#include "programs/setup/installation.hpp"
#include "programs/setup/rotation.hpp"
#include "programs/setup/store_access.hpp"
#include "server/system/role_query.hpp"
#include "storage/hard_state.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <thread>

namespace zabd::setup {
namespace {

using core::JoinFacts;
using core::JoinStep;

constexpr std::chrono::seconds kSyncWait{60};
constexpr auto kOutdatedMark = "/run/zabd-join/outdated";  // has the id of the process that needs a restart
constexpr auto kJoinedMark = "/etc/zabd/bundle/joined";

Result<void> check_own_host(const Bundle& bundle, const PropertiesText& settings) {
    if (equal_but_for_case(settings.get("quorumListenOnAllIPs"), "true")) return {};
    const auto& host = bundle.server().host;
    const auto addresses = dns::Lookup(host, std::chrono::seconds(30)).wait().addresses;
    const auto refuse = [&](std::string_view why) {
        return failure(ErrorKind::kBadConfig, fmt::format("the bundle is for {}, {}. Nothing was changed", host, why));
    };
    if (addresses.empty()) return refuse("but this machine cannot resolve that name");
    if (!is_loopback(host) && std::ranges::all_of(addresses, [](const auto& one) { return one.is_loopback(); }))
        return refuse("which is a loopback address here, so other members could not connect. Correct /etc/hosts");
    if (!net::check_listening(host, 0).error.empty())
        return refuse(
            "which is not an address of this machine. Behind NAT, add quorumListenOnAllIPs=true to its zoo.cfg");
    return {};
}

Result<bool> is_archive_empty(const config::BackupConfig& config) {
    for (const auto& place : {config.archive_directory.string(), config.archive_store}) {
        if (place.empty()) continue;
        const auto file = ZABD_TRY(perform_as_service({StoreTask::kFindFiles, place, config.archive_environment_file}));
        if (!file.empty()) return false;
    }
    return true;
}

/// Files that cannot be read count as a history.
bool has_history(const storage::Layout& layout) {
    if (is_present(layout.hard_state()) == false) return false;
    const auto found = storage::read_hard_state(storage::real_file_system(), layout.hard_state());
    return !found || found->newest.state.has_history || found->newest.state.current_epoch != 0;
}

Error refusal_without_data(const Result<bool>& archive_is_empty, const Error& silence) {
    if (!archive_is_empty)
        return {ErrorKind::kIo,
                "the server was not started, because the archive cannot be read: " + archive_is_empty.error().where +
                    "\nIf the store is down, join again later. Otherwise correct zoo.cfg or store.env in the directory "
                    "of zabd init, run that command, and join with the new bundle"};
    return {
        ErrorKind::kIo,
        fmt::format("the server was not started: it has no data, {}and no member serves it ({}).\n"
                    "- If the ensemble serves or will come back, join again when this machine reaches it.\n"
                    "- If most members have lost their data, follow docs/recovery.md, whose systemctl start starts "
                    "this server.\n"
                    "- If all have, run this on one member, and the command that it prints on the others. Then join "
                    "again: zabd restore --config /etc/zabd/zoo.cfg{}",
                    *archive_is_empty ? "" : "the archive has an earlier history, ", silence.where,
                    *archive_is_empty ? "" : "\n- A new ensemble needs an empty archive: zabd init --archive PLACE")};
}

/// The steps after the files are in place.
class Joining {
public:
    Joining(const Bundle& bundle, Installation& installation, config::Config config, std::ostream& out)
        : bundle_(bundle), installation_(installation), config_(std::move(config)), out_(out) {}

    Result<void> run() {
        JoinFacts facts{.is_founder = bundle_.roster.is_founder(bundle_.id),
                        .lists_founder = bundle_.roster.is_founder(bundle_.roster.members().servers.begin()->first),
                        .has_joined = is_present(kJoinedMark) != false,
                        .has_history = has_history(config_.layout())};
        out_ << "looking for the ensemble\n";
        const auto archive_is_empty = facts.has_history ? false : is_archive_empty(config_.backup);
        facts.archive_is_empty = archive_is_empty.value_or(false);
        const auto members = current_members();
        if (members) facts.ensemble = standing_in(*members);

        switch (join_step(facts)) {
            case JoinStep::kFound: ZABD_TRY(found()); break;
            case JoinStep::kStart:
                if (members) ZABD_TRY(installation_.list_members(*members));
                ZABD_TRY(start());
                break;
            case JoinStep::kAdd: ZABD_TRY(add_to(*members, facts.has_history)); break;
            case JoinStep::kRefuseOutsider:
                return failure(ErrorKind::kBadConfig, name() +
                                                          " is not a member any more, or its id belongs to another "
                                                          "host. Stop it: systemctl disable --now zabd");
            case JoinStep::kRefuseWithoutData:
                ZABD_TRY(enable_service());  // the procedures of a recovery only start it
                return std::unexpected(refusal_without_data(archive_is_empty, members.error()));
        }
        return finish();
    }

private:
    [[nodiscard]] std::string name() const { return wire::server_key(bundle_.id) + " (" + bundle_.server().host + ")"; }

    /// The bundle's list may be older or newer than the installed one.
    [[nodiscard]] Result<wire::EnsembleLines> current_members() const {
        auto known = installation_.settings().members();
        for (const auto& line : bundle_.roster.members().servers) known.servers.insert(line);
        return ask_members(known);
    }

    [[nodiscard]] JoinFacts::Ensemble standing_in(const wire::EnsembleLines& members) const {
        using enum JoinFacts::Ensemble;
        const auto own = members.servers.find(bundle_.id);
        if (own == members.servers.end()) return kOmitsUs;
        return is_same_host(own->second.host, bundle_.server().host) ? kListsUs : kHasOurIdElsewhere;
    }

    Result<void> found() {
        out_ << "no member serves, and the archive is empty. If all members are empty too, they found a new ensemble\n";
        ZABD_TRY(installation_.list_members(bundle_.roster.members()));
        ZABD_TRY(installation_.allow_founding());
        return start();
    }

    /// A server that waits without data may have started with other files, and loses nothing by a restart.
    Result<void> start() const {
        if (!has_history(config_.layout())) ZABD_TRY(stop_service());
        return start_service();
    }

    /// `resumes`: an earlier run was interrupted, perhaps after its last reconfiguration.
    Result<void> add_to(wire::EnsembleLines members, bool resumes) {
        const auto replaced = bundle_.roster.predecessor_among(members, bundle_.id);
        const auto [own, is_new] = members.servers.emplace(bundle_.id, bundle_.server());
        if (is_new) own->second.observer = true;
        ZABD_TRY(installation_.list_members(members));
        ZABD_TRY(start());
        if (is_new || replaced || own->second.observer != bundle_.server().observer) {
            out_ << "adding " << name() << " once it has synchronised. If this is interrupted, join again\n";
            ZABD_TRY(add_member(wire::server_line(bundle_.id, bundle_.server()), replaced, out_));
        } else if (!resumes) {
            return {};
        }
        advice_ = "Run `zabd join` on each other member, and give the applications their new connection string.\n";
        if (replaced || !bundle_.roster.removed().empty())
            advice_ += fmt::format("If {} still runs, stop it: systemctl disable --now zabd\n",
                                   replaced ? members.servers.at(*replaced).host : "a former member");
        for (const auto& [id, server] : bundle_.roster.members().servers)
            if (!members.servers.contains(id))
                advice_ += fmt::format(
                    "warning: the bundles also list {0}. Join there, or run: zabd init --remove {0}\n", server.host);
        return {};
    }

    Result<void> finish() {
        auto members = current_members();
        if (!members && server::ask_role(config_.data_dir)) {
            members = current_members();
            if (!members)
                return failure(ErrorKind::kIo, name() + " serves, but not root's zabctl: " + members.error().where +
                                                   "\nAfter a rotation, join with the current bundle");
        }
        if (!members) {
            out_ << name() << " runs, and waits for the other members. Join the next one.\n"
                 << "If none is left, `zabctl status` names the cause. Fix it, and run `zabd join` again to finish.\n";
            return {};
        }
        ZABD_TRY(await_serving());
        if (standing_in(*members) == JoinFacts::Ensemble::kListsUs) {
            ZABD_TRY(installation_.list_members(*members));
            if (members->servers.at(bundle_.id).observer == bundle_.server().observer)
                ZABD_TRY(write_file(kJoinedMark, ""));
        }
        ZABD_TRY(share_super_password(bundle_));
        ZABD_TRY(protect_clients(bundle_.roster.clients(), out_));
        if (const auto recorded = record_certificates(bundle_, *members); !recorded)
            out_ << "The ensemble does not list all certificates yet, as during an upgrade: " << recorded.error().where
                 << '\n';
        const auto archived = test_archive();
        ZABD_TRY(revoke_retired(bundle_, *members, out_));
        ZABD_TRY(archived);
        ZABD_TRY(print_status(out_));
        out_ << name() << " has joined.\n" << advice_;
        warn_of_forgotten(*members);
        return {};
    }

    /// A member that the bundles omit gets no new certificates. One that awaits its successor is not forgotten.
    void warn_of_forgotten(wire::EnsembleLines running) const {
        const auto& roster = bundle_.roster;
        for (const auto& [id, server] : roster.members().servers)
            if (const auto leaving = roster.predecessor_among(running, id)) running.servers.erase(*leaving);
        for (const auto& [id, host] : roster.removed())
            if (running.servers.contains(id))
                out_ << fmt::format(
                    "warning: {0} is a member, but the bundles omit it. Run zabctl members remove {1}, "
                    "or zabd init --reinstate {0}\n",
                    host, std::to_underlying(id));
    }

    Result<void> await_serving() const {
        const auto deadline = std::chrono::steady_clock::now() + kSyncWait;
        while (!server::ask_role(config_.data_dir)) {
            if (std::chrono::steady_clock::now() > deadline) return service_failure(name() + " does not serve yet");
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
        return {};
    }

    Result<void> test_archive() const {
        const auto& admin = config_.admin;
        if (!config_.backup.archives()) out_ << "warning: zoo.cfg has no archive, so this member makes no backups\n";
        if (!config_.backup.archives() || !admin.enabled || admin.tls) return {};
        const auto token = read_first_line(Path(kConfigDirectory) / kTokenFile);
        auto archived =
            archive_now(host_port_text(wire::is_wildcard(admin.address) ? "127.0.0.1" : admin.address, admin.port),
                        token.value_or(""));
        if (!archived)
            archived.error().where.insert(0, name() + " serves, but has no backups until this is resolved: ");
        return archived;
    }

    const Bundle& bundle_;
    Installation& installation_;
    config::Config config_;
    std::ostream& out_;
    std::string advice_;
};

}  // namespace

Result<void> join(const JoinOptions& options, std::ostream& out) {
    if (::geteuid() != 0) return failure(ErrorKind::kBadConfig, "zabd join installs a service, so run it as root");
    const auto bundle = ZABD_TRY(Bundle::read(options.bundle));
    if (is_present("/run/systemd/system") != true)
        return failure(ErrorKind::kBadConfig,
                       "zabd join needs systemd. For other systems, see docs/production.md#the-files");
    ZABD_TRY(make_directory(kRunDirectory));
    const auto lock = ZABD_TRY(lock_directory(kRunDirectory));

    auto installation = ZABD_TRY(Installation::inspect(bundle, out));
    ZABD_TRY(check_own_host(bundle, installation.settings()));
    if (!options.skips_bucket_test) ZABD_TRY(installation.prove_bucket());
    if (const auto login = installation.replaced_super_login();
        !login.empty() && !service_process().empty() && has_history(installation.layout()))
        ZABD_TRY(introduce_super_password(bundle, installation.settings().members(), login));
    const bool changed = ZABD_TRY(installation.install());
    if (changed) ZABD_TRY(write_file(kOutdatedMark, service_process()));
    auto config = ZABD_TRY(config::read_config(Path(kConfigDirectory) / kSettingsFile));
    auto joined = Joining(bundle, installation, std::move(config), out).run();
    if (const auto process = service_process(); !process.empty() && read_optional(kOutdatedMark) == process)
        out << "The server still runs with its former settings or program. On one member at a time, run: zabctl status "
               "--wait && systemctl restart zabd\n";
    return joined;
}

}  // namespace zabd::setup
