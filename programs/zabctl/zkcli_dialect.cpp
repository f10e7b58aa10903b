#include "programs/zabctl/zkcli_dialect.hpp"

#include "base/number.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::zabctl {

struct ZkCliCall::Syntax {
    std::string_view name;
    std::string_view usage;
    std::string_view flags{};  // as for getopt(3)
    std::size_t words_min = 1;
};

const std::vector<ZkCliCall::Syntax>& ZkCliCall::commands() {
    static const std::vector<Syntax> kCommands{
        {"addWatch",
         "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is "
         "PERSISTENT_RECURSIVE",
         "m:"},
        {"addauth", "scheme auth"},
        {"close", ""},
        {"config", "[-c] [-w] [-s]", "cws"},
        {"connect", "host:port"},
        {"create", "[-s] [-e] [-c] [-t ttl] path [data] [acl]", "sect:"},
        {"delete", "[-v version] path", "v:"},
        {"deleteall", "path [-b batch size]", "b:"},
        {"delquota", "[-n|-b|-N|-B] path", "nbNB"},
        {"get", "[-s] [-w] [-b] [-x] path", "swbx"},
        {"getAcl", "[-s] path", "s"},
        {"getAllChildrenNumber", "path", "", 2},
        {"getEphemerals", "path"},
        {"history", ""},
        {"listquota", "path"},
        {"ls", "[-s] [-w] [-R] path", "swR", 2},
        {"printwatches", "on|off"},
        {"quit", ""},
        {"reconfig",
         "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | [-add "
         "serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
         "sv:"},
        {"redo", "cmdno"},
        {"removewatches", "path [-c|-d|-a] [-l]", "cdpral"},
        {"set", "path data [-s] [-v version] [-b]", "sv:b"},
        {"setAcl", "[-s] [-v version] [-R] path acl", "sv:R"},
        {"setquota", "-n|-b|-N|-B val path", "n:b:N:B:"},
        {"stat", "[-w] path", "w"},
        {"sync", "path", "", 2},
        {"version", ""},
        {"whoami", ""},
    };
    return kCommands;
}

std::optional<ZkCliCall> ZkCliCall::of(std::vector<std::string> words) {
    const auto found = std::ranges::find(commands(), words.at(0), &Syntax::name);
    if (found == commands().end()) return std::nullopt;
    return ZkCliCall(*found, std::move(words));
}

void ZkCliCall::require_arguments() const {
    if (words_.size() < syntax_->words_min) throw Failure(kUsage, "the path is missing");
}

std::string ZkCliCall::deprecation() const {
    const auto& name = words_[0];
    if (words_.size() != 3 || words_[1].starts_with('-') || words_[2].starts_with('-')) return {};
    if (name != "get" && name != "ls" && name != "stat" && name != "delete") return {};
    return fmt::format("'{0} path [{1}]' has been deprecated. Please use '{0} {2} path' instead.", name,
                       name == "delete" ? "version" : "watch",
                       name == "delete" ? "[-v version]"
                       : name == "get"  ? "[-s] [-w]"
                                        : "[-w]");
}

Failure::ZkCli ZkCliCall::translate(const Failure& failure) const {
    if (failure.zkcli() != nullptr) return *failure.zkcli();
    if (failure.code() == kUsage) return {usage_error()};
    if (failure.code() == kInterrupted) return {failure.what(), kInterrupted};
    if (failure.code() != kCannotConnect && failure.code() != kTimeout) return {failure.what()};
    // ZooKeeper logs the cause before this line too.
    const auto path = std::ranges::find_if(words_, [](const std::string& word) { return word.starts_with('/'); });
    return {fmt::format("zabctl: {}\nKeeperErrorCode = ConnectionLoss{}", failure.what(),
                        path == words_.end() ? "" : " for " + *path)};
}

std::string ZkCliCall::usage_error() const {
    for (const auto& word : words_) {
        if (word.size() != 2 || word[0] != '-' || parse_number<int>(word)) continue;
        if (!syntax_->flags.contains(word[1]))
            return "org.apache.commons.cli.UnrecognizedOptionException: Unrecognized option: " + word;
        if (&word == &words_.back() && syntax_->flags.contains(word.substr(1) + ':'))
            return "org.apache.commons.cli.MissingArgumentException: Missing argument for option: " + word.substr(1);
    }
    const auto has = [&](const char* flag) {
        return syntax_->name == "create" && std::ranges::count(words_, flag) != 0;
    };
    if (has("-c") && (has("-e") || has("-s")))
        return "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.";
    if (has("-t") && (has("-e") || has("-c")))
        return fmt::format("TTLs cannot be used with {} znodes", has("-e") ? "Ephemeral" : "Container");
    return fmt::format("{} {}", syntax_->name, syntax_->usage);
}

Failure::ZkCli zkcli_unknown_command(const std::string& name) {
    constexpr int kCommandNotFound = 127;
    std::string text = "ZooKeeper -server host:port -client-configuration properties-file cmd args\n";
    for (const auto& command : ZkCliCall::commands()) text += fmt::format("\t{} {}\n", command.name, command.usage);
    return {text + "Command not found: Command not found " + name, kCommandNotFound};
}

std::string zkcli_text_of(const client::Event& event) {
    constexpr const char* kTypes[] = {"NodeCreated",         "NodeDeleted", "NodeDataChanged",
                                      "NodeChildrenChanged", "None",        "None"};
    constexpr const char* kStates[] = {"Disconnected", "SyncConnected", "ConnectedReadOnly", "Disconnected", "Expired",
                                       "AuthFailed",   "Closed"};
    static_assert(std::size(kTypes) == std::to_underlying(client::EventType::kLagged) + 1);
    static_assert(std::size(kStates) == std::to_underlying(client::State::kClosed) + 1);
    return fmt::format("WatchedEvent state:{} type:{} path:{} zxid: {}", kStates[std::to_underlying(event.state)],
                       kTypes[std::to_underlying(event.type)], event.path.empty() ? "null" : event.path,
                       event.zxid == Zxid{} ? "-1" : std::to_string(event.zxid.value));
}

}  // namespace zabd::zabctl
