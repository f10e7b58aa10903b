#include "base/number.hpp"
#include "client/as_value.hpp"
#include "ops/tenants/questions.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/reply_text.hpp"
#include "recipes/paths.hpp"
#include "recipes/subtree/walk.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

/// The limits of a quota, or its usage.
struct Quota {
    static constexpr std::int64_t kUnset = -1;
    static constexpr std::size_t kLimits = 4;

    std::int64_t count = kUnset;  // nodes
    std::int64_t bytes = kUnset;
    std::int64_t count_hard = kUnset;
    std::int64_t bytes_hard = kUnset;

    [[nodiscard]] std::array<std::int64_t*, kLimits> limits() { return {&count, &bytes, &count_hard, &bytes_hard}; }
    friend bool operator==(const Quota&, const Quota&) = default;
};

/// Quotas as clients store them: two nodes below /zookeeper/quota for each path, one with the limits and one with the
/// usage. Their data is "count=N,bytes=N", optionally followed by "=;byteHardLimit=N;countHardLimit=N".
constexpr std::string_view kQuotaRoot = "/zookeeper/quota";

std::int64_t number_after(std::string_view text, std::string_view key) {
    const auto found = text.find(key);
    if (found == std::string_view::npos) return Quota::kUnset;
    return leading_number<std::int64_t>(text.substr(found + key.size())).value_or(Quota::kUnset);
}

std::string below_root(std::string_view path, std::string_view name) {
    return fmt::format("{}{}{}", kQuotaRoot, path, name);
}

Json or_null(std::int64_t number) { return number == Quota::kUnset ? Json() : Json(number); }

std::string quota_path(std::string_view path) { return below_root(path, ""); }
std::string limits_path(std::string_view path) { return below_root(path, "/zookeeper_limits"); }
std::string stats_path(std::string_view path) { return below_root(path, "/zookeeper_stats"); }

/// Fields that are missing or malformed become kUnset, as on servers.
Quota parse_quota(std::string_view text) {
    return {.count = number_after(text, "count="),
            .bytes = number_after(text, "bytes="),
            .count_hard = number_after(text, "countHardLimit="),
            .bytes_hard = number_after(text, "byteHardLimit=")};
}

std::string quota_text(const Quota& quota, bool with_unset = false) {
    auto text = fmt::format("count={},bytes={}", quota.count, quota.bytes);
    if (with_unset)
        return text + fmt::format("=;byteHardLimit={};countHardLimit={}", quota.bytes_hard, quota.count_hard);
    if (quota.bytes_hard != Quota::kUnset || quota.count_hard != Quota::kUnset) {
        text += '=';  // clients older than hard limits stop parsing here
        if (quota.bytes_hard != Quota::kUnset) text += fmt::format(";byteHardLimit={}", quota.bytes_hard);
        if (quota.count_hard != Quota::kUnset) text += fmt::format(";countHardLimit={}", quota.count_hard);
    }
    return text;
}

Json quota_json(const Quota& quota) {
    return {{"count", or_null(quota.count)},
            {"bytes", or_null(quota.bytes)},
            {"count_hard", or_null(quota.count_hard)},
            {"bytes_hard", or_null(quota.bytes_hard)}};
}

/// Copies the limits that are set in `changes` to `quota`.
void merge_limits(Quota& quota, Quota changes) {
    for (std::size_t i = 0; i < Quota::kLimits; ++i) {
        if (*changes.limits()[i] != Quota::kUnset) *quota.limits()[i] = *changes.limits()[i];
    }
}

/// The flags of setquota and delquota, in the order of Quota::limits().
struct LimitFlag {
    const char* name;
    const char* about;
};
constexpr std::array<LimitFlag, Quota::kLimits> kFlags{
    {{"-n,--count", "Soft limit on the number of nodes; servers log a warning above it"},
     {"-b,--bytes", "Soft limit on the bytes of data; servers log a warning above it"},
     {"-N,--count-hard", "Hard limit on the number of nodes; needs a tenant in the ensemble, or enforceQuota=true"},
     {"-B,--bytes-hard", "Hard limit on the bytes of data; needs a tenant in the ensemble, or enforceQuota=true"}}};

/// The limits or the usage stored at `path`; nullopt if the node does not exist.
asio::awaitable<std::optional<Quota>> read_quota(client::Client& client, std::string path) {
    const client::ReadOptions options;
    const auto [error, node] = co_await client.get(path, options, kAsValue);
    if (error == client::Errc::kNoNode) co_return std::nullopt;
    if (error) throw failure_of(error, path);
    co_return parse_quota(node.data);
}

/// Servers count a node only for the deepest quota above it, so the limits of an outer quota would be wrong.
asio::awaitable<void> refuse_nested(client::Client& client, const std::string& path) {
    for (auto above = path.substr(0, path.rfind('/')); !above.empty(); above.resize(above.rfind('/'))) {
        if (co_await read_quota(client, limits_path(above))) {
            throw Failure(kFailed, fmt::format("{} already has a quota, and quotas cannot be nested", above),
                          {fmt::format("{} has a parent {} which has a quota", path, above)});
        }
    }
    const auto tree = quota_path(path);
    const auto exists = co_await at(tree, client.exists(tree));
    if (!exists) co_return;
    for (const auto& node : co_await recipes::subtree::all_paths(client, tree)) {
        if (!node.ends_with("/zookeeper_limits") || node == limits_path(path)) continue;
        const auto below = recipes::parent_of(node).substr(kQuotaRoot.size());
        throw Failure(kFailed,
                      fmt::format("a node below {} already has a quota, and quotas cannot be nested: {}", path, below),
                      {fmt::format("{} has a child {} which has a quota", path, below)});
    }
}

void warn_if_exceeded(const Output& output, const Quota& limits, const Quota& usage) {
    const auto check = [&](const char* name, const char* unit, std::int64_t used, std::int64_t soft,
                           std::int64_t hard) {
        const bool above_soft = soft >= 0 && used > soft;
        if (!above_soft && (hard < 0 || used <= hard)) return;
        if (output.zkcli())
            return output.show(
                {}, fmt::format("[Warning]: the {0} quota you create is less than the existing {0}:{1}", name, used));
        output.warning(fmt::format("the subtree has {} {} already, more than the {} limit", used, unit,
                                   above_soft ? "soft" : "hard"));
    };
    check("count", "nodes", usage.count, limits.count, limits.count_hard);
    check("bytes", "bytes", usage.bytes, limits.bytes, limits.bytes_hard);
}

asio::awaitable<bool> ensemble_has_tenants(client::Client& client) {
    const std::string path(znode::kTenantsPath);
    const auto records = co_await at(path, client.exists(path));
    co_return records && records->num_children > 0;
}

asio::awaitable<void> mention_tenants_quota(const Output& output, client::Client& client, const std::string& path) {
    const bool has_tenants = co_await ensemble_has_tenants(client);
    if (!has_tenants) co_return;
    const auto ask = ops::tenants::asking(client);
    try {
        const auto listed = co_await ops::tenants::list(ask);
        for (const auto& tenant : listed.at("tenants"))
            if (tenant.at("subtree") == path)
                output.warning(
                    fmt::format("`tenant show` does not show this quota. The tenant has its own, which "
                                "`tenant change {}` sets with --quota-nodes and --quota-bytes",
                                tenant.at("name").get<std::string>()));
    } catch (const ops::tenants::Refusal&) {
        co_return;  // the server knows no tenants
    }
}

bool anybody_may_create(const client::AclList& acl) {
    return std::ranges::any_of(acl, [](const client::Acl& entry) {
        return entry.id.scheme == "world" && (entry.permissions & wire::kCreate) != 0;
    });
}

/// Where anybody may change the quotas, as in ZooKeeper, a hard one is no promise, and may be set ahead of enforceQuota.
/// ZooKeeper and zabd before 0.7.0 do not tell whether they enforce it.
asio::awaitable<void> check_enforced(Context& context, client::Client& client, bool quotas_are_closed) {
    const bool has_tenants = co_await ensemble_has_tenants(client);
    if (has_tenants) co_return;
    const bool ignored = co_await any_named_reports(context, &wire::HealthRecord::ignores_quotas);
    if (!ignored) co_return;
    const std::string why = "the servers enforce no hard quota. Add a tenant, or set enforceQuota=true on all members";
    if (quotas_are_closed) throw Failure(kFailed, "nothing was changed, because " + why);
    context.output.warning(why);
}

/// New quota nodes inherit their protection. Those that zkCli.sh or zabctl before 0.7.0 has created are open.
asio::awaitable<void> close_quota_nodes(client::Client& client, const std::string& path,
                                        const client::AclList& closed) {
    if (wire::hides_digests(closed)) co_return;
    std::vector<std::string> nodes;
    nodes.push_back(limits_path(path));
    nodes.push_back(stats_path(path));
    for (auto node = quota_path(path); node.size() > kQuotaRoot.size(); node.resize(node.rfind('/')))
        nodes.push_back(node);
    for (const auto& node : nodes) {
        const auto [error, found] = co_await client.get_acl(node, kAsValue);
        if (!error && found.acl == client::open_acl()) co_await at(node, client.set_acl(node, closed));
    }
}

class SetQuota : public Command {
    std::string path_;
    Quota wanted_;

    void declare(CLI::App& app) override {
        const auto limits = wanted_.limits();
        for (std::size_t i = 0; i < limits.size(); ++i) {
            app.add_option(kFlags[i].name, *limits[i], kFlags[i].about)->type_name("N")->check(from_to(0, INT64_MAX));
        }
        path_argument(app, path_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (wanted_ == Quota{})
            throw Failure(kUsage, "setquota needs at least one of -n, -b, -N, -B",
                          {"org.apache.commons.cli.MissingOptionException: Missing required option: [-n num soft "
                           "quota, -b bytes soft quota, -N num hard quota, -B bytes hard quota]"});
        if (!context.output.zkcli()) require_valid_path(path_);
        auto* client = co_await context.root_client();
        const auto path = context.chroot() + path_;
        if (path == "/" || path == "/zookeeper" || path.starts_with("/zookeeper/")) {
            throw Failure(kFailed, fmt::format("{} cannot have a quota", path_));
        }
        if (!co_await at(path_, client->exists(path)))
            throw Failure(kNoNode, "no such node: " + path_, {path_ + " does not exist."});
        co_await refuse_nested(*client, path);
        const std::string root(kQuotaRoot);
        const auto [unreadable, protection] = co_await client->get_acl(root, kAsValue);
        const bool closed = !unreadable && !anybody_may_create(protection.acl);
        const bool is_hard = wanted_.count_hard != Quota::kUnset || wanted_.bytes_hard != Quota::kUnset;
        if (is_hard && !context.output.zkcli()) co_await check_enforced(context, *client, closed);
        if (closed) co_await close_quota_nodes(*client, path, protection.acl);
        co_await write(*client, path);
        const auto usage = co_await read_quota(*client, stats_path(path));
        if (usage) warn_if_exceeded(context.output, wanted_, *usage);
        if (!context.output.zkcli()) co_await mention_tenants_quota(context.output, *client, path);
        context.output.show({{"path", path_}, {"limits", quota_json(wanted_)}});
    }

    asio::awaitable<void> write(client::Client& client, const std::string& path) {
        const auto limits = limits_path(path);
        if (auto present = co_await read_quota(client, limits)) {
            merge_limits(*present, wanted_);
            wanted_ = *present;
            co_await at(limits, client.set(limits, quota_text(wanted_)));
            co_return;
        }
        const auto parent = quota_path(path);
        co_await at(parent, client.ensure_path(parent));
        co_await at(limits, client.create(limits, quota_text(wanted_)));
        const auto stats = stats_path(path);
        const auto empty = quota_text(Quota{.count = 0, .bytes = 0});  // the server replaces it with the real usage
        co_await at(stats, client.create(stats, empty));
    }
};

class ListQuota : public Command {
    std::string path_;

    void declare(CLI::App& app) override { path_argument(app, path_); }

    asio::awaitable<void> run(Context& context) override {
        if (!context.output.zkcli()) require_valid_path(path_);
        auto* client = co_await context.root_client();
        const auto path = context.chroot() + path_;
        const auto limits = co_await read_quota(*client, limits_path(path));
        const auto usage = co_await read_quota(*client, stats_path(path));
        auto text = fmt::format("absolute path is {}", limits_path(path));
        if (context.output.zkcli()) {
            context.output.message(text);
            if (!limits || !usage) co_return context.output.message(fmt::format("quota for {} does not exist.", path_));
            co_return context.output.show({}, fmt::format("Output quota for {0} {1}\nOutput stat for {0} {2}", path_,
                                                          quota_text(*limits, true), quota_text(*usage)));
        }
        if (limits) text += fmt::format("\nOutput quota for {} {}", path_, quota_text(*limits));
        if (limits && usage) text += fmt::format("\nOutput stat for {} {}", path_, quota_text(*usage));
        if (!limits) text += fmt::format("\nquota for {} does not exist.", path_);
        if (!limits && !context.output.json()) {
            const bool has_tenants = co_await ensemble_has_tenants(*client);
            if (has_tenants) context.output.message("For a tenant's own quota, run: zabctl tenant show NAME");
        }
        context.output.show({{"path", path_},
                             {"limits", limits ? quota_json(*limits) : Json()},
                             {"usage", limits && usage ? quota_json(*usage) : Json()}},
                            text);
    }
};

class DeleteQuota : public Command {
    std::string path_;
    std::array<bool, Quota::kLimits> chosen_{};

    void declare(CLI::App& app) override {
        for (std::size_t i = 0; i < chosen_.size(); ++i) app.add_flag(kFlags[i].name, chosen_[i], kFlags[i].about);
        path_argument(app, path_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!context.output.zkcli()) require_valid_path(path_);
        auto* client = co_await context.root_client();
        const auto path = context.chroot() + path_;
        const auto limits = limits_path(path);
        auto present = co_await read_quota(*client, limits);
        if (!present)
            throw Failure(kNoNode, fmt::format("{} has no quota", path_),
                          {"Quota does not exist for " + path_, kOk, true});
        for (std::size_t i = 0; i < chosen_.size(); ++i) {
            if (chosen_[i]) *present->limits()[i] = Quota::kUnset;
        }
        if (std::find(chosen_.begin(), chosen_.end(), true) != chosen_.end()) {
            co_await at(limits, client->set(limits, quota_text(*present)));
        } else {
            co_await remove(*client, path);
        }
        context.output.show({{"path", path_}});
    }

    /// Deletes both quota nodes, then their parent nodes that no other quota uses.
    asio::awaitable<void> remove(client::Client& client, const std::string& path) {
        for (const auto& node : {stats_path(path), limits_path(path)}) {
            const client::VersionOptions any;
            const auto [error] = co_await client.remove(node, any, kAsValue);
            if (error && error != client::Errc::kNoNode) throw failure_of(error, node);
        }
        for (auto node = quota_path(path); node.size() > kQuotaRoot.size(); node.resize(node.rfind('/'))) {
            const client::VersionOptions any;
            const auto [error] = co_await client.remove(node, any, kAsValue);
            if (error) break;  // not empty: it belongs to another quota
        }
    }
};

}  // namespace

CommandFamily quota_commands() {
    return {"Quotas and limits",
            {
                entry<SetQuota>("setquota", "Limits the number of nodes and the bytes of data in a subtree"),
                entry<ListQuota>("listquota", "Prints the quota of a node and its current usage"),
                entry<DeleteQuota>("delquota", "Removes a quota, or only the limits given as flags"),
                limits_command(),
                tenant_command(),
            }};
}

}  // namespace zabd::zabctl
