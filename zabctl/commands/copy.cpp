// `cp` and `mv`: copy or move a subtree to a path that does not exist yet. Both hold the subtree in memory.
//
// No loss   `mv` deletes a node only after its copy was created, and only if the node is still what was copied:
//           1. Its data has changed: the delete names the version, and fails.
//           2. It has a new child: the delete fails.
//           3. It was deleted and created again, and so may have the same version. No operation of a multi can compare
//              zxids. So `mv` first gives each node an ephemeral child, a pin, and then compares the zxids of all nodes.
//              From then on nobody can delete a node without deleting its pin, and the delete of that pin fails.
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "ops/past/export_reader.hpp"
#include "wire/hidden_digests.hpp"
#include "zabctl/command.hpp"
#include "zabctl/concurrently.hpp"
#include "zabctl/runner.hpp"
#include "zabctl/subtree.hpp"
#include "znode/path.hpp"

#include <boost/asio/this_coro.hpp>
#include <boost/range/adaptor/reversed.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <optional>
#include <set>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

Failure changed_meanwhile(const std::string& path) {
    return {kBadVersion, fmt::format("somebody else has changed {} meanwhile", path)};
}

/// Writes in their order, cut into transactions.
class Transactions {
public:
    static constexpr std::size_t kPartBytes = 900'000;  // below the default jute.maxbuffer

    void create(const std::string& path, const WholeNode& like) {
        std::size_t bytes = like.data ? like.data->size() : 0;
        for (const auto& [permissions, id] : like.acl) bytes += kEntryBytes + id.scheme.size() + id.id.size();
        room_for(path, bytes).create(path, like.data.value_or(""), {.acl = &like.acl, .null_data = !like.data});
    }
    /// Deletes `node` together with its pin, if it has one, and only if `copy` exists.
    void remove(const WholeNode& node, const std::string& copy, const std::optional<std::string>& pin) {
        auto& multi = room_for(copy, 2 * kOperationBytes + node.path.size() + pin.value_or("").size()).check(copy);
        if (pin) multi.remove(*pin);
        multi.remove(node.path, node.stat.version);
        parts_.back().paths.resize(multi.size(), node.path);
    }

    [[nodiscard]] std::size_t size() const { return parts_.size(); }
    /// Whether any part has been applied, or may have been.
    [[nodiscard]] bool begun() const { return begun_; }

    /// Throws a Failure that names the node of the operation that has failed.
    asio::awaitable<void> write(client::Client& client) {
        for (const auto& part : parts_) {
            const bool begun_before = std::exchange(begun_, true);
            const auto [error, results] = co_await client.multi(part.multi, kAsValue);
            if (!error) continue;
            begun_ = begun_before || client::may_have_been_applied(error);
            const auto failed = std::ranges::find(results, std::error_code(error), &client::MultiResult::error);
            const auto& path =
                part.paths.at(failed == results.end() ? 0 : static_cast<std::size_t>(failed - results.begin()));
            if (error == Errc::kBadVersion || error == Errc::kNotEmpty || error == Errc::kNoNode)
                throw changed_meanwhile(path);
            throw failure_of(error, path);
        }
    }

private:
    static constexpr std::size_t kOperationBytes = 32;
    static constexpr std::size_t kEntryBytes = 12;  // of an ACL

    struct Part {
        client::Multi multi;
        std::vector<std::string> paths;  // of its operations
        std::size_t bytes = 0;
    };

    client::Multi& room_for(const std::string& path, std::size_t more_bytes) {
        const auto bytes = kOperationBytes + path.size() + more_bytes;
        if (parts_.empty() || parts_.back().bytes + bytes > kPartBytes) parts_.emplace_back();
        parts_.back().bytes += bytes;
        parts_.back().paths.push_back(path);
        return parts_.back().multi;
    }

    std::vector<Part> parts_;
    bool begun_ = false;
};

/// The arguments of both commands, and the nodes of the source, parents first.
struct Source {
    std::string from, to;
    std::vector<WholeNode> nodes;

    void declare(CLI::App& app) {
        app.add_option("source", from, "Root of the subtree")->type_name(kPathType)->required();
        app.add_option("target", to, "Its new path, which must not exist; the parent must")
            ->type_name(kPathType)
            ->required();
    }

    void check_paths() const {
        for (const auto& path : {from, to})
            if (!znode::valid_path(path)) throw failure_of(make_error_code(Errc::kBadArguments), path);
        if (znode::is_at_or_below(to, from)) throw Failure(kUsage, fmt::format("{} is inside {}", to, from));
    }

    /// Leaves out the nodes that are deleted meanwhile.
    asio::awaitable<void> read(client::Client& client) {
        co_await at(from, client.sync(from));
        if (co_await at(to, client.exists(to))) throw failure_of(make_error_code(Errc::kNodeExists), to);
        const std::string parent(znode::parent_path(to));
        if (!co_await at(parent, client.exists(parent))) throw failure_of(make_error_code(Errc::kNoNode), parent);
        const auto paths = co_await all_paths(client, from);
        for (std::size_t done = 0; done < paths.size();) {
            std::vector<asio::awaitable<WholeNode>> batch;
            while (done < paths.size() && batch.size() < kConcurrent)
                batch.push_back(read_whole_node(client, paths[done++]));
            for (auto& node : co_await all(std::move(batch))) add(std::move(node));
        }
    }

    [[nodiscard]] std::string target_of(const WholeNode& node) const { return to + node.path.substr(from.size()); }

    void add_creations(Transactions& writes) const {
        for (const auto& node : nodes) writes.create(target_of(node), node);
    }

    void show(const Output& output, const char* verb) const {
        output.show({{"source", from}, {"target", to}, {verb, nodes.size()}},
                    fmt::format("{} nodes {}", nodes.size(), verb));
        const auto numbered = [](const WholeNode& node) {
            constexpr std::size_t kDigits = 10;
            return node.path.size() - node.path.find_last_not_of("0123456789") > kDigits;
        };
        if (std::any_of(nodes.begin() + 1, nodes.end(), numbered))
            output.message(
                "zabctl: warning: the new nodes number their sequential children anew, so numbers may come again");
    }

private:
    void add(WholeNode node) {
        if (node.error == Errc::kNoNode && node.path != from) return;
        if (node.error) throw failure_of(node.error, node.path);
        if (wire::hides_digests(node.acl)) {
            throw Failure(kNotAllowed, fmt::format("the server hides the password digests in the ACL of {}, because "
                                                   "this session may not change that ACL",
                                                   node.path));
        }
        nodes.push_back(std::move(node));
    }
};

bool is_ephemeral(const WholeNode& node) { return node.stat.ephemeral_owner != 0; }

class Copy : public Command {
    Source source_;

    void declare(CLI::App& app) override { source_.declare(app); }

    asio::awaitable<void> run(Context& context) override {
        source_.check_paths();
        auto* client = co_await context.client();
        co_await source_.read(*client);
        const auto ephemerals = std::erase_if(source_.nodes, is_ephemeral);
        if (source_.nodes.empty())
            throw Failure(kFailed, fmt::format("{} is ephemeral: it belongs to its session", source_.from));
        Transactions writes;
        source_.add_creations(writes);
        try {
            co_await writes.write(*client);
        } catch (...) {
            const auto cause = failure_of(std::current_exception());
            const auto effect = writes.begun() ? source_.to + " may hold a part of the copy" : "nothing was copied";
            throw Failure(cause.code(), fmt::format("{}; {}", cause.what(), effect));
        }
        source_.show(context.output, "copied");
        if (ephemerals != 0)
            context.output.message(fmt::format("zabctl: {} ephemeral nodes were left out", ephemerals));
    }
};

/// The pins of one `mv`: see the top of the file.
class Pins {
public:
    explicit Pins(client::Client& client) : client_(client), name_("zabctl-mv-" + hex(client.session_id())) {}

    /// Pins the nodes. Throws if a node is no longer what was read.
    asio::awaitable<void> hold(const std::vector<WholeNode>& nodes) {
        holds_ = true;
        co_await for_each(nodes, &Pins::pin);
        co_await for_each(nodes, &Pins::compare);
    }

    /// nullopt: hold() could not pin the node.
    [[nodiscard]] std::optional<std::string> path_of(const WholeNode& node) const {
        return refused_.contains(node.path) ? std::nullopt : std::optional(child_path(node.path, name_));
    }

    /// After a failure. What this cannot delete goes with the session.
    asio::awaitable<void> release(const std::vector<WholeNode>& nodes) {
        try {
            if (holds_) co_await for_each(nodes, &Pins::unpin);
        } catch (const Failure&) {  // NOLINT(bugprone-empty-catch): the first failure is the one to report
        }
    }

private:
    using Step = asio::awaitable<void> (Pins::*)(const WholeNode&);

    asio::awaitable<void> for_each(const std::vector<WholeNode>& nodes, Step step) {
        for (std::size_t done = 0; done < nodes.size();) {
            std::vector<asio::awaitable<void>> batch;
            while (done < nodes.size() && batch.size() < kConcurrent) batch.push_back((this->*step)(nodes[done++]));
            co_await all(std::move(batch));
        }
    }

    asio::awaitable<void> pin(const WholeNode& node) {
        const auto only_adds = [](const client::Acl& entry) {
            return (entry.permissions & (wire::kCreate | wire::kDelete)) == wire::kCreate;
        };
        if (std::ranges::any_of(node.acl, only_adds)) {
            refused_.insert(node.path);
            co_return;
        }
        const auto path = child_path(node.path, name_);
        const client::CreateOptions options{.mode = client::CreateMode::kEphemeral};
        const auto [error, created] = co_await client_.create(path, "", options, kAsValue);
        if (error == Errc::kNoNode) throw changed_meanwhile(node.path);
        if (error && error != Errc::kNoAuth) throw failure_of(error, path);
        if (error) refused_.insert(node.path);
    }

    asio::awaitable<void> compare(const WholeNode& node) {
        const auto now = co_await at(node.path, client_.exists(node.path));
        if (!now || now->mzxid != node.stat.mzxid || now->aversion != node.stat.aversion)
            throw changed_meanwhile(node.path);
    }

    asio::awaitable<void> unpin(const WholeNode& node) {
        const auto path = child_path(node.path, name_);
        const auto [error] = co_await client_.remove(path, kAsValue);
        if (error && error != Errc::kNoNode && error != Errc::kNoAuth) throw failure_of(error, path);
    }

    client::Client& client_;
    std::string name_;
    std::set<std::string> refused_;  // nodes whose ACL does not permit creating and deleting a child
    bool holds_ = false;
};

class Move : public Command {
    Source source_;
    bool in_parts_ = false;
    Transactions copying_;  // all writes, if one transaction holds them
    Transactions deleting_;

    void declare(CLI::App& app) override {
        source_.declare(app);
        app.add_flag("--in-parts", in_parts_,
                     "If one transaction cannot hold it all, copy first and then delete; clients see the parts");
    }

    asio::awaitable<void> run(Context& context) override {
        source_.check_paths();
        if (context.chroot().empty() && znode::is_at_or_below(source_.from, znode::kSystemPath))
            throw Failure(kUsage, "the nodes of /zookeeper cannot be moved");
        auto* client = co_await context.client();
        Pins pins(*client);
        std::optional<Failure> cause;
        try {
            co_await source_.read(*client);
            co_await move(*client, pins);
        } catch (...) {
            cause = failure_of(std::current_exception());
        }
        if (!cause) co_return source_.show(context.output, "moved");
        co_await asio::this_coro::reset_cancellation_state();
        co_await pins.release(source_.nodes);
        throw Failure(cause->code(), fmt::format("{}; {}", cause->what(), effect()));
    }

    asio::awaitable<void> move(client::Client& client, Pins& pins) {
        if (const auto found = std::ranges::find_if(source_.nodes, is_ephemeral); found != source_.nodes.end())
            throw Failure(kFailed, fmt::format("{} is ephemeral: it belongs to its session", found->path));
        const bool whole = fits_one_transaction(pins);
        if (!whole && !in_parts_) throw Failure(kFailed, "this is too much for one transaction: add --in-parts");
        co_await pins.hold(source_.nodes);
        source_.add_creations(copying_);
        add_removals(pins, whole ? copying_ : deleting_);
        co_await copying_.write(client);
        co_await deleting_.write(client);
    }

    [[nodiscard]] bool fits_one_transaction(const Pins& pins) const {
        Transactions trial;
        source_.add_creations(trial);
        add_removals(pins, trial);
        return trial.size() == 1;
    }

    void add_removals(const Pins& pins, Transactions& writes) const {
        for (const auto& node : boost::adaptors::reverse(source_.nodes))
            writes.remove(node, source_.target_of(node), pins.path_of(node));
    }

    [[nodiscard]] std::string effect() const {
        if (!copying_.begun()) return "nothing was moved";
        if (deleting_.size() == 0) return "all nodes were moved, or none";
        if (!deleting_.begun())
            return fmt::format("nothing was deleted; {} may hold a copy or a part of one", source_.to);
        return fmt::format("{} has all nodes as they were read, and {} keeps those that were not deleted", source_.to,
                           source_.from);
    }
};

}  // namespace

CommandEntry cp_command() { return entry<Copy>("cp", "Copies a subtree with its data and ACLs"); }
CommandEntry mv_command() { return entry<Move>("mv", "Moves or renames a subtree"); }

}  // namespace zabd::zabctl
