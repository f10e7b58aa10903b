// `export` and `import`: subtrees as JSON lines, one node per line, parents before their children (export_format.hpp).
//
// Memory holds one batch of nodes, and what a StateReader or an ImportCheck keeps.
// `import` also reads the export of the HTTP endpoint. It reads its input three times: to check the file, to ask the
// server, and to write.
#include "ops/subtree/counters.hpp"
#include "ops/subtree/export_file.hpp"
#include "ops/subtree/import.hpp"
#include "ops/subtree/import_check.hpp"
#include "ops/subtree/state_reader.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/commands/atomic_file.hpp"
#include "programs/zabctl/commands/export_format.hpp"
#include "programs/zabctl/output.hpp"
#include "programs/zabctl/paced_output.hpp"
#include "programs/zabctl/skipped_nodes.hpp"
#include "programs/zabctl/subtree_writes.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using recipes::subtree::Unreadable;

// --- export ---

class Export : public Command {
    std::string path_;
    std::string file_;
    ExportFormat format_;
    bool strict_ = false;
    bool with_position_ = false;
    std::optional<AtomicFile> staged_;  // nullopt: it goes to standard output at once
    bool to_terminal_ = false;
    std::string unwritten_;
    std::optional<wire::Position> position_;
    std::size_t nodes_ = 0;
    std::size_t acls_hidden_ = 0;
    SkippedNodes skipped_;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("-o,--output", file_,
                       "Write to a private file instead of standard output; it is created or replaced only when the "
                       "export has ended")
            ->type_name("FILE");
        app.add_flag("--strict", strict_, "Write nothing if an ACL hides any node or digest");
        app.add_flag("--stat", format_.with_stat, "Also write versions, zxids and times, for `zabd import --tree`");
        app.add_flag("--position", with_position_, "Also write the position into the last line, for `watch --since`");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        format_.of_keeper = co_await is_keeper(context);
        for (int rereads = 0;; ++rereads) {
            begin();
            try {
                co_await write(*client, context);
                break;
            } catch (const recipes::subtree::Failure& failure) {
                const bool revocable = staged_ && !staged_->is_direct();
                if (failure.error != client::Errc::kSnapshotLost || !revocable || rereads == ops::subtree::kRereadsMax)
                    throw;
            }
            context.output.message("zabctl: the read was interrupted; beginning again");
        }
        if (staged_) staged_->commit();
        context.output.message(fmt::format("zabctl: {} nodes exported{}", nodes_,
                                           position_ ? " at position " + wire::position_text(*position_) : ""));
        skipped_.report();
        report_hidden_digests();
    }

    void begin() {
        if (!file_.empty()) {
            staged_.emplace(file_);
        } else if (strict_) {
            staged_.emplace();
        }
        to_terminal_ = file_.empty() ? ::isatty(STDOUT_FILENO) == 1 : staged_->is_terminal();
        unwritten_.clear();
        nodes_ = acls_hidden_ = 0;
        skipped_ = {};
    }

    asio::awaitable<void> write(client::Client& client, Context& context) {
        const auto& output = context.output;
        std::optional<ops::subtree::TenantPlaces> tenants;
        constexpr std::size_t kBufferBytes = 32 << 10;
        const auto unreadable = strict_ ? Unreadable::kFail : Unreadable::kSkipBelowRoot;
        ops::subtree::StateReader reader(
            client, path_, {.detail = recipes::subtree::Detail::kContents, .unreadable = unreadable, .sorted = true},
            format_.of_keeper);
        Progress progress(output, "nodes exported");
        while (auto visit = co_await reader.next()) {
            if (with_position_ && !reader.position())
                throw Failure(kFailed, "the server has no positions: --position needs zabd 0.7 or later");
            if (!tenants) tenants = co_await tenant_places_of(context);  // the reader has caught up
            if (is_system_path(visit->path)) continue;
            if (!visit->readable) {
                skipped_.add(visit->path);
                continue;
            }
            const auto node = ops::subtree::found_node(std::move(*visit));
            auto object = format_.line(node, relative(node.path));
            if (!object) continue;
            if (const auto name = tenants->tenant_at(node.path); !name.empty()) (*object)["tenant"] = name;
            if (++nodes_ == 1) (*object)["end_line"] = true;
            add_line(*object);
            if (unwritten_.size() >= kBufferBytes) co_await flush();
            acls_hidden_ += wire::hides_digests(node.acl) ? 1 : 0;
            if (strict_) report_hidden_digests();
            if (!to_terminal_) progress.add(1);
        }
        position_ = reader.position();
        Json end{{"end", true}, {"nodes", nodes_}};
        if (!skipped_.empty()) end["hidden_by_acls"] = true;
        if (with_position_)
            end["position"] = wire::position_text(*position_);  // otherwise equal trees give equal files
        add_line(end);
        co_await flush();
        progress.pause();
        if (reader.may_be_mixed()) output.warning(ops::subtree::kMixedState);
    }

    void add_line(const Json& object) {
        unwritten_.append(to_terminal_ ? json_for_terminal(object.dump()) : object.dump()).push_back('\n');
    }

    asio::awaitable<void> flush() {
        if (staged_) {
            staged_->stream() << unwritten_;
            staged_->check();
        } else {
            co_await print_paced(unwritten_);
        }
        unwritten_.clear();
    }

    void report_hidden_digests() const {
        if (acls_hidden_ == 0) return;
        throw Failure(
            kNotAllowed,
            fmt::format("the export is incomplete: the server hid the password digests in the ACLs of {} nodes; "
                        "add an identity that may change these ACLs with --auth",
                        acls_hidden_));
    }

    /// When "/" is exported, skip /zookeeper, which every server creates itself.
    [[nodiscard]] bool is_system_path(const std::string& path) const {
        return path_ == "/" && (path == "/zookeeper" || path.starts_with("/zookeeper/"));
    }

    [[nodiscard]] std::string relative(const std::string& path) const {
        return path.substr(path_ == "/" ? (path == "/" ? 1 : 0) : path_.size());
    }
};

// --- import ---

template <class T>
T read_or_fail(Result<T> read, std::string_view effect) {
    if (!read) throw Failure(kFailed, fmt::format("{}; {}", read.error().where, effect));
    return std::move(*read);
}

class Import : public Command {
    std::string path_;
    std::string file_ = "-";
    ops::subtree::ImportOptions options_{.creates_ancestors = true};
    std::size_t batch_ = SIZE_MAX;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("-f,--file", file_,
                       "File written by `export`, the admin UI or the HTTP API; - means standard input")
            ->type_name("FILE")
            ->capture_default_str();
        app.add_option("--existing", options_.existing,
                       "What to do with nodes that already exist: fail, skip or overwrite (default: fail)")
            ->transform(CLI::CheckedTransformer(ops::subtree::kExistingNames).description(""))
            ->type_name("WHAT");
        app.add_option("-b,--batch", batch_, "Maximum number of nodes per transaction (default: all, if they fit)")
            ->type_name("N")
            ->check(above_zero());
        app.add_flag_callback(
            "--incomplete", [this] { options_.incomplete = ops::subtree::Incomplete::kAccept; },
            "Import what an export has, although it is cut off, has lost lines, or lacks what ACLs hid");
        counter_options(app, options_.counters);
        leave_open_option(app, options_.leaves_open);
    }

    asio::awaitable<void> run(Context& context) override {
        require_valid_path(path_);
        ops::subtree::ImportCheck check(path_, options_);
        auto in = checked_export(check, context.output);
        auto* client = co_await context.client();
        auto tree = tree_of(context, *client, batch_);
        co_await reported_as("imported", ask_server(check, in, tree, context.output));
        const auto parent = path_.substr(0, path_.rfind('/'));
        if (!parent.empty()) co_await at(parent, client->ensure_path(parent));
        const auto written = co_await reported_as("imported", write(in, tree, context.output));
        context.output.show({{"path", path_}, {"imported", written.nodes}, {"skipped", written.skipped}},
                            fmt::format("{} nodes imported, {} skipped", written.nodes, written.skipped));
        if (const auto warning = written.warning()) context.output.warning(*warning);
        if (written.ephemerals != 0)
            context.output.message(fmt::format("zabctl: {} ephemeral nodes were left out", written.ephemerals));
    }

    [[nodiscard]] ops::subtree::ExportFile checked_export(ops::subtree::ImportCheck& check,
                                                          const Output& output) const {
        constexpr std::string_view kEffect = "nothing was imported";
        auto in = read_or_fail(ops::subtree::ExportFile::open(file_, path_, options_.incomplete), kEffect);
        while (const auto node = read_or_fail(in.next(), kEffect)) check.announce(*node);
        if (const auto warning = in.warning()) output.warning(*warning);
        in.rewind();
        return in;
    }

    static asio::awaitable<void> ask_server(ops::subtree::ImportCheck& check, ops::subtree::ExportFile& in,
                                            ops::subtree::Tree& tree, const Output& output) {
        Progress progress(output, "nodes checked");
        for (auto nodes = next_nodes(in); !nodes.empty(); nodes = next_nodes(in)) {
            progress.add(nodes.size());
            co_await check.add(tree, nodes);
        }
        co_await check.finish(tree);
        in.rewind();
    }

    asio::awaitable<ops::subtree::Written> write(ops::subtree::ExportFile& in, ops::subtree::Tree& tree,
                                                 const Output& output) {
        ops::subtree::Written written;
        ops::subtree::NeededCounters counters(path_);
        ops::subtree::CounterAdvancer advancer(tree, options_.counters);
        const auto effect = [&] { return fmt::format("{} nodes were imported", written.nodes); };
        {
            Progress progress(output, "nodes imported");
            for (auto nodes = next_nodes(in); !nodes.empty(); nodes = next_nodes(in)) {
                progress.add(nodes.size());
                for (const auto& node : nodes) counters.add(node);
                co_await ops::subtree::import_nodes(tree, std::move(nodes), options_.existing, written);
                co_await advancer.advance(counters.take_if_many(), effect());
            }
            co_await advancer.advance(counters.take_all(), effect());
        }
        if (const auto warning = advancer.finish(effect())) output.warning(*warning);
        co_return written;
    }

    /// Reads more nodes than fit into one transaction, or all remaining nodes.
    static std::vector<ops::subtree::ExportedNode> next_nodes(ops::subtree::ExportFile& in) {
        constexpr std::size_t kHeldBytes = 4 << 20;
        std::vector<ops::subtree::ExportedNode> nodes;
        for (std::size_t bytes = 0; bytes < kHeldBytes;) {
            auto node = read_or_fail(in.next(), "the file has changed during the import");
            if (!node) break;
            bytes += sizeof *node + node->path.size() + node->bytes().size() + node->acl.size() * sizeof(wire::Acl);
            nodes.push_back(std::move(*node));
        }
        return nodes;
    }
};

}  // namespace

CommandFamily export_import_commands() {
    return {"Export and import",
            {
                entry<Export>("export", "Exports a subtree as JSON lines"),
                entry<Import>("import", "Creates a subtree from an export"),
                apply_command(),
            }};
}

}  // namespace zabd::zabctl
