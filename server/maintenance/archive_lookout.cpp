#include "server/maintenance/archive_lookout.hpp"

#include "config/stored_members.hpp"
#include "server/data/archive_stores.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/destination.hpp"
#include "storage/backup/file_reader.hpp"
#include "storage/backup/listing.hpp"
#include "storage/backup/recovery_target.hpp"
#include "zab/ensemble_id.hpp"

#include <algorithm>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::server {
namespace {

/// Such a directory is no share that is away, because a mount point would exist. The server will create it.
bool is_missing_beside_data(const config::Config& config) {
    namespace fs = std::filesystem;
    const auto& archive = config.backup.archive_directory;
    std::error_code error;
    return fs::symlink_status(archive, error).type() == fs::file_type::not_found &&
           fs::equivalent(archive.parent_path(), config.data_dir.parent_path(), error);
}

}  // namespace

backup::StartingServer starting_server(const config::Config& config, const HardState& state, Zxid last) {
    backup::StartingServer server{zab::lineage_of(state, last).id, last, votes_alone(config, state.members)};
    if (!config.backup.archives() || server.history == HistoryId::kNone) return server;
    for (const auto file : {storage::SideFile::kArchivePosition, storage::SideFile::kStorePosition}) {
        const auto position = backup::Position::read(storage::real_file_system(), config.layout().file(file));
        if (position && position->history == server.history)
            server.positions.emplace(position->file, position->timelines);
    }
    return server;
}

/// Shared with its thread, which may outlive the server.
struct ArchiveLookout::Reader {
    void run() {
        const Millis pause_max{is_bucket ? 15'000 : 1000};
        for (Millis pause{100}; !stopping; pause = std::min(2 * pause, pause_max)) {
            auto found = attempt();
            std::unique_lock lock(mutex);
            outcome = std::move(found);
            changed.notify_all();
            if (outcome->has_value()) break;
            changed.wait_for(lock, pause, [this] { return stopping.load(); });
        }
        const std::lock_guard lock(mutex);
        ended = true;
        changed.notify_all();
    }

    [[nodiscard]] Result<zab::ArchiveRead> attempt() const {
        if (!is_bucket && server.last == Zxid{} && is_missing_beside_data(config)) return zab::ArchiveRead{};
        const auto store = is_bucket ? open_bucket(config, stopping) : open_own_archive(config, stopping);
        auto listed = ZABD_TRY(store->list());
        const auto files = backup::Listing::of(std::move(listed)).files;
        // If the server has not waited for this, it may have archived already. That must not count as evidence for it.
        const bool late = std::chrono::steady_clock::now() - began >= zab::kArchiveWait;
        std::vector<backup::Name> names;
        for (const auto& [name, text] : files)
            if (!late || WallTime{name.time_ms} < began_wall) names.push_back(name);
        const auto read_header = [&](const backup::Name& name) -> Result<backup::Header> {
            auto input = ZABD_TRY(store->get(files.at(name), backup::Store::Part::kHead));
            const auto file = ZABD_TRY(backup::FileReader::open(std::move(input), store->address_of(files.at(name))));
            return file.header();
        };
        std::string withheld;
        auto read = backup::read_ends(names, read_header, server, [&](const backup::Name& name) {
            if (!backup::withholds(store->obstacle_of(files.at(name)))) return false;
            withheld = store->address_of(files.at(name));
            return true;
        });
        ZABD_TRY(store->check());
        if (read && !withheld.empty())
            log_warning("{}: is cold or forbidden, so only its name was compared with this server's data", withheld);
        return read;
    }

    const config::Config config;
    const backup::StartingServer server;
    const bool is_bucket;
    const std::chrono::steady_clock::time_point began;
    const WallTime began_wall = backup::wall_clock();
    bool warned = false;  // not the thread's

    std::mutex mutex{};  // guards the rest
    std::condition_variable changed{};
    std::atomic<bool> stopping = false;
    std::optional<Result<zab::ArchiveRead>> outcome{};  // of the last attempt
    bool ended = false;
};

ArchiveLookout::ArchiveLookout(const config::Config& config, const backup::StartingServer& server) {
    for (const bool is_bucket : {false, true}) {
        if (is_bucket ? config.backup.archive_store.empty() : config.backup.archive_directory.empty()) continue;
        readers_.push_back(std::make_shared<Reader>(config, server, is_bucket, began_));
        std::thread(&Reader::run, readers_.back()).detach();
    }
}

ArchiveLookout::~ArchiveLookout() {
    constexpr Millis kEndMax{300};  // for rclone to be killed
    for (const auto& reader : readers_) {
        std::unique_lock lock(reader->mutex);
        reader->stopping = true;
        reader->changed.notify_all();
        reader->changed.wait_for(lock, kEndMax, [&] { return reader->ended; });
    }
}

void ArchiveLookout::await(Until until, Millis max) const {
    for (const auto& reader : readers_) {
        std::unique_lock lock(reader->mutex);
        reader->changed.wait_until(lock, began_ + max, [&] {
            return reader->outcome && (until == Until::kTried || reader->outcome->has_value());
        });
    }
}

std::vector<zab::ArchiveRead> ArchiveLookout::take() {
    std::vector<zab::ArchiveRead> reads;
    std::erase_if(readers_, [&](const auto& reader) {
        const std::lock_guard lock(reader->mutex);
        const auto& outcome = reader->outcome;
        const auto& keys = reader->config.backup;
        if (outcome && outcome->has_value()) {
            reads.push_back(**outcome);
            return true;
        }
        if (std::chrono::steady_clock::now() - began_ >= zab::kArchiveWait && !std::exchange(reader->warned, true))
            log_warning(
                "{}: could not be read within {} s{}. This server goes on, and stops serving if the archive "
                "later shows that its data are not current",
                reader->is_bucket ? keys.archive_store : keys.archive_directory.string(),
                zab::kArchiveWait.count() / 1000, outcome ? " (" + outcome->error().where + ")" : "");
        return false;
    });
    return reads;
}

}  // namespace zabd::server
