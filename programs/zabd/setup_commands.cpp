#include "programs/zabd/setup_commands.hpp"

#include "programs/setup/certificates.hpp"
#include "programs/setup/init.hpp"
#include "programs/setup/join.hpp"
#include "programs/setup/store_access.hpp"
#include "programs/zabd/command_line.hpp"
#include "programs/zabd/subcommand.hpp"

#include <iostream>

namespace zabd::programs {
namespace {

/// Not through the log, because an error may have several lines.
int conclude(const Result<void>& outcome) {
    if (outcome) return kExitNormal;
    std::cerr << "zabd: " << outcome.error().where << '\n';
    return outcome.error().code == ErrorKind::kBadConfig ? kExitBadConfig : kExitUnexpected;
}

/// An empty value is usually a shell variable that is not set.
CLI::Option* add_word(CLI::App& app, const char* name, const char* type, auto& value, const char* help) {
    const auto check = [](const std::string& word) { return word.empty() ? "it is empty" : ""; };
    return app.add_option(name, value, help)->type_name(type)->check(check);
}

void declare_certificate_options(CLI::App& app, setup::CertificateOptions& options) {
    add_word(app, "--ca", "FILE", options.ca.location,
             "Certificate of your own CA, and those of its issuers (default: create a CA)");
    add_word(app, "--ca-key", "FILE", options.ca.key,
             "Private key of that CA. It is not copied, so name it for each new certificate");
    add_word(app, "--ca-password-file", "FILE", options.ca.password_file, "File with the password of that key");
    app.add_option("--days", options.days, "Lifetime of new certificates")
        ->check(CLI::Range(1, 3650))
        ->capture_default_str();
    app.add_flag("--renew", options.renew, "Issue new certificates for the existing keys");
}

struct InitCommand {
    setup::InitOptions options;

    void declare(CLI::App& app) {
        add_word(app, "hosts", "HOST", options.hosts, "Names or IP addresses of the first members");
        add_word(app, "--archive", "PLACE", options.archive,
                 "Bucket or directory for continuous backups, such as s3://bucket/zk. AWS's variables are copied from "
                 "the environment");
        add_word(app, "--client", "NAME", options.clients, "Add an application; may be repeated (default: app)")
            ->allow_extra_args(false);
        auto* add = add_word(app, "--add", "HOST", options.added, "Add a member");
        add_word(app, "--replace", "HOST", options.replaced, "The member that the new one replaces")->needs(add);
        add_word(app, "--remove", "HOST", options.removed, "Remove a member")->excludes(add);
        add_word(app, "--reinstate", "HOST", options.reinstated,
                 "Take back the removal or replacement of a member that is still in the ensemble")
            ->excludes(add);
        app.add_flag("--rotate", options.rotate, "Replace the operator's token and the super user's password");
        add_word(app, "--new-key", "NAME", options.new_keys,
                 "Replace the private key of a member or an application; may be repeated")
            ->allow_extra_args(false);
        add_word(app, "--directory", "DIR", options.directory,
                 "Where the keys and the bundles are kept (default: zabd-ensemble)");
        declare_certificate_options(app, options.certificates);
    }
    [[nodiscard]] int run() const { return conclude(setup::init(options, std::cout)); }
};

struct JoinCommand {
    setup::JoinOptions options;

    void declare(CLI::App& app) {
        add_word(app, "bundle", "DIR", options.bundle,
                 "This member's bundle from zabd init (default: the installed one)");
        app.add_flag("--skip-bucket-test", options.skips_bucket_test, "Install the bundle although its bucket is down");
    }
    [[nodiscard]] int run() const { return conclude(setup::join(options, std::cout << std::unitbuf)); }
};

/// Only for init and join, which read its standard output.
struct StoreCommand {
    setup::StoreTask task;

    void declare(CLI::App& app) {
        using setup::StoreTask;
        app.add_option("action", task.action)
            ->required()
            ->check(CLI::IsMember({StoreTask::kCheckRclone, StoreTask::kProve, StoreTask::kFindFiles}));
        app.add_option("place", task.place)->required();
        app.add_option("--environment-file", task.environment_file);
        app.add_option("--seconds", task.seconds_max);
    }
    [[nodiscard]] int run() const {
        const auto answer = setup::perform(task);
        std::cout << (answer ? *answer : answer.error().where);
        return answer ? kExitNormal : kExitUnexpected;
    }
};

struct CertificatesCommand {
    setup::Path directory;
    std::vector<std::string> names;
    setup::CertificateOptions options;

    void declare(CLI::App& app) {
        add_word(app, "directory", "DIR", directory, "Gets ca.pem, ca.key and NAME.pem")->required();
        add_word(app, "names", "NAME", names, "Users, host names or IP addresses")->required();
        declare_certificate_options(app, options);
    }
    [[nodiscard]] int run() const { return conclude(setup::make_certificates(directory, names, options, std::cout)); }
};

}  // namespace

void declare_setup_commands(CLI::App& app, std::function<int()>& chosen) {
    declare_subcommand<InitCommand>(
        app.add_subcommand("init", "Write a bundle for each member and application of a secured ensemble"), chosen);
    declare_subcommand<JoinCommand>(
        app.add_subcommand("join", "Install a member's bundle on this machine, and start the service"), chosen);
    declare_subcommand<CertificatesCommand>(
        app.add_subcommand("certificates", "Create only a CA and certificates, for a configuration of your own"),
        chosen);
    declare_subcommand<StoreCommand>(app.add_subcommand(setup::kStoreCommand)->group(""), chosen);
    // With two versions unpacked, /opt/zabd-*/bin/zabd is the older program, and the newer one its argument.
    app.get_subcommand("join")->preparse_callback([&app](std::size_t) {
        if (const auto* stray = app.get_option("zoo.cfg"); !stray->empty())
            throw CLI::ValidationError(stray->results().front(), "is not expected before join. Name one program");
    });
}

}  // namespace zabd::programs
