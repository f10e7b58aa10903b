#include "programs/zabd/backup_commands.hpp"

#include "base/suggestions.hpp"
#include "base/text.hpp"
#include "programs/zabd/command_line.hpp"
#include "programs/zabd/configured_archive.hpp"
#include "programs/zabd/progress_line.hpp"
#include "programs/zabd/recovery_candidates.hpp"
#include "programs/zabd/serving.hpp"
#include "programs/zabd/subcommand.hpp"
#include "storage/backup/restore.hpp"
#include "storage/backup/verify.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <utility>

namespace zabd::programs {
namespace {

constexpr const char* kPlaceHelp = "A directory or a bucket, one backup file, or - for standard input";

Result<config::Config> config_if_given(const std::string& file, config::Scripts scripts) {
    return file.empty() ? config::Config() : config::read_config(file, {}, scripts);
}

/// Such as "1,2,3". Empty for a standalone server.
std::string voter_ids(const config::Config& config) {
    std::string ids;
    if (config.ensemble)
        for (const auto id : config.ensemble->membership.voters())
            ids += (ids.empty() ? "" : ",") + std::to_string(std::to_underlying(id));
    return ids;
}

std::filesystem::path real_home(const std::filesystem::path& data_dir) {
    std::error_code ignored;
    return weakly_canonical(absolute(storage::Layout(data_dir).home(), ignored), ignored);
}

void add_drill_flag(CLI::App& app, Purpose& purpose, const std::string& more_help = {}) {
    app.add_flag_callback(
        "--drill", [&purpose] { purpose = Purpose::kDrill; },
        "Begin a drill or a clone, which never stops the original or writes into its archive" + more_help);
}

void add_scripts_flag(CLI::App& app, config::Scripts& scripts) {
    app.add_flag_callback(
        "--run-scripts", [&scripts] { scripts = config::Scripts::kRun; },
        "Let bash run the scripts beside zoo.cfg even if another user can change them");
}

/// The line is gone before the result is printed.
auto with_progress(auto& options, const auto& work) {
    ProgressLine line;
    options.progress = line.progress();
    return work();
}

struct VerifyCommand {
    backup::VerifyOptions options;
    std::string place, config_file;
    bool reads_all = false;
    config::Scripts scripts = config::Scripts::kIfTrusted;

    void declare(CLI::App& app) {
        app.add_option("backup", place, kPlaceHelp);
        app.add_option("--config", config_file, "A member's zoo.cfg, for its archive and credentials");
        add_scripts_flag(app, scripts);
        add_history_option(app, "--history", options.history,
                           "Read only this history and those that it was restored from");
        const auto set_age = [this](const std::string& text) { options.fresher_than = backup::parse_age(text); };
        app.add_option_function<std::string>("--fresher-than", set_age,
                                             "The regular check: fail if the newest file is older than this, such "
                                             "as 5m, and read only new files")
            ->type_name("AGE")
            ->check([](const std::string& text) { return backup::parse_age(text) ? "" : "write 90s, 5m, 2h or 1d"; });
        app.add_flag("--all", reads_all, "Read every file, and rebuild the states. The default without --fresher-than");
    }

    [[nodiscard]] int run() {
        const auto config = config_if_given(config_file, scripts);
        const auto stores = config ? stores_of(config->backup, place) : std::unexpected(config.error());
        if (!stores) return fail(stores.error(), kExitBadConfig);
        int worst = kExitNormal;
        for (const auto& store : *stores) {
            if (stores->size() > 1) std::cout << store->traits().place << ":\n";
            worst = std::max(worst, verify(*store));
        }
        return worst;
    }

    [[nodiscard]] int verify(backup::Store& store) {
        options.now = backup::wall_clock();
        if (options.fresher_than && !reads_all) options.regular = record_place(store, config_file);
        const auto report = with_progress(options, [&] { return backup::verify(store, options); });
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << backup::text_of(*report);
        return report->problems.empty() ? kExitNormal : kExitNoData;
    }
};

struct RestoreCommand {
    backup::RestoreOptions options;
    std::string from, config_file, voters;
    std::vector<std::string> to, log_to;
    std::optional<std::string> target_text;
    config::Scripts scripts = config::Scripts::kIfTrusted;

    void declare(CLI::App& app) {
        auto* config =
            app.add_option("config,--config", config_file,
                           "This member's zoo.cfg, for its archive and its directories. Their data are set aside");
        add_scripts_flag(app, scripts);
        app.add_option("--from", from, kPlaceHelp);
        auto* roots = app.add_option(
            "--to", to, "New dataDir, or one for each member. It must not exist yet, or hold nothing but myid");
        app.add_option("--log-to", log_to, "New dataLogDir, if that is set: one for each --to")->needs(roots);
        const auto set_target = [this](const std::string& text) { target_text = text; };
        auto* at = app.add_option_function<std::string>(
            "--at", set_target, "15:00, 2026-11-23T15:00:30, or 10m for ten minutes ago (default: the newest state)");
        app.add_option_function<std::string>("--zxid", set_target, "Last transaction to restore, such as 0x200000007")
            ->check([](const std::string& text) { return text.starts_with("0x") ? "" : "a zxid begins with 0x"; })
            ->excludes(at);
        add_history_option(app, "--history", options.history, "The history to restore, if the archive has several");
        app.add_option("--epoch", options.epoch,
                       "Epoch of the new history, as the first member's restore has printed it");
        add_history_option(app, "--id", options.id, "ID of the new history, as that restore has printed it");
        app.add_option("--voters", voters, "Refuse unless zoo.cfg has these voters, as that restore has printed them")
            ->needs(config);
        add_drill_flag(app, options.purpose, ". The default with --config and one --to that is not its dataDir");
    }

    [[nodiscard]] int run() {
        const auto target =
            target_text ? backup::parse_target(*target_text, backup::wall_clock()) : backup::RecoveryTarget{};
        if (!target) return fail(target.error(), kExitBadConfig);
        options.target = *target;
        if (target->time_ms) std::cerr << "the target time is " << target->text_with_zone() << '\n';
        const auto report = restore();
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << *report;
        return kExitNormal;
    }

    Result<std::string> restore() {
        if (config_file.empty() && (from.empty() || to.empty()))
            return failure(ErrorKind::kBadConfig, "give --config with this member's zoo.cfg, or --from and --to");
        const auto config = ZABD_TRY(config_if_given(config_file, scripts));
        ZABD_TRY(check_voters(config));
        auto stores = ZABD_TRY(stores_of(config.backup, from));
        options.command = command(config);
        options.takes_newest = !config_file.empty();
        if (!config_file.empty() && to.size() == 1 && real_home(to.front()) != real_home(config.data_dir))
            options.purpose = Purpose::kDrill;
        options.to.assign(to.begin(), to.end());
        options.log_to.assign(log_to.begin(), log_to.end());
        if (to.empty()) {
            options.replaced = ZABD_TRY(data_to_replace(config.layout()));
            options.to = {config.layout().root()};
            options.log_to = {config.layout().log_root()};
        }
        const auto store = ZABD_TRY(furthest_of(std::move(stores)));
        const auto configured = from.empty() ? Stores() : stores_of(config.backup, "").value_or(Stores());
        for (const auto& archive : configured) options.archives.push_back(archive.get());
        return with_progress(options, [&] { return backup::restore(*store, options); });
    }

    /// A restored state has no stored members yet, so nothing else keeps two lists of voters from electing two leaders.
    [[nodiscard]] Result<void> check_voters(const config::Config& config) const {
        const auto own = voter_ids(config);
        if (voters.empty() || voters == own) return {};
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{}: has {}, but the first restored member has the voters {}. Both could get a "
                                   "leader, so nothing was changed. Correct the server lines here. If those of the "
                                   "first member are wrong, correct them and begin again there",
                                   config_file, own.empty() ? "no ensemble" : "the voters " + own, printable(voters)));
    }

    [[nodiscard]] std::string command(const config::Config& config) const {
        std::string text = "zabd restore";
        if (!config_file.empty()) text += " --config " + shell_word(config_file);
        if (config.ensemble && to.empty()) text += " --voters=" + voter_ids(config);
        if (!from.empty()) text += " --from " + shell_word(from);
        if (!to.empty()) text += " --to " + shell_word(to.front());
        if (!log_to.empty()) text += " --log-to " + shell_word(log_to.front());
        return text;
    }
};

struct RecoverCommand {
    std::vector<std::string> members, to;
    bool confirmed = false;
    config::Scripts scripts = config::Scripts::kIfTrusted;
    Purpose purpose = Purpose::kSuccessor;

    void declare(CLI::App& app) {
        app.add_option("--members", members,
                       "The zoo.cfg, the dataDir or a quarantine of each member that this machine can read")
            ->required();
        app.add_option("--to", to, "Empty directories that also get the state: the zoo.cfg or the dataDir of each");
        app.add_flag("-y,--yes", confirmed, "Do not ask");
        add_drill_flag(app, purpose);
        add_scripts_flag(app, scripts);
    }

    [[nodiscard]] int run() const {
        auto candidates = RecoveryCandidates::find(members, to, scripts);
        if (!candidates) return fail(candidates.error(), kExitNoData);
        std::cout << candidates->plan() << (confirmed ? "" : "Type yes to continue: ") << std::flush;
        if (std::string answer; !confirmed && (!std::getline(std::cin, answer) || trimmed(answer, " \r") != "yes")) {
            std::cout << "nothing was changed\n";
            return kExitUnexpected;
        }
        const auto report = candidates->recover(purpose);
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << *report;
        return kExitNormal;
    }
};

}  // namespace

void add_history_option(CLI::App& app, const char* name, std::optional<HistoryId>& id, const char* help) {
    app.add_option_function<std::string>(
           name, [&id](const std::string& text) { id = parse_history(text); }, help)
        ->type_name("ID")
        ->check([](const std::string& text) { return parse_history(text) ? "" : "an id has 16 hex digits"; });
}

void declare_backup_commands(CLI::App& app, std::function<int()>& chosen) {
    declare_subcommand<VerifyCommand>(
        app.add_subcommand("verify", "Check a backup or an archive for corruption, and list its contents"), chosen);
    declare_subcommand<RestoreCommand>(
        app.add_subcommand("restore", "Restore a backup, or do a point-in-time recovery from an archive"), chosen);
    declare_subcommand<RecoverCommand>(
        app.add_subcommand("recover",
                           "Disaster recovery after corruption or quorum loss: continue with the best remaining data"),
        chosen);
}

}  // namespace zabd::programs
