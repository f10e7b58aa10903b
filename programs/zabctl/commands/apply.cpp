// `apply` makes a subtree equal to a directory of files (ops/past/apply.hpp).
//
// It works without the chroot, because it may have to create that. So paths include the chroot.
// Values are printed only on request, because they may be secrets and the output may be the log of a pipeline.
#include "ops/past/apply.hpp"

#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/line_diff.hpp"
#include "programs/zabctl/subtree_writes.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <span>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using ops::past::ApplyPlan, ops::past::UndoStep, ops::subtree::DirectoryNodes;

/// "/a, /b, /c and 2 more".
std::string first_few(const std::vector<std::string>& paths) {
    constexpr std::size_t kNamed = 5;
    const auto named = std::span(paths).first(std::min(paths.size(), kNamed));
    return line_for_terminal(fmt::format("{}", fmt::join(named, ", "))) +
           (paths.size() > kNamed ? fmt::format(" and {} more", paths.size() - kNamed) : "");
}

class Apply : public Command {
    std::string directory_, path_, acl_;
    ops::subtree::DirectoryOptions reading_;
    ops::past::ApplyOptions options_;
    bool dry_run_ = false;
    bool with_diff_ = false;
    bool in_parts_ = false;
    bool forced_ = false;

    void declare(CLI::App& app) override {
        app.add_option("directory", directory_,
                       "Each file is a node with its bytes; a file named zknode.data has the data of its directory")
            ->type_name("DIR")
            ->required();
        path_argument(app, path_);
        app.add_flag("-n,--dry-run", dry_run_, "Only list the changes; exit with 11 if there are any");
        app.add_flag("--diff", with_diff_, "Also print the lines that change, which may be secrets");
        app.add_flag("--delete", options_.deletes,
                     "Delete the nodes that have no file, except ephemerals, locks and queues");
        app.add_option("--exclude", reading_.exclusions.patterns,
                       "Leave out files and nodes with such a name, or such a path below DIR if it has a slash; can be "
                       "repeated")
            ->type_name("PATTERN")
            ->allow_extra_args(false);
        app.add_flag("--hidden", reading_.exclusions.with_hidden,
                     "Include names that begin with a dot, except those of git and of editors");
        app.add_flag("--follow-links", reading_.follows_links_outside,
                     "Also follow symbolic links that lead out of DIR");
        app.add_option("--acl", acl_, "ACL of new nodes (default: that of their parent)")->type_name("ACL");
        app.add_flag("--in-parts", in_parts_,
                     "If the changes are too large for one transaction, use several; this is not atomic");
        app.add_flag("--force", forced_,
                     "Go on although DIR or PATH looks mistaken, as when most nodes would be deleted");
    }

    asio::awaitable<void> run(Context& context) override {
        const auto files = read_files(context);
        auto* client = co_await context.root_client();
        auto tree = tree_of(context, *client);
        tree.bounds.chroot_bytes = 0;
        const auto plan = co_await reported_as("changed", ops::past::prepare_apply(*client, files, options_));
        const bool swapped = co_await look_swapped(context, plan);
        const auto doubt = forced_   ? ""
                           : swapped ? fmt::format("{} is a directory here, and {} is a node: DIR comes before PATH",
                                                   path_, directory_)
                                     : doubt_about_deletes(files, plan);
        if (!doubt.empty() && !dry_run_)
            throw Failure(kFailed,
                          doubt + ". Check with --dry-run, and add --force if that is right; nothing was changed");
        const auto mode = in_parts_ ? ops::past::UndoMode::kInParts : ops::past::UndoMode::kAtomic;
        if (!dry_run_) co_await reported_as("changed", ops::past::write_apply(tree, files, options_, plan, mode));

        const bool atomic = ops::past::is_one_transaction(plan.writes, tree.bounds);
        auto notes = notes_on(files, plan);
        if (!doubt.empty()) notes.push_back(doubt + ", so this needs --force");
        if (!atomic && !in_parts_) notes.emplace_back("this is too much for one transaction, so it needs --in-parts");
        show(plan, atomic, notes, context.output);
        if (dry_run_ && !plan.writes.steps.empty()) context.exit_code = kDrift;
    }

    DirectoryNodes read_files(const Context& context) {
        const std::string hint = path_is_directory() ? " (DIR comes before PATH)" : "";
        if (!znode::valid_path(path_)) {
            const auto invalid = failure_of(make_error_code(client::Errc::kBadArguments), path_);
            throw invalid.reworded(invalid.what() + hint);
        }
        if (!acl_.empty()) options_.acl = parse_acl(acl_, context.output);
        options_.root = with_chroot(context, path_);
        options_.exclusions = reading_.exclusions;
        options_.with_deleted_data = with_diff_;
        reading_.file_bytes_max = context.settings.request_bytes_max;
        auto files = ops::subtree::read_directory(directory_, reading_);
        if (files) return *std::move(files);
        std::error_code ignored;
        throw Failure(kFailed, fmt::format("{}{}; nothing was changed", files.error().where,
                                           std::filesystem::exists(directory_, ignored) ? "" : hint));
    }

    [[nodiscard]] bool path_is_directory() const {
        std::error_code ignored;
        return path_ != "/" && std::filesystem::is_directory(path_, ignored);
    }

    /// In a container, /app and /config may both be directories.
    asio::awaitable<bool> look_swapped(Context& context, const ApplyPlan& plan) const {
        if (plan.root_exists || !path_is_directory() || !znode::valid_path(directory_)) co_return false;
        auto* client = co_await context.root_client();
        const auto path = with_chroot(context, directory_);
        const auto [error, stat] = co_await client->exists(path, client::kAsValue);
        co_return stat.has_value();
    }

    /// Empty: the deletes look intended.
    [[nodiscard]] std::string doubt_about_deletes(const DirectoryNodes& files, const ApplyPlan& plan) const {
        constexpr std::size_t kFew = 10;
        const auto count = plan.surplus.size();
        if (!options_.deletes || count == 0) return {};
        if (plan.matched == 0 || count > std::max(plan.matched, kFew))
            return fmt::format("{} nodes below {} would be deleted, and {} have a file in '{}'", count, options_.root,
                               plan.matched, directory_);
        for (const auto& pattern : options_.exclusions.patterns) {
            const bool names_a_kind = !pattern.contains('/') && pattern.find_first_of("*?[") != std::string::npos;
            if (!names_a_kind && !plan.matched_patterns.contains(pattern))
                return fmt::format(
                    "--exclude '{}' matches no file and no node, and {} nodes would be deleted. A pattern is one "
                    "name, or one path relative to DIR",
                    pattern, count);
        }
        for (const auto& vacant : files.vacant) {
            const auto below = (options_.root == "/" ? "" : options_.root) + vacant + "/";
            const auto first = std::ranges::lower_bound(plan.surplus, below);
            if (first != plan.surplus.end() && first->starts_with(below))
                return fmt::format(
                    "the directory '{}' is empty, as a submodule or a volume that is missing, and the "
                    "nodes below it would be deleted",
                    vacant.substr(1));
        }
        return {};
    }

    [[nodiscard]] std::vector<std::string> notes_on(const DirectoryNodes& files, const ApplyPlan& plan) const {
        std::vector<std::string> notes;
        const auto add = [&](std::string_view text, const std::vector<std::string>& paths) {
            if (!paths.empty()) notes.push_back(fmt::format("{}: {}", text, first_few(paths)));
        };
        auto skipped = files.skipped;
        for (auto& path : skipped) path.erase(0, 1);
        add("hidden and backup files are left out", skipped);
        add("these nodes keep their data, because their directories have no file zknode.data", plan.with_data);
        if (!options_.deletes) add("these nodes have no file, and stay without --delete", plan.surplus);
        if (options_.deletes)
            add("these nodes stay until you delete them yourself, because they are or contain ephemerals, excluded "
                "nodes, "
                "locks or queues. A node whose children are all gone looks like an idle lock",
                plan.in_use);
        return notes;
    }

    void show(const ApplyPlan& plan, bool atomic, const std::vector<std::string>& notes, const Output& output) const {
        auto changes = Json::array();
        std::string text;
        std::map<UndoStep::Action, std::size_t> counts;
        for (const auto& step : plan.writes.steps) {
            ++counts[step.action];
            if (output.json()) changes.push_back(change_json(step));
            if (!output.json()) text += change_text(step);
        }
        const auto created = counts[UndoStep::Action::kCreate], changed = counts[UndoStep::Action::kSetData],
                   deleted = counts[UndoStep::Action::kDelete];
        for (const auto& note : notes) output.message("zabctl: " + note);
        if (dry_run_ && !with_diff_ && changed != 0) output.message("zabctl: --diff shows the lines that change");
        text += fmt::format(
            fmt::runtime(dry_run_ ? "{} to create, {} to change, {} to delete" : "{} created, {} changed, {} deleted"),
            created, changed, deleted);
        output.show({{"path", options_.root},
                     {"dry_run", dry_run_},
                     {"atomic", atomic},
                     {"created", created},
                     {"changed", changed},
                     {"deleted", deleted},
                     {"changes", std::move(changes)},
                     {"notes", notes}},
                    atomic || dry_run_ ? text : text + ", in several transactions");
    }

    [[nodiscard]] Json change_json(const UndoStep& step) const {
        Json change{{"operation", step.operation()}, {"path", step.then.path}};
        if (step.action != UndoStep::Action::kCreate) {
            change["old"]["bytes"] = step.now.stat.data_length;
            if (with_diff_) put_data(change["old"], step.now.data);
        }
        if (step.action != UndoStep::Action::kDelete) {
            change["new"]["bytes"] = step.then.data.size();
            if (with_diff_) put_data(change["new"], step.then.data);
        }
        return change;
    }

    [[nodiscard]] std::string change_text(const UndoStep& step) const {
        auto sizes = std::to_string(step.then.data.size());
        if (step.action == UndoStep::Action::kDelete) sizes = std::to_string(step.now.stat.data_length);
        if (step.action == UndoStep::Action::kSetData)
            sizes = fmt::format("{} -> {}", step.now.stat.data_length, sizes);
        return fmt::format("{:9}{}  {} bytes\n{}", step.operation(), step.then.path, sizes,
                           with_diff_ ? line_diff(step.now.data, step.then.data) : "");
    }
};

}  // namespace

CommandEntry apply_command() {
    return entry<Apply>("apply", "Makes a subtree equal to a directory of files, or shows how they differ");
}

}  // namespace zabd::zabctl
