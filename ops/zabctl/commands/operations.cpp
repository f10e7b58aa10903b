#include "ops/zabctl/commands/operations.hpp"

#include "ops/zabctl/command.hpp"
#include "ops/zabctl/command_failure.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <iterator>

namespace zabd::zabctl {
namespace {

std::string read_all(std::istream& in) { return {std::istreambuf_iterator<char>(in), {}}; }

}  // namespace

void DataArgument::declare(CLI::App& app) {
    auto* argument =
        app.add_option("data", data, "Data of the node; put -- before data that begins with a dash")->type_name("TEXT");
    app.add_option("-f,--file", file, "Read the data from a file; - means standard input")
        ->type_name("FILE")
        ->excludes(argument);
}

std::string DataArgument::read() const { return file.empty() ? data : read_file(file); }

void CreateOperation::declare(CLI::App& app) {
    path_argument(app, path);
    data.declare(app);
    app.add_option("acl", acl_words, "ACL as scheme:id:cdrwa,... (default: world:anyone:cdrwa)")->type_name("ACL");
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

client::CreateOptions CreateOperation::options(client::AclList& acl) const {
    using client::CreateMode;
    client::CreateOptions options;
    options.ttl = client::Millis(ttl_ms);
    options.mode = container    ? CreateMode::kContainer
                   : ephemeral  ? (sequential ? CreateMode::kEphemeralSequential : CreateMode::kEphemeral)
                   : ttl_ms > 0 ? (sequential ? CreateMode::kPersistentSequentialTtl : CreateMode::kPersistentTtl)
                   : sequential ? CreateMode::kPersistentSequential
                                : CreateMode::kPersistent;
    if (!acl_words.empty()) {
        acl = parse_acl(acl_words);
        options.acl = &acl;
    }
    return options;
}

void CreateOperation::add_to(client::Multi& multi) const {
    client::AclList acl;
    multi.create(path, data.read(), options(acl));
}

void SetOperation::declare(CLI::App& app) {
    path_argument(app, path);
    data.declare(app);
    version_option(app, version);
}

void SetOperation::add_to(client::Multi& multi) const { multi.set(path, data.read(), version); }

void DeleteOperation::declare(CLI::App& app) {
    path_argument(app, path);
    version_option(app, version);
}

void DeleteOperation::add_to(client::Multi& multi) const { multi.remove(path, version); }

void CheckOperation::declare(CLI::App& app) {
    path_argument(app, path);
    version_option(app, version);
}

void CheckOperation::add_to(client::Multi& multi) const { multi.check(path, version); }

std::string read_file(const std::string& name) {
    if (name == "-") return read_all(std::cin);
    std::ifstream file(name, std::ios::binary);
    if (!file) throw Failure(kFailed, fmt::format("cannot read {}: {}", name, std::strerror(errno)));
    return read_all(file);
}

}  // namespace zabd::zabctl
