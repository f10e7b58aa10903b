#include "programs/setup/ensemble_admin.hpp"

#include "programs/setup/programs.hpp"
#include "programs/setup/templates.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::setup {
namespace {

// Exit codes of zabctl.
constexpr int kNodeExists = 6;
constexpr int kBadVersion = 7;

Words zabctl(Words words) {
    words.insert(words.begin(), {own_program("zabctl"), "--config", Path(kConfigDirectory) / kZabctlFile});
    return words;
}

/// `done`: the exit code if another member has been faster.
Result<void> apply_once(const Words& words, int done) {
    const auto finished = ZABD_TRY(run_program(zabctl(words)));
    if (finished.code == 0 || finished.code == done) return {};
    return failure(ErrorKind::kIo, "cannot close the ACLs: " + finished.messages);
}

/// While the root was open, any application could create the node. An ACL that somebody chose is kept.
Result<void> provide_node(const std::string& client, std::ostream& out) {
    const auto path = "/" + client, acl = acl_for_client(client);
    ZABD_TRY(apply_once({"create", path, "", acl}, kNodeExists));
    const auto found = ZABD_TRY(run_checked(zabctl({"--json", "getAcl", path})));
    const auto is_only = [&](std::string_view entry) { return found.output == fmt::format("[\"{}\"]\n", entry); };
    if (is_only("world:anyone:cdrwa")) {
        ZABD_TRY(run_checked(zabctl({"setAcl", path, acl})));
    } else if (!is_only(acl)) {
        out << fmt::format("warning: {0} keeps another ACL. To give it to {1}, run: zabctl setAcl {0} {2}\n", path,
                           client, acl);
    }
    return {};
}

}  // namespace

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

Result<void> close_acls(const std::set<std::string>& clients, std::ostream& out) {
    const auto root = ZABD_TRY(run_checked(zabctl({"stat", "/"})));
    if (!root.output.contains("aclVersion = 0\n")) return {};
    for (const auto& client : clients) ZABD_TRY(provide_node(client, out));
    const auto filled = ZABD_TRY(run_checked(zabctl({"stat", "/"})));
    if (!filled.output.contains(fmt::format("numChildren = {}\n", clients.size() + 1)))  // and /zookeeper
        out << "warning: / has nodes of no application, which keep their ACLs. To list them, run: zabctl ls /\n";
    for (const auto* path : {"/zookeeper/quota", "/zookeeper", "/"})
        ZABD_TRY(apply_once({"setAcl", "--version=0", path, "world:anyone:r"}, kBadVersion));
    out << "closed the ACLs: the root is read-only, and each application has a node of its name\n";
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
