// `backup` saves a full backup of a server as a new file in a directory. `archive now` brings the server's WAL archive
// up to date (docs/backup.md).
#include "base/text.hpp"
#include "ops/zabctl/command.hpp"
#include "ops/zabctl/context.hpp"
#include "ops/zabctl/http_client.hpp"
#include "ops/zabctl/output.hpp"
#include "storage/backup/new_file.hpp"

#include <fmt/format.h>
#include <unistd.h>

namespace zabd::zabctl {
namespace {

class Backup : public Command {
    std::string directory_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("directory", directory_,
                       "Directory for the backup, created if missing; earlier backups in it are kept")
            ->type_name("DIR")
            ->required();
        http_option(app, http_);
    }

    boost::asio::awaitable<void> run(Context& context) override {
        const auto endpoint = co_await http_endpoint(context, http_);
        const std::filesystem::path directory = directory_;
        std::error_code error;
        if (std::filesystem::create_directories(directory, error))
            (void)storage::real_file_system().sync_directory(directory / "..");
        if (error) throw Failure(kFailed, fmt::format("cannot create {}: {}", directory_, error.message()));

        backup::NewFile file(storage::real_file_system(), directory / fmt::format("unfinished-backup-{}", ::getpid()));
        {
            Progress progress(context.output, "bytes saved");
            auto reading = http_read(endpoint, "/api/v1/backup", [&](std::string_view piece) {
                if (const auto added = file.add(piece); !added) throw Failure(kFailed, added.error().where);
                progress.add(piece.size());
            });
            co_await std::move(reading);
        }
        const auto header = file.finish();
        if (!header)
            throw Failure(kFailed, "no backup was saved; the server's log may say why: " + header.error().where);
        const auto path = (directory / backup::Name::of(*header).text()).string();
        const auto zxid = hex(header->to.zxid);
        context.output.show({{"file", path}, {"zxid", zxid}, {"time_ms", header->to.time_ms}, {"bytes", file.size()}},
                            fmt::format("saved zxid={} bytes={} file={}", zxid, file.size(), path));
    }
};

class Archive : public Command {
    std::string when_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("when", when_, "Must be `now`")
            ->check(CLI::IsMember({"now"}).description(""))
            ->type_name("WHEN")
            ->required();
        http_option(app, http_);
    }

    boost::asio::awaitable<void> run(Context& context) override {
        constexpr client::Millis kArchiveTimeMax = std::chrono::minutes(10);  // a base backup may come first
        auto endpoint = co_await http_endpoint(context, http_);
        endpoint.timeout = std::max(endpoint.timeout, kArchiveTimeMax);
        endpoint.method = "POST";
        const auto answer = co_await http_get(endpoint, "/api/v1/archive");
        context.output.show(answer, "archived up to zxid=" + printable(answer.value("zxid", "")));
    }
};

}  // namespace

CommandFamily backup_commands() {
    return {
        "Backup and point-in-time recovery",
        {entry<Backup>("backup", "Takes a full backup of a running zabd server"),
         entry<Archive>("archive", "Archives the latest transactions of a zabd server, and waits until that is done"),
         at_command(), undo_command()}};
}

}  // namespace zabd::zabctl
