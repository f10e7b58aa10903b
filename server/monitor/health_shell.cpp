#include "server/monitor/health_shell.hpp"

#include "base/system/file_call.hpp"
#include "config/checks/member_warnings.hpp"
#include "config/dynamic_files.hpp"
#include "config/listeners.hpp"
#include "server/system/corruption_advice.hpp"
#include "server/system/hung_files.hpp"
#include "server/system/process.hpp"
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

/// By then, a call that hangs within the check has been noticed, and names its file.
constexpr auto kCheckOverdue = FileCall::kHangsAfter + std::chrono::seconds(1);

std::string expiry_in_days(std::chrono::seconds left) {
    const auto days = std::chrono::ceil<std::chrono::days>(left).count();
    return days <= 0 ? "has expired" : days == 1 ? "expires within a day" : fmt::format("expires within {} days", days);
}

void warn_of_certificates(HealthWarnings& warnings, const ServerStats& stats) {
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    const auto warn = [&](std::string text) { warnings.push_back({wire::WarningKind::kCertificate, std::move(text)}); };
    for (const auto& [port, tls] : stats.tls_ports) {
        if (tls.expires - now <= tls::kExpiryNotice)
            warn(fmt::format("the certificate of the {} port, or one of its CAs, {}. Renew it", port,
                             expiry_in_days(tls.expires - now)));
        const auto list = std::ranges::find_if(tls.lists, [&](const auto& one) { return now >= one.announced_from; });
        if (list != tls.lists.end())
            warn(fmt::format("a CRL in the trust store of the {} port {}. Put a new one there", port,
                             expiry_in_days(list->time - now)));
        if (tls.refuses_files)
            warn(fmt::format("the new certificates or CRLs of the {} port are not in force. See its log", port));
    }
}

/// By default, an archive that fails is stale after half a minute, and one that is only slow after five minutes.
void warn_of_archive(HealthWarnings& warnings, const ArchiveStats& archive, Millis interval) {
    const int intervals_missed = archive.cause.empty() ? 30 : 3;
    const auto limit = std::min<Millis>(intervals_missed * interval, interval + std::chrono::minutes(5));
    const auto warn = [&](std::string text) { warnings.push_back({wire::WarningKind::kArchive, std::move(text)}); };
    if (Millis(archive.lag_ms) > limit) {
        warn(fmt::format("the archive is {} s behind: {}", archive.lag_ms / 1000,
                         archive.cause.empty()
                             ? "its store, directory or command does not finish. See this server's log"
                             : archive.cause));
    } else if (Millis(archive.failing_ms) > limit) {
        warn(fmt::format("the archive has lacked a new base backup for {} s: {}", archive.failing_ms / 1000,
                         archive.cause));
    }
}

/// Space is short below what the server's next files need, or below a tenth of a disk of usual size.
void warn_of_space(HealthWarnings& warnings, std::string_view key, const std::filesystem::path& directory,
                   std::uint64_t needed_bytes) {
    constexpr std::uint64_t kPlentyBytes = std::uint64_t{2} << 30;
    const FileCall call(directory);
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

void warn_of_plaintext(HealthWarnings& warnings, const config::Config& config, const ServerStats& stats) {
    if (!config.ensemble || !config.serves_only_tls()) return;
    if (config::withholds_plain_port(config)) warn_of_members(warnings, config::kWithheldPortWarning);
    auto others = wire::readable_server_lines(config.ensemble->config_text);
    others.servers.erase(config.ensemble->self);
    warn_of_members(warnings, config::plaintext_members_warning(others, stats.plaintext_members));
}

/// With a wanted file, the lines of zoo.cfg only lead a new server to the ensemble, so they may differ.
void warn_of_member_files(HealthWarnings& warnings, const config::Config& running, const Result<config::Config>& config,
                          const std::string& objection) try {
    if (!running.ensemble || !running.core.zab.reconfig_enabled) return;
    const auto members = wire::readable_server_lines(running.ensemble->config_text);
    if (members.version == Zxid{} || !members.servers.contains(running.ensemble->self)) return;
    if (const auto& file = running.wanted_members_file; !file.empty())
        return warn_of_members(warnings,
                               config::wanted_file_warning(members, config::read_wanted_members(file), objection));
    if (!config || !config->ensemble) return;  // the check of a restart reports that
    const auto lines = wire::readable_server_lines(config->ensemble->config_text);
    if (lines.version <= members.version) warn_of_members(warnings, config::overruled_lines_warning(members, lines));
} catch (const std::exception& exception) {
    log_debug("cannot compare the server lines: {}", exception.what());
}

Result<config::Config> reread_safely(const config::Reread& reread) try {
    return reread();
} catch (const std::exception& exception) {
    return failure(ErrorKind::kIo, exception.what());
}

}  // namespace

void HealthShell::complete(wire::HealthRecord& record, const ServerStats& stats, ClosedPorts closed, Millis age_max) {
    for (auto* check : {&data_space_, &log_space_, &restart_}) check->collect();
    if (restart_check_) begin_checks(stats, age_max);
    record.plaintext_too = config_.serves_tls() && config::exposes_plain_port(config_);
    record.declared_members = !config_.wanted_members_file.empty();

    auto& warnings = record.warnings;
    warn_of_clients(warnings, stats);
    warn_of_certificates(warnings, stats);
    if (stats.archive) warn_of_archive(warnings, *stats.archive, config_.backup.log_interval);
    if (stats.checks.corrupt)
        warnings.push_back({wire::WarningKind::kCorruption, "its files are corrupt. " + advice_while_running(config_)});
    add_file_warnings(record);
    warn_of_plaintext(warnings, config_, stats);
    if (closed.for_clients) warn_of_port(warnings, "a client port");
    if (closed.for_members) warn_of_port(warnings, "its quorum or election port");
}

void HealthShell::warn_of_credentials(wire::HealthRecord& record, const core::Inspector& member) {
    const auto known = member.credentials();
    if (!known) return;
    if (const auto& text = credential_expiry_.warning(known->table, member.credential_uses(), wall_now());
        !text.empty())
        record.warnings.push_back({wire::WarningKind::kCredential, text});
}

/// A rewrite of the checkpoint needs its size once more, and the log allocates a segment ahead.
void HealthShell::begin_checks(const ServerStats& stats, Millis age_max) {
    const auto check_space = [age_max](Check& check, const char* key, const std::filesystem::path& directory,
                                       std::uint64_t needed_bytes) {
        if (!check.is_due(age_max)) return;
        check.running.emplace([key, directory, needed_bytes] {
            Files files;
            warn_of_space(files.warnings, key, directory, needed_bytes);
            files.checked_at = std::chrono::steady_clock::now();
            return files;
        });
    };
    const auto &data = config_.data_dir, &log = config_.log_dir;
    const auto log_bytes = 2 * config_.log.segment_bytes;
    check_space(data_space_, "dataDir", data, stats.checkpoint.size_bytes + (data == log ? log_bytes : 0));
    if (data != log) check_space(log_space_, "dataLogDir", log, log_bytes);

    if (!restart_.is_due(age_max)) return;
    restart_.running.emplace([could_restart = restart_check_, reread = reread_, config = config_,
                              objection = stats.wanted_members_objection] {
        Files files;
        const auto next = reread_safely(reread);
        if (const auto able = next ? could_restart(*next) : std::unexpected(next.error()); !able) {
            files.restart_error = able.error().where;
            files.warnings.push_back({wire::WarningKind::kRestart,
                                      "it would not start, or not work, after a restart. Run zabd --check there"});
        }
        warn_of_member_files(files.warnings, config, next, objection);
        files.checked_at = std::chrono::steady_clock::now();
        return files;
    });
}

/// While a check hangs, a caller gains nothing by asking again.
void HealthShell::add_file_warnings(wire::HealthRecord& record) const {
    bool overdue = false;
    for (const auto* check : {&data_space_, &log_space_, &restart_}) {
        record.warnings.insert(record.warnings.end(), check->last.warnings.begin(), check->last.warnings.end());
        if (!check->running) continue;
        const bool late = check->running->age() > kCheckOverdue;
        overdue = overdue || late;
        record.checking = record.checking || !late;
    }
    auto hangs = hang_warnings(config_);
    if (hangs.empty() && overdue)
        hangs.emplace_back("the check of its configuration does not end. Check its disks, shares and name servers");
    for (auto& text : hangs) record.warnings.push_back({wire::WarningKind::kHang, std::move(text)});
}

void HealthShell::Check::collect() {
    if (!running || !running->done()) return;
    auto files = std::exchange(running, std::nullopt)->result();
    if (!files.restart_error.empty() && last.restart_error != files.restart_error)
        log_warning("a restart now would report: {}", files.restart_error);
    last = std::move(files);
}

bool HealthShell::Check::is_due(Millis age_max) const {
    return !running && (!last.checked_at || std::chrono::steady_clock::now() - *last.checked_at > age_max);
}

void HealthShell::stop() {
    restart_check_ = nullptr;
    if (const auto& check = restart_.running) (void)check->done_within(check->age() + std::chrono::seconds(1));
}

}  // namespace zabd::server
