#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "znode/limit_rules.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

Failure limits_failure(const boost::system::error_code& error) {
    return failure_of(error, std::string(znode::kLimitsPath));
}

/// nullopt: the node does not exist.
asio::awaitable<std::optional<client::NodeData>> read_limits_node(client::Client& client) {
    const client::ReadOptions options{.linearizable = true};
    const auto [error, node] = co_await client.get(znode::kLimitsPath, options, kAsValue);
    if (error == client::Errc::kNoNode) co_return std::nullopt;
    if (error) throw limits_failure(error);
    co_return node;
}

/// False: somebody else has changed the node since it was read as `before`.
asio::awaitable<bool> write_limits_node(client::Client& client, const std::optional<client::NodeData>& before,
                                        const std::string& lines) {
    using client::Errc;
    boost::system::error_code error;
    if (before) {
        const client::VersionOptions options{.version = before->stat.version};
        error = std::get<0>(co_await client.set(znode::kLimitsPath, lines, options, kAsValue));
    } else {
        const auto acl = znode::limits_node_acl();
        const client::CreateOptions options{.acl = &acl};
        error = std::get<0>(co_await client.create(znode::kLimitsPath, lines, options, kAsValue));
    }
    if (error == Errc::kBadVersion || error == Errc::kNodeExists || error == Errc::kNoNode) co_return false;
    if (error == Errc::kNoAuth) {
        throw Failure(kNotAllowed,
                      "changing limits needs the permission to write /zookeeper/config: be the super user, or an "
                      "identity in that node's ACL; --auth scheme:credentials or `addauth` adds an identity");
    }
    if (error) throw limits_failure(error);
    co_return true;
}

/// Returns the lines that it has written.
asio::awaitable<std::string> change_limits_node(client::Client& client, const znode::LimitChange& change) {
    for (int attempt = 0; attempt < znode::kLimitChangeAttemptsMax; ++attempt) {
        const auto node = co_await read_limits_node(client);
        const auto lines = znode::changed_limit_lines(node ? node->data : "", change);
        if (!lines) {
            const bool missing = lines.error().reason == znode::LimitChangeRefusal::Reason::kNoSuchRule;
            throw Failure(missing ? kNoNode : kFailed, lines.error().message);
        }
        const bool written = co_await write_limits_node(client, node, *lines);
        if (written) co_return *lines;
    }
    throw Failure(kBadVersion, fmt::format("other clients keep changing {}; try again later", znode::kLimitsPath));
}

Json json_of_rule(const std::string& name, const std::optional<znode::LimitRule>& rule) {
    Json value{{"name", name}};
    if (rule) value["rule"] = for_terminal(znode::text_of(*rule));
    return value;
}

void warn_of_ignored_lines(const Output& output, const znode::ParsedLimitRules& parsed) {
    if (!parsed.fault) return;
    output.message(fmt::format("zabctl: warning: {} has lines that servers ignore; the first is {}", znode::kLimitsPath,
                               *parsed.fault));
}

class LimitsCommand : public Command {
    std::string action_ = "list";
    std::string name_;
    std::vector<std::string> rule_words_;

    void declare(CLI::App& app) override {
        app.add_option("action", action_, "list (the default), set NAME RULE, or remove NAME; rm means remove")
            ->type_name("{list,set,remove,rm}")
            ->check(CLI::IsMember({"list", "set", "remove", "rm"}).description(""));
        app.add_option("name", name_, "Name of the rule: letters, digits, - and _")->type_name("NAME");
        app.add_option("rule", rule_words_,
                       "Limits, then their scope. Limits: requests=N and bytes=N (per second), sessions=N, watches=N, "
                       "ephemerals=N. Scope: 'for address ADDRESS', 'for identity SCHEME:NAME' or 'for subtree PATH'")
            ->type_name("RULE");
    }

    asio::awaitable<void> run(Context& context) override {
        if (action_ == "list" && name_.empty() && rule_words_.empty()) return list(context);
        if (action_ == "list" || name_.empty() || (action_ == "set") == rule_words_.empty())
            throw Failure(kUsage, "usage: limits, limits set NAME RULE, or limits remove NAME");
        std::optional<std::string> rule;
        if (action_ == "set") rule = fmt::format("{}", fmt::join(rule_words_, " "));
        auto requested = znode::LimitChange::parse(name_, rule);
        if (!requested) throw Failure(kUsage, requested.error().where);
        return change(context, std::move(*requested));
    }

    static asio::awaitable<void> list(Context& context) {
        auto* client = co_await context.root_client();
        const auto node = co_await read_limits_node(*client);
        const auto parsed = znode::parse_limit_rules(node ? node->data : "");
        auto rules = Json::array();
        std::vector<std::vector<std::string>> rows;
        rows.push_back({"NAME", "RULE"});
        for (const auto& [name, rule] : parsed.rules) {
            rules.push_back(json_of_rule(name, rule));
            rows.push_back({name, for_terminal(znode::text_of(rule))});
        }
        const Json value{{"rules", rules}, {"fault", parsed.fault ? Json(*parsed.fault) : Json()}};
        context.output.show(value, rules.empty() ? "no rules" : table_text(rows));
        if (context.output.json()) co_return;
        warn_of_ignored_lines(context.output, parsed);
        context.output.message("zabctl: rules of zoo.cfg are not listed; GET /api/v1/limits shows all of a server");
    }

    static asio::awaitable<void> change(Context& context, znode::LimitChange requested) {
        auto* client = co_await context.root_client();
        const auto lines = co_await change_limits_node(*client, requested);
        context.output.show(json_of_rule(requested.name, requested.rule));
        warn_of_ignored_lines(context.output, znode::parse_limit_rules(lines));
    }
};

}  // namespace

CommandEntry limits_command() {
    return entry<LimitsCommand>("limits", "Lists, sets or removes rate limits and resource limits in a zabd ensemble");
}

}  // namespace zabd::zabctl
