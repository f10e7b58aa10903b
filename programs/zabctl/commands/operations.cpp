#include "programs/zabctl/commands/operations.hpp"

#include "base/suggestions.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/input.hpp"
#include "programs/zabctl/shell/shell.hpp"
#include "recipes/paths.hpp"
#include "wire/acl_text.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace zabd::zabctl {
namespace {

/// The ACL of the parent decides about creating and deleting a node.
Failure failure_of_child(const boost::system::error_code& error, const std::string& path) {
    if (error != client::Errc::kNoAuth) return failure_of(error, path);
    const auto of_parent = failure_of(error, fmt::format("{}, the parent of {},", recipes::parent_of(path), path));
    return failure_of(error, path).reworded(of_parent.what()).refused_at(path, of_parent.what());
}

bool reads_as_acl(std::string_view text) {
    constexpr std::array<std::string_view, 7> kSchemes{"world", "auth", "digest", "ip", "sasl", "x509", "token"};
    const auto word = wire::split_acl_word(text);
    return word && std::ranges::count(kSchemes, word->id.scheme) != 0 &&
           wire::parse_permissions(word->letters).value_or(0) != 0;
}

}  // namespace

void DataArgument::declare(CLI::App& app) {
    // Bound to an optional, CLI11 would take an empty word for none.
    auto* argument = app.add_option_function<std::string>(
                            "data", [this](const std::string& word) { data = word; },
                            "Data of the node; put -- before data that begins with a dash")
                         ->type_name(kDataType);
    app.add_option_function<std::string>(
           "-f,--file", [this](const std::string& word) { file = word; },
           "Read the data from a file; - means standard input")
        ->type_name("FILE")
        ->excludes(argument);
}

std::string DataArgument::read() const { return file ? read_file(*file) : data.value_or(""); }

void CreateOperation::declare(CLI::App& app) {
    path_argument(app, path);
    data.declare(app);
    app.add_option_function<std::string>(
           "acl", [this](const std::string& words) { acl_words = words; },
           "ACL as scheme:id:cdrwa,... (default: that of the parent)")
        ->type_name("ACL");
    app.add_flag("-s,--sequential", sequential, "Sequential node: the server appends an increasing number to the name");
    auto* of_session = app.add_flag("-e,--ephemeral", ephemeral, "Ephemeral node: deleted when the session ends");
    auto* of_children =
        app.add_flag("-c,--container", container, "Container node: deleted after its last child has been deleted");
    of_children->excludes(of_session)->excludes("--sequential");
    app.add_option("-t,--ttl", ttl_ms,
                   "TTL node: deleted when it has no children and has not been modified for this time: 7d, 12h, or a "
                   "number of ms")
        ->transform(time_in_ms())
        ->type_name(kTimeType)
        ->check(above_zero())
        ->excludes(of_session)
        ->excludes(of_children);
}

client::CreateOptions CreateOperation::options(client::AclList& acl, const Output& output) const {
    using client::CreateMode;
    client::CreateOptions options;
    options.ttl = client::Millis(ttl_ms);
    options.mode = container    ? CreateMode::kContainer
                   : ephemeral  ? (sequential ? CreateMode::kEphemeralSequential : CreateMode::kEphemeral)
                   : ttl_ms > 0 ? (sequential ? CreateMode::kPersistentSequentialTtl : CreateMode::kPersistentTtl)
                   : sequential ? CreateMode::kPersistentSequential
                                : CreateMode::kPersistent;
    if (acl_words) {
        acl = parse_acl(*acl_words, output);
        options.acl = &acl;
    } else if (data.data && !output.zkcli() && reads_as_acl(*data.data)) {
        throw Failure(kUsage,
                      "the data is an ACL, which would not protect the node; put '' before it for no data, or "
                      "an ACL after it if it is the data");
    }
    return options;
}

void CreateOperation::add_to(client::Multi& multi, const Context& context) const {
    client::AclList acl;
    multi.create(path, data.read(), options(acl, context.output));
}

Failure CreateOperation::explain(const boost::system::error_code& error) const {
    using client::Errc;
    auto usual = failure_of_child(error, path);
    if (!znode::valid_path(sequential ? path + "0" : path)) return usual;
    if (error == Errc::kNoNode)
        return usual.reworded(fmt::format("no such node: {}, the parent of {}; `create -p` creates missing parents",
                                          recipes::parent_of(path), path));
    if (error == Errc::kUnimplemented && ttl_ms > 0)
        return usual.reworded("TTL nodes need extendedTypesEnabled=true on all servers");
    if (error == Errc::kInvalidAcl)
        return {kFailed, usual.what(), {"KeeperErrorCode = InvalidACL for " + path + "\n" + usual.zkcli()->text}};
    if (error != Errc::kBadArguments) return usual;
    if (ttl_ms > znode::kTtlMsMax) return usual.reworded(fmt::format("the longest TTL is {} ms", znode::kTtlMsMax));
    if (!sequential) return usual;
    return usual.reworded(
        fmt::format("{}: the sequence counter is exhausted; delete that node when it is empty, and create it again",
                    recipes::parent_of(path)));
}

void SetOperation::declare(CLI::App& app) {
    path_argument(app, path);
    data.declare(app);
    version_option(app, version);
}

void SetOperation::add_to(client::Multi& multi, const Context& context) const {
    multi.set(path, read_data(context), version);
}

std::string SetOperation::read_data(const Context& context) const {
    if (data.data == "-" && !context.shell && input_is_piped())
        throw Failure(kUsage, "nothing was changed; write -f - to read the data from standard input");
    const auto command = fmt::format("{}set {}", context.shell ? "" : "zabctl ", shell_word(path));
    if (data.missing())
        throw Failure(kUsage, fmt::format("the data is missing, so nothing was changed; `{0} -f -` reads it from "
                                          "standard input, and `{0} ''` empties the node",
                                          command));
    auto bytes = data.read();
    if (data.file && bytes.empty())  // the program that should have written it may have failed
        throw Failure(kUsage, fmt::format("{} is empty, so nothing was changed; `{} ''` empties the node",
                                          data.file == "-" ? "standard input" : *data.file, command));
    return bytes;
}

Failure DeleteOperation::explain(const boost::system::error_code& error) const { return failure_of_child(error, path); }

void DeleteOperation::declare(CLI::App& app) {
    path_argument(app, path);
    version_option(app, version);
}

void DeleteOperation::add_to(client::Multi& multi, const Context&) const { multi.remove(path, version); }

void CheckOperation::declare(CLI::App& app) {
    path_argument(app, path);
    version_option(app, version);
}

void CheckOperation::add_to(client::Multi& multi, const Context&) const { multi.check(path, version); }

}  // namespace zabd::zabctl
