#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "programs/zabctl/subtree_writes.hpp"

#include <fmt/format.h>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

class GetAcl : public Command {
    std::string path_;
    bool with_stat_ = false;

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        stat_flag(app, with_stat_);
    }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        const auto node = co_await at(path_, client->get_acl(path_));
        if (with_stat_) {
            context.output.show({{"acl", json_of(node.acl)}, {"stat", json_of(node.stat)}},
                                text_of(node.acl) + "\n" + text_of(node.stat));
        } else {
            context.output.show(json_of(node.acl), text_of(node.acl));
        }
    }
};

class SetAcl : public Command {
    std::string path_;
    std::string words_;
    std::int32_t version_ = client::kAnyVersion;
    bool with_stat_ = false;
    bool recursive_ = false;
    std::size_t nodes_ = 0;  // that have the new ACL

    [[nodiscard]] bool sets_acls() const override { return true; }

    void declare(CLI::App& app) override {
        path_argument(app, path_);
        app.add_option("acl", words_, "New ACL as scheme:id:cdrwa,...")->type_name("ACL")->required();
        stat_flag(app, with_stat_);
        version_option(app, version_)->description("Apply only if the node's ACL version is N; -1 matches any version");
        app.add_flag("-R,--recursive", recursive_, "Set the ACL of all nodes of the subtree")->excludes("--version");
    }

    asio::awaitable<void> run(Context& context) override {
        const auto acl = parse_acl(words_, context.output);
        auto* client = co_await context.client();
        const client::VersionOptions options{.version = version_};
        client::Stat stat;
        try {
            if (recursive_) co_await set_descendants(*client, acl, context.output);
            stat = co_await at(path_, client->set_acl(path_, acl, options));
        } catch (...) {
            if (nodes_ != 0) context.output.warning(fmt::format("at least {} nodes have the new ACL already", nodes_));
            throw;
        }
        const Json value{{"path", path_}, {"nodes", nodes_ + 1}, {"stat", json_of(stat)}};
        if (with_stat_) {
            context.output.show(value, text_of(stat));
        } else {
            context.output.show(value);
        }
    }

    /// Children first, because the new ACL may forbid listing them.
    asio::awaitable<void> set_descendants(client::Client& client, const client::AclList& acl, const Output& output) {
        Progress progress(output, "");
        const auto open = [&] { return std::make_unique<recipes::subtree::Walk>(client, path_); };
        recipes::subtree::Batches batches(open, {}, shown_in(progress));
        co_await batches.survey();
        for (;;) {
            const auto nodes = co_await batches.children_first();
            if (nodes.empty()) co_return;
            for (auto node = nodes.begin(); node != nodes.end();) {
                std::vector<asio::awaitable<void>> writes;
                for (; node != nodes.end() && writes.size() < kConcurrent; ++node)
                    if (node->depth > 0) writes.push_back(set_if_present(client, node->path, acl));
                co_await all(std::move(writes));
                progress.set(nodes_, "ACLs set");
            }
        }
    }

    asio::awaitable<void> set_if_present(client::Client& client, std::string path, const client::AclList& acl) {
        const auto [error, stat] = co_await client.set_acl(path, acl, client::kAsValue);
        if (error && error != client::Errc::kNoNode) throw failure_of(error, path);
        if (!error) ++nodes_;
    }
};

class AddAuth : public Command {
    AuthArguments identity_;

    void declare(CLI::App& app) override {
        app.add_option("scheme", identity_.scheme, "Authentication scheme, such as digest")
            ->type_name("SCHEME")
            ->required();
        app.add_option("credentials", identity_.credentials, "Credentials, such as user:password")
            ->type_name(kDataType);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!context.output.zkcli()) require_complete(identity_);
        co_await context.add_identity(identity_);
        context.output.show({{"scheme", identity_.scheme}});
    }
};

class WhoAmI : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        const auto identities = co_await at(context.settings.server, client->who_am_i());
        auto values = Json::array();
        std::string text = "Auth scheme: User";
        for (const auto& [scheme, id] : identities) {
            values.push_back({{"scheme", scheme}, {"id", id}});
            text += fmt::format("\n{}: {}", scheme, one_line(id));
        }
        context.output.show(values, text);
    }
};

}  // namespace

CommandFamily acl_commands() {
    return {"Access control",
            {
                entry<GetAcl>("getAcl", "Prints a node's ACL"),
                entry<SetAcl>("setAcl", "Sets the ACL of a node or of a subtree"),
                entry<AddAuth>("addauth", "Authenticates this connection, and later ones, with an additional identity"),
                entry<WhoAmI>("whoami", "Lists the authenticated identities of this connection"),
                can_command(),
                credential_command(),
            }};
}

}  // namespace zabd::zabctl
