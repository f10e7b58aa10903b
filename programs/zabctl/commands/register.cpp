// `register`: announces an instance of a service while a user's program runs and its health check passes.
//
// The job holds nothing that another needs, so it has no lease: it goes on through any outage of the servers.
#include "client/random_id.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/job/health_check.hpp"
#include "programs/zabctl/job/job_runner.hpp"
#include "programs/zabctl/job/job_signals.hpp"
#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/reconciler.hpp"
#include "recipes/service_registry.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <fmt/format.h>

#include <cstdlib>
#include <exception>
#include <optional>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

using Announced = std::optional<recipes::PersistentEphemeral>;

class Register : public Command {
    JobRunner runner_;
    std::string path_;
    recipes::ServiceInstance instance_;
    std::optional<std::string> acl_text_;
    std::string check_;
    double check_interval_seconds_ = 2;
    double check_timeout_seconds_ = 5;
    std::vector<const CLI::Option*> of_instance_;  // the options that need a program

    client::AclList acl_;
    client::Client* client_ = nullptr;  // once it has had a session
    std::exception_ptr failure_;        // that has ended keep_announced()

    void declare(CLI::App& app) override {
        runner_.declare(app, path_, "the instances");
        app.get_option("path")->description("The registry's base and the service's name, such as /services/web");
        const auto time = [](CLI::Option* option) {
            return option->transform(time_in_seconds())->check(above_zero())->type_name(kTimeType);
        };
        const auto port = [](CLI::Option* option) { return option->check(from_to(1, 65535))->type_name("PORT"); };
        of_instance_ = {
            app.add_option("--address", instance_.address, "Host name or IP address (default: the host name)")
                ->type_name("HOST"),
            port(app.add_option("--port", instance_.port, "Port of the instance")),
            port(app.add_option("--ssl-port", instance_.ssl_port, "Its port for TLS")),
            app.add_option("--id", instance_.id, "Name of the instance's node (default: a random one)")
                ->type_name("NAME"),
            app.add_option("--payload", instance_.payload, "Further data for consumers")->type_name("JSON"),
            app.add_option("--acl", acl_text_, "ACL of the created nodes (default: that of their parent)")
                ->type_name("ACL"),
        };
        auto* check = app.add_option("--check", check_, "Health check for sh; registered only while it exits with 0")
                          ->type_name("LINE");
        of_instance_.push_back(check);
        time(app.add_option("--check-interval", check_interval_seconds_, "Pause between checks (default: 2s)"))
            ->needs(check);
        time(app.add_option("--check-timeout", check_timeout_seconds_,
                            "A check that takes longer is killed, and has failed (default: 5s)"))
            ->needs(check);
    }

    void check_words(const std::vector<std::string>& words) const override {
        runner_.check_words(words);
        for (const auto* option : of_instance_)
            if (option->count() > 0 && !runner_.has_program())
                throw Failure(kUsage, option->get_name() + " needs a program after --; nothing was registered");
    }

    asio::awaitable<void> run(Context& context) override {
        require_valid_path(path_);
        if (path_ == "/") throw Failure(kUsage, "/ names no service: write a path such as /services/web");
        instance_.name = path_.substr(path_.rfind('/') + 1);
        if (!runner_.has_program()) co_return co_await list(context);
        complete_instance();
        if (acl_text_) acl_ = parse_acl(*acl_text_, context.output);
        const JobSignals signals;
        if (const auto obstacle = co_await connect(context); !obstacle.empty())
            context.output.message("zabctl: starting the command, to register it later: " + obstacle);
        ::setenv("ZABD_INSTANCE_PATH", node().c_str(), 1);
        const JobRunner::Attend attend = [&](Job& job) { return announce_during(job, context); };
        const auto report = co_await runner_.run(context, JobLease::unlimited(), attend);
        if (failure_) std::rethrow_exception(failure_);
        context.exit_code = report.exit_code;
    }

    [[nodiscard]] std::string node() const { return recipes::child_of(path_, instance_.id); }
    [[nodiscard]] recipes::ServiceRegistry registry(const client::Client& client) const {
        return {client, std::string(recipes::parent_of(path_)), acl_};
    }

    void complete_instance() {
        if (instance_.address.empty()) instance_.address = asio::ip::host_name();
        if (instance_.id.empty()) instance_.id = client::random_id();
        if (instance_.id.contains('/')) throw Failure(kUsage, "--id must not have a slash; nothing was run");
        require_valid_path(node());
        if (!Json::accept(instance_.payload))
            throw Failure(kUsage, "--payload is not JSON; a text needs double quotes; nothing was run");
        try {
            static_cast<void>(recipes::to_json(instance_));
        } catch (const Json::exception&) {
            throw Failure(kUsage, "--address is not UTF-8; nothing was run");
        }
    }

    /// Returns why no server has opened a session, or nothing. Throws if waiting cannot help.
    asio::awaitable<std::string> connect(Context& context) {
        try {
            client_ = co_await context.client();
        } catch (const Failure& failure) {
            if (failure.code() != kCannotConnect) throw;
            co_return failure.what();
        }
        co_return "";
    }

    /// Withdraws the instance as soon as the job begins to end, so that it gets no new requests while it drains.
    asio::awaitable<void> announce_during(Job& job, Context& context) {
        using namespace asio::experimental::awaitable_operators;
        Announced announced;
        const auto first = co_await (job.ending() || announce_until_refused(announced, context));
        if (first.index() == 0) {
            failure_ = nullptr;  // it was cancelled
        } else {
            job.revoke();
            context.output.message("zabctl: the instance cannot be registered; sending SIGTERM to the command");
        }
        if (announced) co_await release_in_time(*client_, announced->close(), "registration", context);
    }

    /// Does not throw, because || would then wait for the other operation.
    asio::awaitable<void> announce_until_refused(Announced& announced, Context& context) {
        try {
            co_await at(path_, keep_announced(announced, context));
        } catch (...) {
            failure_ = std::current_exception();
        }
    }

    asio::awaitable<void> keep_announced(Announced& announced, Context& context) {
        const auto interval = millis_of(check_interval_seconds_);
        while (client_ == nullptr) {
            co_await connect(context);
            if (client_ == nullptr) co_await recipes::pause_for(interval);
        }
        // It remembers that an operator has disabled the instance, also while a failed check keeps that withdrawn.
        const auto keeper = recipes::Reconciler::of(*client_, node());
        for (std::string reported;;) {
            std::string fault;
            if (!check_.empty()) fault = co_await run_health_check(check_, millis_of(check_timeout_seconds_));
            if (std::exchange(reported, fault) != fault)
                context.output.message(
                    fault.empty()
                        ? "zabctl: the health check passes; registering " + node()
                        : fmt::format("zabctl: the health check fails ({}); {} is not registered", fault, node()));
            if (!fault.empty()) announced.reset();
            if (fault.empty() && !announced) announced = registry(*client_).announce(instance_);
            co_await recipes::pause_for(interval);
            if (announced && announced->stopped()) throw failure_of(announced->failure(), node());
        }
    }

    asio::awaitable<void> list(Context& context) const {
        auto services = registry(*co_await context.client());
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"ID", "ADDRESS", "PORT", "SSL PORT", ""}};
        const auto text = [](const auto& port) { return port ? std::to_string(*port) : "-"; };
        for (const auto& instance : co_await at(path_, services.all_instances(instance_.name))) {
            values.push_back(Json::parse(recipes::to_json(instance)));
            values.back()["enabled"] = instance.enabled;
            rows.push_back({instance.id, instance.address, text(instance.port), text(instance.ssl_port),
                            instance.enabled ? "enabled" : "disabled"});
        }
        context.output.show(values, rows.size() == 1 ? "nobody" : table_text(rows));
    }
};

}  // namespace

CommandEntry register_command() {
    return entry<Register>("register", "Announces an instance of a service while a command runs and is healthy");
}

}  // namespace zabd::zabctl
