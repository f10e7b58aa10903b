#include "server/monitor/word_handler.hpp"

#include "server/process.hpp"

#include <utility>

namespace zabd::server {
namespace {

constexpr std::uint64_t kTraceMask = 306;  // ZooKeeper's default

std::uint64_t mask_of(std::string_view bytes) {
    std::uint64_t mask = 0;
    for (const char byte : bytes) mask = mask << 8 | static_cast<unsigned char>(byte);
    return mask;
}

ServerStats with_descriptors(ServerStats stats) {
    count_descriptors(stats);
    return stats;
}

}  // namespace

WordHandler::WordHandler(const Config& config, const QueryContext& server, ResetStatistics reset)
    : config_(config), server_(server), reset_(std::move(reset)), trace_mask_(kTraceMask) {}

Listing WordHandler::listing(ConnectionId asker, std::string_view word) const {
    const bool answered = word_enabled(word, config_.words) && word_answerable(word, server_.core().status());
    return answered ? listing_for(word, asker, server_, config_) : Listing();
}

std::string WordHandler::answer(ConnectionId asker, std::string_view word, std::string_view argument) {
    const auto& core = server_.core();
    if (!word_enabled(word, config_.words)) return not_enabled_text(word);
    if (!word_answerable(word, core.status())) return not_serving_text();
    if (word == "ruok") return "imok";
    if (word == "admn") return admn_text(config_.admin, admin_port_);
    if (word == "hlth") return hlth_text(core.status(), server_.stats(), server_.health(std::chrono::seconds(1)));
    if (word == "isro") return isro_text(core.status());
    const auto self = config_.ensemble ? std::optional(config_.ensemble->self) : std::nullopt;
    if (word == "srvr") return srvr_text(core.status(), server_.stats(), self);
    if (word == "stat") return stat_text(core.status(), server_.stats(), asker).full_text(core.inspect().connections());
    if (word == "mntr") return mntr_text(core.status(), with_descriptors(server_.stats()));
    if (word == "conf") return conf_text(config_, server_.stats());
    if (word == "cons") return cons_text(asker).full_text(core.inspect().connections());
    if (word == "envi") return envi_text(environment());
    if (word == "dirs") return dirs_text(server_.stats());
    if (word == "wchs") return wchs_text(core.inspect().watch_counts());
    if (word == "hash") return hash_text(core.inspect().digests());
    if (word == "gtmk") return std::to_string(trace_mask_);
    if (word == "stmk") return std::to_string(trace_mask_ = mask_of(argument));
    const bool connections_only = word == "crst";
    reset_(connections_only);
    return connections_only ? "Connection stats reset.\n" : "Server stats reset.\n";
}

}  // namespace zabd::server
