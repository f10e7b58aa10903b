#include "server/ensemble/dynamic_config_writer.hpp"

#include "base/system/file_call.hpp"
#include "config/dynamic_files.hpp"
#include "net/listening_sockets.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::server {

void DynamicConfigWriter::write(const config::Config& config, wire::EnsembleLines lines) {
    if (config.file.empty() || lines.version == Zxid{}) return;
    lines.servers = config.ensemble->servers;  // see Ensemble::localized()
    if (const auto [own, added] = lines.servers.emplace(config.ensemble->self, config.ensemble->own()); added) {
        own->second.observer = true;
        lines.version = {};
    }
    ++versions_queued_;
    worker_.post([this, config, version = std::move(lines)] {
        --versions_queued_;
        write_with_retries(config, version);
    });
}

bool DynamicConfigWriter::names_this_machine(const config::Ensemble& ensemble) const {
    return ensemble.listen_on_all_ips || std::ranges::any_of(ensemble.own().addresses(), [&](const auto& address) {
               return address.host == host_at_start_ || net::check_listening(address.host, 0).error.empty();
           });
}

void DynamicConfigWriter::write_with_retries(const config::Config& config, const wire::EnsembleLines& lines) {
    do {
        if (!names_this_machine(*config.ensemble)) continue;
        const auto written = write_now(config, lines);
        if (written) {
            if (std::exchange(logged_full_, false)) log_info("the disk of the members' files has space again");
            return;
        }
        if (!std::exchange(logged_full_, true))
            log_warning("cannot write the dynamic configuration file: {}; trying again each second",
                        written.error().where);
    } while (worker_.sleep(std::chrono::seconds{1}, [this] { return versions_queued_ != 0; }));
}

Result<void> DynamicConfigWriter::write_now(const config::Config& config, const wire::EnsembleLines& lines) {
    auto written = [&] {
        const FileCall call(config.file);
        return config::write_config_files(config, lines);
    }();
    if (written || written.error().code == ErrorKind::kNoSpace) return written;
    const auto instead = config::write_dynamic_file(config.data_dir / config.file.filename(), lines);
    if (!instead && instead.error().code == ErrorKind::kNoSpace) return std::unexpected(instead.error());
    if (!instead) {
        log_warning("cannot write the dynamic configuration file: {}; {}", written.error().where,
                    instead.error().where);
    } else if (!std::exchange(logged_read_only_, true)) {
        log_info("{}. The members are in {} instead", written.error().where, instead->string());
    }
    return {};
}

}  // namespace zabd::server
