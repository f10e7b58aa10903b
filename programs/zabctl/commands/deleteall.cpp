// `deleteall`: deletes a subtree, a node's children, or its old children.
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/subtree_writes.hpp"
#include "recipes/subtree/removal.hpp"
#include "storage/backup/recovery_target.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

class DeleteAll : public Command {
    recipes::subtree::Removal wanted_;
    std::size_t batch_ = SIZE_MAX;
    std::optional<Millis> age_;
    bool dry_run_ = false;
    std::vector<std::string> first_;  // these two are what a dry run has found
    std::size_t children_ = 0;

    void declare(CLI::App& app) override {
        path_argument(app, wanted_.root);
        app.add_flag("--children", wanted_.keeps_root, "Keep the node itself");
        // Not time_in_ms(), which would take 7 for milliseconds, and 6M for minutes.
        app.add_option_function<std::string>(
               "--older-than", [this](const std::string& text) { age_ = backup::parse_age(text); },
               "Delete only children in whose subtree no node is ephemeral, or was created or set within this time: "
               "90s, 30m, 12h or 7d")
            ->type_name("AGE")
            ->check([](const std::string& text) { return backup::parse_age(text) ? "" : "write 90s, 30m, 12h or 7d"; });
        app.add_flag("-n,--dry-run", dry_run_, "Only show what would be deleted");
        app.add_option("-b,--batch", batch_, "Maximum number of nodes per transaction (default: all, if they fit)")
            ->type_name("N")
            ->check(above_zero());
    }

    boost::asio::awaitable<void> run(Context& context) override {
        const auto& path = wanted_.root;
        // It could never succeed, but in a large tree it would fail only after many parts. "/$EMPTY" gives it.
        if (context.chroot() + path == "/") {
            if (wanted_.keeps_root || age_) throw Failure(kUsage, "/ has the server's own nodes: name a node below it");
            throw failure_of(make_error_code(client::Errc::kBadArguments), path);
        }
        if (path == "/" && !wanted_.keeps_root && !age_ && !context.output.zkcli())
            throw Failure(kUsage,
                          fmt::format("/ is the whole chroot {}; add --children to empty it", context.chroot()));
        if (age_) wanted_.before_ms = std::to_underlying(backup::wall_clock()) - age_->count();
        if (dry_run_) wanted_.dry_run = [this](const auto& node) { note(node); };
        auto* client = co_await context.client();
        Progress progress(context.output, "");
        auto removal = recipes::subtree::remove_all(*client, wanted_, bounds_of(context, batch_), shown_in(progress));
        const auto nodes = co_await reported_as("deleted", std::move(removal));
        progress.pause();
        show(nodes, context.output);
    }

    void note(const recipes::subtree::Visit& node) {
        constexpr std::size_t kNamedMax = 10;
        if (node.depth == 1 && ++children_ <= kNamedMax) first_.push_back(node.path);
    }

    void show(std::size_t nodes, const Output& output) const {
        const bool keeps_root = wanted_.keeps_root || age_;
        if (!dry_run_) {
            const Json value{{"path", wanted_.root}, {"deleted", nodes}};
            return keeps_root ? output.show(value, fmt::format("{} nodes deleted", nodes)) : output.show(value);
        }
        auto text = fmt::format("would delete {} nodes: {} children of {} and all below them{}", nodes, children_,
                                one_line(wanted_.root), keeps_root ? "" : ", and the node itself");
        if (wanted_.before_ms) text += ", last written before " + backup::time_text(*wanted_.before_ms);
        for (const auto& path : first_) text += "\n" + one_line(path);
        if (children_ > first_.size()) text += fmt::format("\nand {} more", children_ - first_.size());
        output.show({{"path", wanted_.root}, {"would_delete", nodes}, {"children", children_}, {"first", first_}},
                    text);
    }
};

}  // namespace

CommandEntry deleteall_command() { return entry<DeleteAll>("deleteall", "Deletes a node and all its descendants"); }

}  // namespace zabd::zabctl
