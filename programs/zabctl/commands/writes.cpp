#include "base/base64.hpp"
#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/commands/operations.hpp"
#include "programs/zabctl/input.hpp"
#include "znode/path.hpp"

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

class Create : public Command {
    CreateOperation operation_;
    bool parents_ = false;

    void declare(CLI::App& app) override {
        operation_.declare(app);
        app.add_flag("-p,--parents", parents_,
                     "Also create missing parent nodes, protected like the node or else like their own parent");
    }

    asio::awaitable<void> run(Context& context) override {
        client::AclList acl;
        auto options = operation_.options(acl, context.output);
        options.null_data = context.output.zkcli() && operation_.data.missing();
        if (operation_.data.missing() && !context.shell && !context.output.zkcli() && input_is_piped())
            context.output.warning("the node is created without data; -f - reads it from standard input");
        const auto data = operation_.data.read();
        auto* client = co_await context.client();
        const auto& path = operation_.path;
        if (parents_ && !znode::valid_path(operation_.sequential ? path + "0" : path))
            throw operation_.explain(make_error_code(client::Errc::kBadArguments));
        const auto parent = path.substr(0, path.rfind('/'));
        const bool needs_parents = parents_ && !parent.empty();
        const bool may_be_unsupported =
            options.ttl != client::Millis(0);  // the server says so before it misses a parent
        if (needs_parents && !may_be_unsupported)
            co_await at(parent, client->ensure_parent(path, {.acl = options.acl}));
        auto [error, created] = co_await client->create(path, data, options, client::kAsValue);
        if (needs_parents && error == client::Errc::kNoNode) {
            co_await at(parent, client->ensure_parent(path, {.acl = options.acl}));
            std::tie(error, created) = co_await client->create(path, data, options, client::kAsValue);
        }
        if (error) throw operation_.explain(error);
        if (context.output.zkcli()) co_return context.output.message(operation_.result_text(created.path));
        context.output.show({{"path", created.path}, {"stat", json_of(created.stat)}},
                            operation_.result_text(created.path));
        if (operation_.ephemeral && !context.shell) {
            context.output.message("zabctl: the node is ephemeral, and this session ends now: the node is deleted");
        }
    }
};

class Set : public Command {
    SetOperation operation_;
    bool with_stat_ = false;
    bool base64_ = false;

    void declare(CLI::App& app) override {
        operation_.declare(app);
        stat_flag(app, with_stat_);
        app.add_flag("-b,--base64", base64_, "The data is given as base64");
    }

    asio::awaitable<void> run(Context& context) override {
        const auto given = operation_.read_data(context);
        const auto data = base64_ ? from_base64(given) : given;
        if (!data) throw Failure(kUsage, "with -b, the data must be base64");
        client::VersionOptions options;
        options.version = operation_.version;
        auto* client = co_await context.client();
        const auto stat = co_await at(operation_.path, client->set(operation_.path, *data, options));
        const Json value{{"path", operation_.path}, {"stat", json_of(stat)}};
        if (with_stat_) {
            context.output.show(value, text_of(stat));
        } else {
            context.output.show(value);
        }
    }
};

class Delete : public Command {
    DeleteOperation operation_;

    void declare(CLI::App& app) override { operation_.declare(app); }

    asio::awaitable<void> run(Context& context) override {
        client::VersionOptions options;
        options.version = operation_.version;
        auto* client = co_await context.client();
        const auto [error] = co_await client->remove(operation_.path, options, client::kAsValue);
        if (error) throw operation_.explain(error);
        context.output.show({{"path", operation_.path}});
    }
};

class Sync : public Command {
    std::string path_ = "/";

    void declare(CLI::App& app) override { optional_path_argument(app, path_); }

    asio::awaitable<void> run(Context& context) override {
        auto* client = co_await context.client();
        co_await at(path_, client->sync(path_));
        context.output.show({{"path", path_}}, "Sync is OK");
    }
};

}  // namespace

CommandFamily write_commands() {
    return {"Writing",
            {
                entry<Create>("create", "Creates a node"),
                entry<Set>("set", "Sets a node's data"),
                edit_command(),
                cp_command(),
                mv_command(),
                entry<Delete>("delete", "Deletes a node without children"),
                deleteall_command(),
                multi_command(),
                entry<Sync>("sync", "Waits until the server has caught up with the leader"),
            }};
}

}  // namespace zabd::zabctl
