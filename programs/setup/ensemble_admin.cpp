#include "programs/setup/ensemble_admin.hpp"

#include "programs/setup/templates.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace zabd::setup {
namespace {

Words zabctl(Words words) {
    words.insert(words.begin(), {own_program("zabctl"), "--config", Path(kConfigDirectory) / kZabctlFile});
    return words;
}

/// Empty if the node does not exist.
Result<std::string> output_for_node(const Words& words) {
    auto finished = ZABD_TRY(run_program(zabctl(words)));
    if (finished.code == 0 || finished.code == kNoNode) return std::move(finished.output);
    return failure(ErrorKind::kIo, "cannot check the applications' tenants: " + finished.messages);
}

/// Those of `names` that are no children of the node. A client's name needs no escapes in JSON.
Result<Words> absent_below(std::string_view path, const auto& names) {
    const auto children = ZABD_TRY(output_for_node({"--json", "ls", std::string(path)}));
    Words absent;
    for (const auto& name : names)
        if (!children.contains('"' + name + '"')) absent.push_back(name);
    return absent;
}

/// A node's cversion counts the creations and the deletions of its children.
Result<bool> has_every_tenant_it_ever_had() {
    const auto stat = ZABD_TRY(output_for_node({"stat", std::string(znode::kTenantsPath)}));
    std::int64_t changes = 0, tenants = 0;
    return RE2::PartialMatch(stat, R"((?s)cversion = (\d+).*numChildren = (\d+))", &changes, &tenants) &&
           tenants != 0 && tenants == changes;
}

Result<bool> is_open(std::string_view path) {
    const auto acl = ZABD_TRY(output_for_node({"--json", "getAcl", std::string(path)}));
    return acl.contains(R"("world:anyone:cdrwa")");
}

/// Returns the clients that are left without a tenant. For one of the first tenants, `tenant add` only creates the node,
/// which a Java client with a chroot could not do itself.
Result<Words> complete_tenants(const std::set<std::string>& clients, std::ostream& out) {
    const auto missing = ZABD_TRY(absent_below(znode::kTenantsPath, clients));
    const auto without_node = ZABD_TRY(absent_below(znode::kRootPath, clients));
    const bool may_add = ZABD_TRY(has_every_tenant_it_ever_had());
    for (const auto& name : without_node) {
        const bool is_new = std::ranges::binary_search(missing, name);
        if (is_new && !may_add) continue;
        const auto added = run_checked(zabctl({"tenant", "add", name}));
        if (added && is_new) out << "added the tenant " << name << '\n';
    }
    return absent_below(znode::kTenantsPath, missing);  // another member's join may have been faster
}

}  // namespace

Result<Finished> zabctl_as(const std::string& auth, const wire::EnsembleLines& servers, Words words) {
    const auto file = Path(kRunDirectory) / kZabctlFile;
    ZABD_TRY(write_file(file, zabctl_for_login(servers, auth)));
    words.insert(words.begin(), {own_program("zabctl"), "--config", file});
    auto finished = run_program(words);
    ::unlink(file.c_str());
    return finished;
}

Result<wire::EnsembleLines> ask_members(const wire::EnsembleLines& servers) {
    const auto finished = ZABD_TRY(run_program(zabctl({"--server", connection_string(servers), "config"})));
    if (finished.code != 0) return failure(ErrorKind::kIo, finished.messages);
    return wire::parse_server_lines(finished.output);
}

Result<void> add_member(const std::string& line, std::optional<ServerId> replaced, std::ostream& out) {
    const auto words =
        replaced ? Words{"members", "replace", wire::server_key(*replaced), line} : Words{"members", "add", line};
    const auto finished = ZABD_TRY(run_checked(zabctl(words)));
    out << finished.output;
    return {};
}

Result<void> protect_clients(const std::set<std::string>& clients, std::ostream& out) {
    const auto unprotected = ZABD_TRY(complete_tenants(clients, out));
    Words commands;
    for (const auto& name : unprotected) commands.push_back("zabctl tenant add " + name);
    if (!unprotected.empty())
        out << fmt::format(
            "warning: these applications have no tenant, so their open nodes are open to all: {}. If one is gone for "
            "good, delete its name from ensemble.conf, and run zabd init\n",
            fmt::join(unprotected, ", "));
    for (const auto path : {znode::kQuotaPath, znode::kSystemPath, znode::kRootPath}) {
        const bool open = ZABD_TRY(is_open(path));
        if (!open) continue;
        commands.push_back(fmt::format("zabctl setAcl {} world:anyone:r", path));
        if (path == znode::kRootPath)
            out << "warning: / is open. Once it is read-only, only tenants can create their nodes there\n";
    }
    if (!commands.empty()) out << fmt::format("To protect the ensemble, run: {}\n", fmt::join(commands, " && "));
    return {};
}

Result<void> archive_now(const std::string& http_endpoint, const std::string& token) {
    ZABD_TRY(run_checked(zabctl({"--timeout=2m", "archive", "now", "--http", http_endpoint}), {{"ZABD_TOKEN", token}}));
    return {};
}

Result<void> print_status(std::ostream& out) {
    const auto finished = ZABD_TRY(run_program(zabctl({"status"})));
    out << finished.output << finished.messages << (finished.messages.empty() ? "" : "\n");
    return {};
}

}  // namespace zabd::setup
