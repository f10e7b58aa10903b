// `export` and `import`: subtrees as JSON lines, one node per line, parents before their children:
//
//     {"path": "/child", "data": "text", "acl": ["world:anyone:r"]}
//
// Paths are relative to the exported root, whose path is "". An open ACL (world:anyone:cdrwa) is omitted. Null data are
// empty, with "null": true. Memory holds one batch of nodes and the names that a Walk keeps, however large the tree is.
#include "client/as_value.hpp"
#include "zabctl/acl_text.hpp"
#include "zabctl/atomic_file.hpp"
#include "zabctl/command.hpp"
#include "zabctl/concurrently.hpp"
#include "zabctl/progress.hpp"
#include "zabctl/subtree.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>
#include <optional>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

// --- export ---

struct ExportedNode {
    std::string path;
    std::optional<Json> line;  // nullopt: ephemeral, unreadable or deleted meanwhile
    bool readable = true;
    bool acl_hidden = false;
};

/// Servers show the password digests in an ACL only to clients that may change it; others see "x" instead.
bool hides_digests(const client::AclList& acl) {
    return std::ranges::any_of(
        acl, [](const client::Acl& entry) { return entry.id.scheme == "digest" && entry.id.id.ends_with(":x"); });
}

asio::awaitable<ExportedNode> exported(client::Client& client, std::string path, std::string relative) {
    const client::ReadOptions read;
    const client::CallOptions call;
    const auto [data_error, node] = co_await client.get_nullable(path, read, kAsValue);
    const auto [acl_error, node_acl] = co_await client.get_acl(path, call, kAsValue);
    const auto error = data_error ? data_error : acl_error;
    ExportedNode result{.path = path, .line = {}};
    result.readable = error != client::Errc::kNoAuth;
    if (error == client::Errc::kNoNode || !result.readable) co_return result;
    if (error) throw failure_of(error, path);
    if (node.stat.ephemeral_owner != 0) co_return result;
    auto& line = result.line.emplace(Json{{"path", relative}});
    put_data(line, node.data.value_or(""));
    if (!node.data) line["null"] = true;
    if (node_acl.acl != client::open_acl()) line["acl"] = json_of(node_acl.acl);
    result.acl_hidden = hides_digests(node_acl.acl);
    co_return result;
}

class Export : public Command {
    std::string path_;
    std::string file_;
    bool strict_ = false;
    std::size_t nodes_ = 0;
    std::size_t acls_hidden_ = 0;
    SkippedNodes skipped_;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option(
               "-o,--output", file_,
               "Write to a file instead of standard output; it is created or replaced only when the export is complete")
            ->type_name("FILE");
        app.add_flag("--strict", strict_, "Write nothing if an ACL forbids reading any node");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        std::optional<AtomicFile> file;
        if (!file_.empty()) {
            file.emplace(file_);
        } else if (strict_) {
            file.emplace();
        }
        co_await write(*client, file ? file->stream() : std::cout, context.output);
        if (file) file->commit();
        if (!std::cout.flush()) throw Failure(kFailed, fmt::format("cannot write: {}", std::strerror(errno)));
        context.output.message(fmt::format("zabctl: {} nodes exported", nodes_));
        if (acls_hidden_ != 0) {
            context.output.message(
                fmt::format("zabctl: warning: the server hid the password digests in the ACLs of {} nodes, because "
                            "this session may not change these ACLs; after an import, no user matches such an entry",
                            acls_hidden_));
        }
        skipped_.report();
    }

    asio::awaitable<void> write(client::Client& client, std::ostream& out, const Output& output) {
        Walk walk(client, path_, strict_ ? Unreadable::kFail : Unreadable::kSkip);
        Progress progress(output, "nodes exported");
        while (const auto written = co_await write_batch(client, walk, out)) {
            if (!out) throw Failure(kFailed, fmt::format("cannot write {}: {}", file_, std::strerror(errno)));
            nodes_ += *written;
            progress.add(*written);
        }
    }

    /// Returns the number of lines written; nullopt at the end of the walk.
    asio::awaitable<std::optional<std::size_t>> write_batch(client::Client& client, Walk& walk, std::ostream& out) {
        std::vector<asio::awaitable<ExportedNode>> batch;
        while (batch.size() < kConcurrent) {
            const auto visit = co_await walk.next();
            if (!visit) break;
            if (of_the_server(visit->path)) continue;
            batch.push_back(exported(client, visit->path, relative(visit->path)));
        }
        if (batch.empty()) co_return std::nullopt;
        std::size_t written = 0;
        for (const auto& node : co_await all(std::move(batch))) {
            if (!node.readable) skip(node.path);
            if (!node.line) continue;
            out << node.line->dump() << '\n';
            acls_hidden_ += node.acl_hidden ? 1 : 0;
            ++written;
        }
        co_return written;
    }

    void skip(const std::string& path) {
        if (strict_ || path == path_) throw failure_of(make_error_code(client::Errc::kNoAuth), path);
        skipped_.add(path);
    }

    /// When "/" is exported, skip /zookeeper, which every server creates itself.
    [[nodiscard]] bool of_the_server(const std::string& path) const {
        return path_ == "/" && (path == "/zookeeper" || path.starts_with("/zookeeper/"));
    }

    [[nodiscard]] std::string relative(const std::string& path) const {
        return path.substr(path_ == "/" ? (path == "/" ? 1 : 0) : path_.size());
    }
};

// --- import ---

enum class Existing : std::uint8_t { kFail, kSkip, kOverwrite };

struct ImportedNode {
    std::string path;
    std::string data;
    bool null_data = false;
    client::AclList acl;
};

ImportedNode parse_line(const std::string& text, const std::string& root, std::size_t number) {
    try {
        const auto line = Json::parse(text);
        ImportedNode node;
        const auto relative = line.at("path").get<std::string>();
        node.path = root == "/" ? (relative.empty() ? "/" : relative) : root + relative;
        node.data = parse_data(line);
        node.null_data = line.value("null", false);
        node.acl = client::open_acl();
        if (line.contains("acl")) {
            node.acl.clear();
            for (const auto& word : line.at("acl")) node.acl.push_back(parse_acl(word.get<std::string>()).at(0));
        }
        return node;
    } catch (const Json::exception& error) {
        throw Failure(kFailed, fmt::format("line {} is not an exported node: {}", number, error.what()));
    }
}

/// Returns whether the node was written; false if it was skipped.
asio::awaitable<bool> import_node(client::Client& client, ImportedNode node, Existing existing) {
    client::CreateOptions options;
    options.acl = &node.acl;
    options.null_data = node.null_data;
    const auto [error, created] = co_await client.create(node.path, node.data, options, kAsValue);
    if (!error) co_return true;
    const bool may_exist = existing != Existing::kFail || node.path == "/";
    if (error != client::Errc::kNodeExists || !may_exist) throw failure_of(error, node.path);
    if (existing != Existing::kOverwrite) co_return false;
    const client::VersionOptions any_version{.null_data = node.null_data};
    co_await at(node.path, client.set(node.path, node.data, any_version));
    co_await at(node.path, client.set_acl(node.path, node.acl));
    co_return true;
}

class Import : public Command {
    std::string path_;
    std::string file_ = "-";
    Existing existing_ = Existing::kFail;
    std::size_t line_number_ = 0;

    void declare(CLI::App& app) override {
        static const std::map<std::string, Existing> kExisting{
            {"fail", Existing::kFail}, {"skip", Existing::kSkip}, {"overwrite", Existing::kOverwrite}};
        path_argument(app, path_);
        app.add_option("-f,--file", file_, "File written by `export`; - means standard input")
            ->type_name("FILE")
            ->capture_default_str();
        app.add_option("--existing", existing_,
                       "What to do with nodes that already exist: fail, skip or overwrite (default: fail)")
            ->transform(CLI::CheckedTransformer(kExisting).description(""))
            ->type_name("WHAT");
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        std::ifstream file;
        if (file_ != "-") file.open(file_, std::ios::binary);
        if (!file) throw Failure(kFailed, fmt::format("cannot read {}: {}", file_, std::strerror(errno)));
        auto& in = file_ == "-" ? std::cin : file;

        const auto parent = path_.substr(0, path_.rfind('/'));
        if (!parent.empty()) co_await at(parent, client->ensure_path(parent));
        std::size_t read = 0;
        std::size_t written = 0;
        {
            Progress progress(context.output, "nodes imported");
            for (auto batch = next_batch(*client, in); !batch.empty(); batch = next_batch(*client, in)) {
                progress.add(batch.size());
                read += batch.size();
                for (const bool one : co_await all(std::move(batch))) written += one ? 1 : 0;
            }
        }
        context.output.show({{"path", path_}, {"imported", written}, {"skipped", read - written}},
                            fmt::format("{} nodes imported, {} skipped", written, read - written));
    }

    /// The operations start in the order of the file, so parents are created before their children.
    std::vector<asio::awaitable<bool>> next_batch(client::Client& client, std::istream& in) {
        std::vector<asio::awaitable<bool>> batch;
        for (std::string text; batch.size() < kConcurrent && std::getline(in, text);) {
            ++line_number_;
            if (text.empty()) continue;
            batch.push_back(import_node(client, parse_line(text, path_, line_number_), existing_));
        }
        return batch;
    }
};

}  // namespace

CommandFamily transfer_commands() {
    return {"Export and import",
            {
                entry<Export>("export", "Exports a subtree as JSON lines"),
                entry<Import>("import", "Creates a subtree from the output of `export`"),
            }};
}

}  // namespace zabd::zabctl
