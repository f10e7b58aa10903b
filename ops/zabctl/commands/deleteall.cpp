// `deleteall`: deletes a subtree, a node's children, or its old children.
#include "ops/zabctl/command.hpp"
#include "ops/zabctl/subtree_writes.hpp"
#include "recipes/subtree/removal.hpp"

#include <fmt/format.h>

#include <cctype>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {
namespace {

class DeleteAll : public Command {
    recipes::subtree::Removal wanted_;
    std::size_t batch_ = SIZE_MAX;
    std::optional<std::int64_t> age_ms_;
    bool dry_run_ = false;
    std::vector<std::string> first_;  // these two are what a dry run has found
    std::size_t children_ = 0;

    void declare(CLI::App& app) override {
        // Other times default to milliseconds. Here "7" for seven days would delete everything.
        const auto has_unit = [](const std::string& age) -> std::string {
            const auto is_digit = [](unsigned char c) { return std::isdigit(c) != 0; };
            const bool valid =
                !age.empty() && is_digit(age.front()) && std::isalpha(static_cast<unsigned char>(age.back())) != 0;
            return valid ? "" : "give a number and its unit, such as 30m, 12h or 7d";
        };
        path_argument(app, wanted_.root);
        app.add_flag("--children", wanted_.keeps_root, "Keep the node itself");
        app.add_option(
               "--older-than", age_ms_,
               "Delete only children in whose subtree no node is ephemeral, or was created or set within this time")
            ->type_name(kTimeType)
            ->transform(time_in_ms())
            ->transform(CLI::Validator(has_unit, ""));
        app.add_flag("-n,--dry-run", dry_run_, "Only show what would be deleted");
        app.add_option("-b,--batch", batch_, "Maximum number of nodes per transaction (default: all, if they fit)")
            ->type_name("N")
            ->check(above_zero());
    }

    boost::asio::awaitable<void> run(Context& context) override {
        const auto& path = wanted_.root;
        // It could never succeed, but in a large tree it would fail only after many parts. "/$EMPTY" gives it.
        if (context.chroot() + path == "/") throw failure_of(make_error_code(client::Errc::kBadArguments), path);
        const auto now = std::chrono::floor<client::Millis>(std::chrono::system_clock::now().time_since_epoch());
        if (age_ms_) wanted_.before_ms = now.count() - *age_ms_;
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
        const bool keeps_root = wanted_.keeps_root || age_ms_;
        if (!dry_run_) {
            const Json value{{"path", wanted_.root}, {"deleted", nodes}};
            return keeps_root ? output.show(value, fmt::format("{} nodes deleted", nodes)) : output.show(value);
        }
        auto text = fmt::format("would delete {} nodes: {} children of {} and all below them{}", nodes, children_,
                                one_line(wanted_.root), keeps_root ? "" : ", and the node itself");
        for (const auto& path : first_) text += "\n" + one_line(path);
        if (children_ > first_.size()) text += fmt::format("\nand {} more", children_ - first_.size());
        output.show({{"path", wanted_.root}, {"would_delete", nodes}, {"children", children_}, {"first", first_}},
                    text);
    }
};

}  // namespace

CommandEntry deleteall_command() { return entry<DeleteAll>("deleteall", "Deletes a node and all its descendants"); }

}  // namespace zabd::zabctl
