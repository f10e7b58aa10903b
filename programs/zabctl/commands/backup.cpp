// `backup` saves a full backup of a server as a new file in a store. `archive now` brings the server's WAL archive
// up to date (docs/backup.md).
#include "base/text.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/context.hpp"
#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/output.hpp"
#include "programs/zabctl/stop_flag.hpp"
#include "storage/backup/new_file.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/backup/store/temporary_directory.hpp"
#include "storage/backup/verify.hpp"

#include <fmt/format.h>
#include <unistd.h>

namespace zabd::zabctl {
namespace {

template <class T>
T saved_or_fail(Result<T> result) {
    if (result) return *std::move(result);
    throw Failure(result.error().code == ErrorKind::kBadConfig ? kUsage : kFailed,
                  result.error().where + "; no backup was saved");
}

class Backup : public Command {
    std::string place_;
    std::string http_;
    bool stale_ = false;

    void declare(CLI::App& app) override {
        app.add_option("directory", place_,
                       "A directory, which is created if missing; a bucket, such as s3://bucket/prefix; or - for "
                       "standard output. Earlier backups are kept")
            ->type_name("DIR")
            ->required();
        app.add_flag("--stale", stale_, "Also from a member without a quorum; the backup is then marked as stale");
        http_option(app, http_);
    }

    boost::asio::awaitable<void> run(Context& context) override {
        if (place_ == "-" && prints_to_terminal()) throw Failure(kUsage, "a backup is binary: pipe or redirect it");
        auto endpoint = co_await http_endpoint(context, http_);
        endpoint.promises_receipt = true;
        std::unique_ptr<backup::TemporaryDirectory> staging;
        if (backup::is_local_place(place_)) {
            create_directory(context.output);
        } else {
            staging = saved_or_fail(backup::TemporaryDirectory::create());
        }
        const auto store = backup::open_store(
            place_, {.staging = staging ? staging->path() : "", .stopping = &StopFlag::flag, .has_new_names = true});
        saved_or_fail(store->check());
        if (place_ != "-" && !store->traits().only.empty())
            throw Failure(kUsage, "give a prefix, and no file name: a backup is named after its time and zxid");

        backup::NewFile file(storage::real_file_system(), store->traits(),
                             fmt::format("unfinished-backup-{}", ::getpid()));
        {
            Progress progress(context.output, "bytes saved");
            const auto* target = stale_ ? "/api/v1/backup?stale=true" : "/api/v1/backup";
            auto reading = http_read(endpoint, target, [&](std::string_view piece) {
                saved_or_fail(file.add(piece));
                progress.add(piece.size());
            });
            co_await std::move(reading);
        }
        const auto header = file.finish();
        if (!header)
            throw Failure(kFailed, "no backup was saved; the server's log may say why: " + header.error().where);
        const auto name = backup::stored_name(backup::Name::of(*header), store->traits());
        const StopFlag stop;
        auto stored = store->put(name);
        stop.throw_if_set();
        saved_or_fail(std::move(stored));
        show(*header, store->address_of(name), file.size(), context.output);
        if (!header->stale) co_await send_receipt(endpoint);
    }

    /// Only the admin UI needs it, so the backup has succeeded even if this fails.
    static boost::asio::awaitable<void> send_receipt(HttpEndpoint endpoint) {
        endpoint.method = "POST";
        try {
            co_await http_get(endpoint, "/api/v1/backup");
        } catch (const Failure&) {
            co_return;
        }
    }

    void create_directory(const Output& output) const {
        const std::filesystem::path directory = place_;
        std::error_code error;
        if (std::filesystem::create_directories(directory, error))
            (void)storage::real_file_system().sync_directory(directory / "..");
        if (error) throw Failure(kFailed, fmt::format("cannot create {}: {}", place_, error.message()));
        if (place_.find(':') < place_.find('/'))
            output.warning(fmt::format("{0} is a local directory. For a remote of rclone, write rclone:{0}", place_));
    }

    void show(const backup::Header& header, const std::string& file, std::uint64_t bytes, const Output& output) const {
        const auto zxid = hex(header.to.zxid);
        const auto text = fmt::format("saved zxid={} bytes={} file={}", zxid, bytes, file);
        Json value{{"file", file}, {"zxid", zxid}, {"time_ms", header.to.time_ms}, {"bytes", bytes}};
        if (stale_) value["stale"] = header.stale;
        if (header.stale) output.warning(backup::stale_text(header));
        place_ == "-" ? output.message(text) : output.show(value, text);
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
         history_command(), at_command(), undo_command()}};
}

}  // namespace zabd::zabctl
