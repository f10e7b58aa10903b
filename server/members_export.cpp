#include "server/members_export.hpp"

#include "server/config/dynamic_files.hpp"

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include <utility>

namespace zabd::server {

void MembersExport::write(const Config& config, EnsembleLines lines) {
    if (config.file.empty() || lines.version == Zxid{}) return;
    if (const auto [own, added] = lines.servers.emplace(config.ensemble->self, config.ensemble->own()); added) {
        own->second.observer = true;
        lines.version = {};
    }
    boost::asio::post(thread_, [this, config, lines = std::move(lines)] { write_now(config, lines); });
}

void MembersExport::write_now(const Config& config, const EnsembleLines& lines) {
    const auto written = write_config_files(config, lines);
    if (written) return;
    const auto instead = write_dynamic_file(config.data_dir / config.file.filename(), lines);
    if (!instead)
        return spdlog::warn("no file shows the new members: {}; {}", written.error().where, instead.error().where);
    if (!std::exchange(told_read_only_, true))
        spdlog::info("{}. The members are in {} instead", written.error().where, instead->string());
}

}  // namespace zabd::server
