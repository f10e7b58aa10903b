// `cp` and `mv`: copy or move a subtree to a path that does not exist yet.
#include "base/text.hpp"
#include "ops/subtree/relocation.hpp"
#include "ops/subtree/state_reader.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/commands/export_format.hpp"
#include "programs/zabctl/subtree_writes.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

namespace zabd::zabctl {
namespace {

class Copy : public Command {
protected:
    ops::subtree::Relocation wanted_;

    void declare(CLI::App& app) override {
        app.add_option("source", wanted_.from, "Root of the subtree")->type_name(kPathType)->required();
        app.add_option("target", wanted_.to, "Destination path; it must not exist, but its parent must")
            ->type_name(kPathType)
            ->required();
        counter_options(app, wanted_.counters);
        leave_open_option(app, wanted_.leaves_open);
    }

    boost::asio::awaitable<void> run(Context& context) override {
        check_paths(context);
        auto* client = co_await context.client();
        wanted_.pin = ops::subtree::kPinPrefix + hex(client->session_id());
        if (!wanted_.moves) wanted_.of_keeper = co_await is_keeper(context);
        auto tree = tree_of(context, *client);
        Progress progress(context.output, "");
        auto relocation = ops::subtree::relocate(tree, wanted_, shown_in(progress));
        const auto written = co_await reported_as(verb(), std::move(relocation));
        progress.pause();
        show(written, context.output);
    }

private:
    void check_paths(const Context& context) const {
        for (const auto& path : {wanted_.from, wanted_.to})
            if (!znode::valid_path(path)) throw failure_of(make_error_code(client::Errc::kBadArguments), path);
        if (znode::is_at_or_below(wanted_.to, wanted_.from))
            throw Failure(kUsage, fmt::format("{} is inside {}", wanted_.to, wanted_.from));
        if (wanted_.moves && context.chroot().empty() && znode::is_at_or_below(wanted_.from, znode::kSystemPath))
            throw Failure(kUsage, "the nodes of /zookeeper cannot be moved");
    }

    void show(const ops::subtree::Written& written, const Output& output) const {
        output.show({{"source", wanted_.from}, {"target", wanted_.to}, {verb(), written.nodes}},
                    fmt::format("{} nodes {}", written.nodes, verb()));
        if (written.may_be_mixed) output.warning(ops::subtree::kMixedState);
        if (written.counters_warning) output.warning(*written.counters_warning);
        if (written.ephemerals != 0)
            output.message(fmt::format("zabctl: {} ephemeral nodes were left out", written.ephemerals));
    }

    [[nodiscard]] const char* verb() const { return wanted_.moves ? "moved" : "copied"; }
};

class Move : public Copy {
    void declare(CLI::App& app) override {
        Copy::declare(app);
        wanted_.moves = true;
        app.add_flag("--in-parts", wanted_.in_parts,
                     "If the subtree is too large for one transaction, copy it and then delete it; this is not atomic. "
                     "Also finishes such a move that was interrupted");
    }
};

}  // namespace

CommandEntry cp_command() { return entry<Copy>("cp", "Copies a subtree with its data and ACLs"); }
CommandEntry mv_command() { return entry<Move>("mv", "Moves or renames a subtree"); }

}  // namespace zabd::zabctl
