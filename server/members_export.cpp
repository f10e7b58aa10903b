#include "server/members_export.hpp"

#include "server/config/dynamic_files.hpp"

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include <utility>

namespace zabd::server {

MembersExport::MembersExport(const Config& config)
    : file_(config.file), data_dir_(config.data_dir), self_(config.ensemble->self) {}

void MembersExport::write(const EnsembleLines& lines) {
    if (file_.empty() || lines.version == Zxid{} || !lines.servers.contains(self_)) return;
    boost::asio::post(thread_, [this, lines] { write_now(lines); });
}

void MembersExport::write_now(const EnsembleLines& lines) {
    const auto written = write_config_files(file_, lines, self_);
    if (written) return;
    const auto instead = write_dynamic_file(data_dir_ / file_.filename(), lines);
    if (!instead)
        return spdlog::warn("no file shows the new members: {}; {}", written.error().where, instead.error().where);
    if (!std::exchange(told_read_only_, true))
        spdlog::info("{}. The members are in {} instead", written.error().where, instead->string());
}

}  // namespace zabd::server
