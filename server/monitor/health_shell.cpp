#include "server/monitor/health_shell.hpp"

#include "server/config/dynamic_files.hpp"
#include "server/config/listeners.hpp"
#include "server/config/member_warnings.hpp"
#include "server/system/server_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <filesystem>
#include <system_error>
#include <utility>

namespace zabd::server {
namespace {

using HealthWarnings = std::vector<wire::HealthRecord::Warning>;

void warn_of_certificates(HealthWarnings& warnings, const ServerStats& stats) {
    constexpr std::chrono::days kNotice{14};
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    for (const auto& [port, end] : stats.certificates_expire) {
        if (end - now > kNotice) continue;
        const auto days = std::chrono::ceil<std::chrono::days>(end - now).count();
        const auto when = days <= 0   ? "has expired"
                          : days == 1 ? "expires within a day"
                                      : fmt::format("expires within {} days", days);
        warnings.push_back(
            {wire::WarningKind::kCertificate,
             fmt::format("the certificate of the {} port, or one of its CAs, {}. Renew it", port, when)});
    }
}

/// The archive is stale once it has missed this many of its intervals: five minutes by default.
void warn_of_archive(HealthWarnings& warnings, const ArchiveStats& archive, Millis interval) {
    constexpr int kIntervalsMissed = 30;
    if (Millis(archive.lag_ms) <= std::min<Millis>(kIntervalsMissed * interval, interval + std::chrono::minutes(5)))
        return;
    warnings.push_back({wire::WarningKind::kArchive,
                        fmt::format("the archive is {} s behind. See this server's log, and repair the archive's "
                                    "store, directory or command",
                                    archive.lag_ms / 1000)});
}

/// Space is short below what the server's next files need, or below a tenth of a disk of usual size.
void warn_of_space(HealthWarnings& warnings, std::string_view key, const std::filesystem::path& directory,
                   std::uint64_t needed_bytes) {
    constexpr std::uint64_t kPlentyBytes = std::uint64_t{2} << 30;
    std::error_code error;
    const auto space = std::filesystem::space(directory, error);
    if (error || space.available >= std::max(needed_bytes, std::min<std::uint64_t>(space.capacity / 10, kPlentyBytes)))
        return;
    warnings.push_back(
        {wire::WarningKind::kDiskSpace,
         fmt::format("the disk of {} has only {} MiB free. Free space, or enlarge it", key, space.available >> 20)});
}

void warn_of_clients(HealthWarnings& warnings, const ServerStats& stats) {
    if (!stats.connections.memory_full) return;
    warnings.push_back(
        {wire::WarningKind::kMemory, fmt::format("it refuses new clients, because it uses {} MiB of its {} MiB of "
                                                 "memory. Spread the clients over the members, or give it more memory",
                                                 stats.memory_bytes >> 20, stats.memory_bytes_max >> 20)});
}

void warn_of_port(HealthWarnings& warnings, const std::string& port) {
    warnings.push_back({wire::WarningKind::kPort,
                        port + " is not listening. See this server's log: free the port, or correct the line"});
}

void warn_of_members(HealthWarnings& warnings, std::string text) {
    if (!text.empty()) warnings.push_back({wire::WarningKind::kMembers, std::move(text)});
}

void warn_of_plaintext(HealthWarnings& warnings, const Config& config, const ServerStats& stats) {
    if (!config.ensemble || !config.serves_only_tls()) return;
    if (withholds_plain_port(config)) warn_of_members(warnings, kWithheldPortWarning);
    auto others = wire::readable_server_lines(config.ensemble->config_text);
    others.servers.erase(config.ensemble->self);
    warn_of_members(warnings, plaintext_members_warning(others, stats.plaintext_members));
}

/// With a wanted file, the lines of zoo.cfg only lead a new server to the ensemble, so they may differ.
void warn_of_member_files(HealthWarnings& warnings, const Config& running, const Result<Config>& config,
                          const std::string& objection) try {
    if (!running.ensemble || !running.core.zab.reconfig_enabled) return;
    const auto members = wire::readable_server_lines(running.ensemble->config_text);
    if (members.version == Zxid{} || !members.servers.contains(running.ensemble->self)) return;
    if (const auto& file = running.wanted_members_file; !file.empty())
        return warn_of_members(warnings, wanted_file_warning(members, read_wanted_members(file), objection));
    if (!config || !config->ensemble) return;  // the check of a restart reports that
    const auto lines = wire::readable_server_lines(config->ensemble->config_text);
    if (lines.version <= members.version) warn_of_members(warnings, overruled_lines_warning(members, lines));
} catch (const std::exception& exception) {
    log_debug("cannot compare the server lines: {}", exception.what());
}

Result<Config> reread_safely(const Reread& reread) try { return reread(); } catch (const std::exception& exception) {
    return failure(ErrorKind::kIo, exception.what());
}

}  // namespace

void HealthShell::complete(wire::HealthRecord& record, const ServerStats& stats, ClosedPorts closed, Millis age_max) {
    collect_check();
    const bool fresh = files_ && std::chrono::steady_clock::now() - files_->checked_at <= age_max;
    if (!fresh && !running_.valid() && restart_check_) begin_check(stats);
    record.checking = running_.valid();
    record.plaintext_too = config_.serves_tls() && exposes_plain_port(config_);
    record.declared_members = !config_.wanted_members_file.empty();

    auto& warnings = record.warnings;
    warn_of_clients(warnings, stats);
    warn_of_certificates(warnings, stats);
    if (stats.archive) warn_of_archive(warnings, *stats.archive, config_.backup.log_interval);
    if (stats.checks.corrupt)
        warnings.push_back({wire::WarningKind::kCorruption, "its files are corrupt. See its log before you stop it"});
    if (files_) warnings.insert(warnings.end(), files_->warnings.begin(), files_->warnings.end());
    warn_of_plaintext(warnings, config_, stats);
    if (closed.for_clients) warn_of_port(warnings, "a client port");
    if (closed.for_members) warn_of_port(warnings, "its quorum or election port");
}

/// A rewrite of the checkpoint needs its size once more, and the log allocates a segment ahead.
void HealthShell::begin_check(const ServerStats& stats) {
    const auto check = [could_restart = restart_check_, reread = reread_, config = config_,
                        objection = stats.wanted_members_objection, data_bytes = stats.checkpoint.size_bytes,
                        log_bytes = 2 * config_.log.segment_bytes] {
        const auto &data = config.data_dir, &log = config.log_dir;
        Files files;
        warn_of_space(files.warnings, "dataDir", data, data_bytes + (data == log ? log_bytes : 0));
        if (data != log) warn_of_space(files.warnings, "dataLogDir", log, log_bytes);
        const auto next = reread_safely(reread);
        if (const auto able = next ? could_restart(*next) : std::unexpected(next.error()); !able) {
            files.restart_error = able.error().where;
            files.warnings.push_back({wire::WarningKind::kRestart,
                                      "it would not start, or not work, after a restart. Run zabd --check there"});
        }
        warn_of_member_files(files.warnings, config, next, objection);
        files.checked_at = std::chrono::steady_clock::now();
        return files;
    };
    try {
        running_ = std::async(std::launch::async, check);
    } catch (const std::system_error& error) {
        log_debug("no thread to check the files: {}", error.what());
    }
}

void HealthShell::collect_check() {
    if (!running_.valid() || running_.wait_for(Millis(0)) != std::future_status::ready) return;
    auto files = running_.get();
    if (!files.restart_error.empty() && (!files_ || files_->restart_error != files.restart_error))
        log_warning("a restart now would report: {}", files.restart_error);
    files_ = std::move(files);
}

void HealthShell::stop() {
    restart_check_ = nullptr;
    if (running_.valid()) running_.wait_for(std::chrono::seconds(1));
}

}  // namespace zabd::server
