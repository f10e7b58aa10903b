#include "ops/probe.hpp"
#include "ops/scaling/membership_change.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/http_lists.hpp"
#include "wire/server_lines.hpp"
#include "znode/path.hpp"

#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

std::string member_state(const ops::Survey& survey, ServerId id) {
    if (const auto* answer = survey.answer_of(id)) return answer->refusal().empty() ? answer->role : answer->refusal();
    switch (survey.health_of(id)) {
        case ops::MemberHealth::kServes: return "serves";
        case ops::MemberHealth::kNotServing: return "not synchronised with the leader";
        case ops::MemberHealth::kUnreachable: return "unreachable";
        case ops::MemberHealth::kUnknown: break;
    }
    return "unknown";
}

class MembersCommand : public Command {
    std::string action_;
    std::vector<std::string> servers_;
    bool dry_run_ = false;
    std::int64_t wait_ms_ = 600'000;

    void declare(CLI::App& app) override {
        app.add_option("action", action_, "list, add SERVER, remove ID, or replace ID SERVER")
            ->type_name("{list,add,remove,replace}")
            ->required();
        app.add_option("servers", servers_,
                       "SERVER is a line such as 'server.4=zk4:2888:3888;2181'; ID is a server ID (myid)");
        app.add_flag("--dry-run", dry_run_, "Run the checks and print the steps, but change nothing");
        app.add_option("--wait", wait_ms_, "How long to wait for the new server to sync with the leader (default: 10m)")
            ->transform(time_in_ms().description(""))
            ->type_name(kTimeType);
    }

    [[nodiscard]] Result<ops::scaling::MemberChange> change(bool tls) const {
        if (action_ == "add" && servers_.size() == 1) return ops::scaling::MemberChange::parse(servers_[0], "", tls);
        if (action_ == "remove" && servers_.size() == 1) return ops::scaling::MemberChange::parse("", servers_[0]);
        if (action_ == "replace" && servers_.size() == 2 && !servers_[0].empty() && !servers_[1].empty())
            return ops::scaling::MemberChange::parse(servers_[1], servers_[0], tls);
        throw Failure(kUsage,
                      "usage: members list, members add SERVER, members remove ID, or members replace ID SERVER");
    }

    boost::asio::awaitable<void> run(Context& context) override {
        return action_ == "list" && servers_.empty() ? list(context) : make_change(context);
    }

    static boost::asio::awaitable<wire::EnsembleLines> read_members(Context& context) {
        auto* client = co_await context.root_client();
        const std::string path(znode::kConfigPath);
        const auto node = co_await at(path, client->get(path));
        co_return wire::readable_server_lines(node.data);
    }

    static boost::asio::awaitable<void> list(Context& context) {
        wire::EnsembleLines lines;
        std::vector<ServerStatus> servers;
        co_await both(store(read_members(context), lines), store(probe_named(context), servers));
        co_await probe_others(context, lines, servers);
        const auto survey = survey_of(lines, servers);
        auto members = Json::array();
        for (const auto& [id, member] : lines.servers) {
            const auto host = ops::client_host(member, !member.client || context.client_options().tls);
            members.push_back({{"id", static_cast<std::uint32_t>(id)},
                               {"role", member.observer ? "observer" : "participant"},
                               {"addresses", wire::addresses_text(member)},
                               {"client", host ? Json(text_of(*host)) : Json()},
                               {"state", member_state(survey, id)}});
        }
        std::vector<Column> columns{{"id", "ID"},
                                    {"role", "ROLE"},
                                    {"addresses", "FOR MEMBERS"},
                                    {"client", "FOR CLIENTS"},
                                    {"state", "STATE"}};
        // Some scripts read the state as the fifth field, and older ones the client address as the last.
        if (!prints_to_terminal()) columns.push_back({"client", "FOR CLIENTS"});
        const auto table = json_table(members, columns);
        context.output.show(members, members.empty() ? "no members: the server is standalone" : table);
    }

    boost::asio::awaitable<void> make_change(Context& context) const {
        const auto tls = context.client_options().tls;
        const auto requested = change(tls.has_value());
        if (!requested) throw Failure(kUsage, requested.error().where);
        auto* client = co_await context.root_client();
        auto steps = Json::array();
        const auto report = [&](const std::string& line) {
            steps.push_back(line);
            if (!context.output.json()) context.output.show({}, line);
        };
        const std::string path = "/zookeeper/config";
        auto work = apply_membership_change(*client, *requested,
                                            {.dry_run = dry_run_,
                                             .sync_timeout = client::Millis(wait_ms_),
                                             .report = report,
                                             .tls = tls,
                                             .secure_port = parse_server(context.settings.server).hosts.front().port});
        try {
            auto members = co_await at(path, std::move(work));
            members.pop_back();
            context.output.show({{"steps", steps}, {"members", members}},
                                (dry_run_ ? "the members would be:\n" : "the members are:\n") + members);
        } catch (const ops::scaling::PreconditionFailed& obstacle) {
            throw Failure(kFailed, obstacle.what());
        }
    }
};

}  // namespace

CommandEntry members_command() {
    return entry<MembersCommand>(
        "members", "Lists the members, or adds, removes or replaces one by dynamic reconfiguration with safety checks");
}

}  // namespace zabd::zabctl
