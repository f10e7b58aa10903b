#include "server/program/backup_commands.hpp"

#include "base/text.hpp"
#include "server/program/command_line.hpp"
#include "server/program/recovery_candidates.hpp"
#include "server/program/serving.hpp"
#include "storage/backup/restore.hpp"
#include "storage/backup/verify.hpp"

#include <CLI/CLI.hpp>

#include <iostream>

namespace zabd::program {
namespace {

struct VerifyCommand {
    backup::VerifyOptions options;

    void declare(CLI::App& app) {
        app.add_option("backup", options.place, "Directory of a backup or an archive, or one backup file")->required();
        add_history_option(app, "--history", options.history,
                           "Read only this history and those that it was restored from");
        const auto set_age = [this](const std::string& text) { options.fresher_than = backup::parse_age(text); };
        app.add_option_function<std::string>("--fresher-than", set_age,
                                             "Fail if the newest file is older than this, such as 5m")
            ->type_name("AGE")
            ->check([](const std::string& text) { return backup::parse_age(text) ? "" : "write 90s, 5m, 2h or 1d"; });
    }

    [[nodiscard]] int run() {
        options.now = backup::wall_clock();
        const auto report = backup::verify(storage::real_file_system(), options);
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << backup::text_of(*report);
        return report->problems.empty() ? kExitNormal : kExitNoData;
    }
};

struct RestoreCommand {
    backup::RestoreOptions options;
    std::vector<std::string> to, log_to;
    std::optional<std::string> target_text;

    void declare(CLI::App& app) {
        app.add_option("--from", options.from, "Directory of a backup or an archive, or one backup file")->required();
        app.add_option("--to", to,
                       "New dataDir, or one for each member. It must not exist yet, or hold nothing but myid")
            ->required();
        app.add_option("--log-to", log_to, "New dataLogDir, if that is set: one for each --to");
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
    }

    [[nodiscard]] int run() {
        const auto target =
            target_text ? backup::parse_target(*target_text, backup::wall_clock()) : backup::RecoveryTarget{};
        if (!target) return fail(target.error(), kExitBadConfig);
        options.target = *target;
        if (target->time_ms) std::cerr << "the target time is " << target->text_with_zone() << '\n';
        options.to.assign(to.begin(), to.end());
        options.log_to.assign(log_to.begin(), log_to.end());
        const auto report = backup::restore(options);
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << *report;
        return kExitNormal;
    }
};

struct RecoverCommand {
    std::vector<std::string> members, to;
    bool confirmed = false;

    void declare(CLI::App& app) {
        app.add_option("--members", members,
                       "The zoo.cfg, the dataDir or a quarantine of each member that this machine can read")
            ->required();
        app.add_option("--to", to, "Empty directories that also get the state: the zoo.cfg or the dataDir of each");
        app.add_flag("-y,--yes", confirmed, "Do not ask");
    }

    [[nodiscard]] int run() const {
        auto candidates = RecoveryCandidates::find(members, to);
        if (!candidates) return fail(candidates.error(), kExitNoData);
        std::cout << candidates->plan() << (confirmed ? "" : "Type yes to continue: ") << std::flush;
        if (std::string answer; !confirmed && (!std::getline(std::cin, answer) || trimmed(answer, " \r") != "yes")) {
            std::cout << "nothing was changed\n";
            return kExitUnexpected;
        }
        const auto report = candidates->recover();
        if (!report) return fail(report.error(), kExitNoData);
        std::cout << *report;
        return kExitNormal;
    }
};

template <class Subcommand>
void declare_subcommand(CLI::App* app, std::function<int()>& chosen) {
    const auto command = std::make_shared<Subcommand>();
    command->declare(*app);
    app->callback([command, &chosen] { chosen = [command] { return command->run(); }; });
}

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

}  // namespace zabd::program
