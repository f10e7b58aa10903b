#include "server/monitor/word_handler.hpp"

#include "server/monitor/four_letter_words.hpp"
#include "server/system/process.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::uint64_t kTraceMask = 306;  // ZooKeeper's default
constexpr Millis kFileCheckAgeMax{1000};
constexpr Millis kFileCheckWaitMax{100};  // the disk may hang
constexpr Millis kFileCheckPoll{2};
constexpr std::size_t kShownConfigBytesMax = 16 << 10;  // zabctl reads 32 KiB of an answer

/// The text of /zookeeper/config, if whoever can send a word could also read it with a session.
std::string public_configuration(const core::Inspector& core, const config::Config& config) {
    if (!config.ensemble || !config.core.authentication.enforced_schemes.empty()) return {};
    if (!core.status().serving || !core.is_consistent() || core.residence() != core::Residence::kInMemory) return {};
    const auto [error, node] = core.node("/zookeeper/config", {});
    if (error != wire::ErrorCode::kOk || !node.readable || node.data.size() > kShownConfigBytesMax) return {};
    return std::string(node.data.view());
}

std::uint64_t mask_of(std::string_view bytes) {
    std::uint64_t mask = 0;
    for (const char byte : bytes) mask = mask << 8 | static_cast<unsigned char>(byte);
    return mask;
}

ServerStats with_descriptors(ServerStats stats) {
    stats.descriptors_open = open_descriptors();
    return stats;
}

constexpr std::size_t kLinesPerSlice = 2000;
constexpr std::size_t kPathBytesPerSlice = 256 << 10;
constexpr std::size_t kConnectionsPerSlice = 500;
constexpr std::size_t kUnsentBytesMax = 512 << 10;

/// The identities of a word are its connection's address and certificate.
bool is_foreign_to(ConnectionId asker, const core::Inspector& core, std::string_view path) {
    return !core.tenants().empty() && !core.tenants().standing_at(path, core.identities_of(asker)).allows();
}

Listing dump_listing(ConnectionId asker, Millis sessionless_timeout) {
    return [asker, sessionless_timeout, begun = false, next = std::optional(core::kFirstEphemeral),
            last = SessionId::kNone](const core::Inspector& core, std::string& text) mutable {
        if (!std::exchange(begun, true)) text += dump_begin_text(core.sessions());
        core::SessionPaths slice;
        next = core.list_ephemerals(*next, kLinesPerSlice, slice, kPathBytesPerSlice);
        std::erase_if(slice, [&](const auto& owned) { return is_foreign_to(asker, core, owned.second); });
        text += by_session_text(slice, ":", last);
        if (!next) text += dump_end_text(core.sessions(), core.connections(), sessionless_timeout);
        return next.has_value();
    };
}

Listing by_session_listing(ConnectionId asker) {
    return [asker, next = core::WatchCursor{}, last = SessionId::kNone](const core::Inspector& core,
                                                                        std::string& text) mutable {
        auto page = core.watches_page(next, kLinesPerSlice, kPathBytesPerSlice);
        core::SessionPaths slice;
        for (auto& watch : page.watches)
            if (watch.kinds != std::vector{znode::WatchKind::kChild} && !is_foreign_to(asker, core, watch.path))
                slice.emplace_back(watch.session, std::move(watch.path));
        text += by_session_text(slice, "", last);
        if (!page.next) {
            text += "\n";
            return false;
        }
        next = *page.next;
        return true;
    };
}

Listing by_path_listing(ConnectionId asker) {
    return [asker, next = std::optional<std::size_t>(0)](const core::Inspector& core, std::string& text) mutable {
        core::PathSessions slice;
        next = core.list_watches_by_path(*next, kLinesPerSlice, slice);
        std::erase_if(slice, [&](const auto& watched) { return is_foreign_to(asker, core, watched.first); });
        text += by_path_text(slice) + (next ? "" : "\n");
        return next.has_value();
    };
}

Listing connection_listing(ConnectionsText form) {
    return
        [form = std::move(form), next = ConnectionId::kNone](const core::Inspector& core, std::string& text) mutable {
            auto page = core.connections_page(next, kConnectionsPerSlice + 1);
            const bool more = page.size() > kConnectionsPerSlice;
            if (more) {
                next = page.back().connection;
                page.pop_back();
            }
            text += std::exchange(form.begin, {}) + form.lines(page);
            if (!more) text += form.end;
            return more;
        };
}

/// Empty: the word has a short answer.
Listing listing_for(std::string_view word, ConnectionId asker, const QueryContext& server,
                    const config::Config& config) {
    if (const auto status = server.core().inspect().status(); status.connections > kConnectionsPerSlice) {
        if (word == "cons") return connection_listing(cons_text(asker));
        if (word == "stat") return connection_listing(stat_text(status, server.stats(), asker));
    }
    if (word == "dump") return dump_listing(asker, config.net.first_frame_timeout);
    if (word == "wchc") return by_session_listing(asker);
    return word == "wchp" ? by_path_listing(asker) : Listing();
}

bool serves_current_data(const core::Inspector& core) {
    const auto status = core.status();
    return status.serving && status.state != core::ServerState::kReadOnly && !core.backlogged();
}

}  // namespace

WordHandler::WordHandler(const config::Config& config, const QueryContext& server, ResetStatistics reset)
    : config_(config), server_(server), reset_(std::move(reset)), trace_mask_(kTraceMask) {}

std::optional<std::size_t> WordHandler::argument_bytes(std::string_view word) const {
    const auto bytes = word_argument_bytes(word);
    // A word that is not enabled is refused at once: the client may never send the argument.
    return bytes && !word_enabled(word, config_.words) ? 0 : bytes;
}

Listing WordHandler::listing(ConnectionId asker, std::string_view word) const {
    const bool answered = word_enabled(word, config_.words) && word_answerable(word, server_.core().inspect().status());
    return answered ? listing_for(word, asker, server_, config_) : Listing();
}

wire::HealthRecord WordHandler::health() const { return server_.health(kFileCheckAgeMax); }

std::string WordHandler::answer_hlth(const wire::HealthRecord& record) const {
    const auto& core = server_.core();
    return hlth_text(core.inspect().status(), server_.stats(), record, public_configuration(core.inspect(), config_));
}

std::string WordHandler::answer(ConnectionId asker, std::string_view word, std::string_view argument) {
    const auto& core = server_.core();
    if (!word_enabled(word, config_.words)) return not_enabled_text(word);
    if (!word_answerable(word, core.inspect().status())) return not_serving_text();
    if (word == "ruok") return "imok";
    if (word == "admn") return admn_text(config_.admin, admin_port_, serves_current_data(core.inspect()));
    if (word == "hlth") return answer_hlth(health());
    if (word == "isro") return isro_text(core.inspect().status());
    const auto self = config_.ensemble ? std::optional(config_.ensemble->self) : std::nullopt;
    if (word == "srvr") return srvr_text(core.inspect().status(), server_.stats(), self);
    if (word == "stat")
        return stat_text(core.inspect().status(), server_.stats(), asker).full_text(core.inspect().connections());
    if (word == "mntr") return mntr_text(core.inspect().status(), with_descriptors(server_.stats()));
    if (word == "conf") return conf_text(config_, server_.stats());
    if (word == "cons") return cons_text(asker).full_text(core.inspect().connections());
    if (word == "envi") return envi_text(environment());
    if (word == "dirs") return dirs_text(server_.stats());
    if (word == "wchs") return wchs_text(core.inspect().watch_counts());
    if (word == "hash") return hash_text(core.inspect().digests());
    if (word == "stmk") trace_mask_ = mask_of(argument);
    if (word == "stmk" || word == "gtmk") return std::to_string(trace_mask_);
    const bool connections_only = word == "crst";
    reset_(connections_only);
    return connections_only ? "Connection stats reset.\n" : "Server stats reset.\n";
}

void HealthAnswers::add(ConnectionId connection) {
    waiting_.push_back(connection);
    if (waiting_.size() == 1) send_when_checked(std::chrono::steady_clock::now() + kFileCheckWaitMax);
}

void HealthAnswers::send_when_checked(std::chrono::steady_clock::time_point deadline) {
    std::erase_if(waiting_, [&](ConnectionId connection) { return !server_.is_open(connection); });
    if (waiting_.empty()) return;
    const auto health = words_.health();
    if (health.checking && std::chrono::steady_clock::now() < deadline) {
        timer_.expires_after(kFileCheckPoll);
        timer_.async_wait([this, deadline](const boost::system::error_code& cancelled) {
            if (!cancelled) send_when_checked(deadline);
        });
        return;
    }
    const auto text = words_.answer_hlth(health);
    for (const auto connection : std::exchange(waiting_, {})) {
        server_.send(connection, text);
        server_.close_after_send(connection);
    }
}

void Listings::add(ConnectionId connection, Listing listing) {
    open_.emplace_back(connection, std::move(listing));
    schedule_slice(Millis{0});
}

void Listings::schedule_slice(Millis pause) {
    timer_.expires_after(pause);
    timer_.async_wait([this](const boost::system::error_code& cancelled) {
        if (!cancelled) send_slice();
    });
}

void Listings::send_slice() {
    std::erase_if(open_, [&](const auto& one) { return !server_.is_open(one.first); });
    if (open_.empty()) return;
    const auto next =
        std::ranges::find_if(open_, [&](const auto& one) { return server_.queued_bytes(one.first) < kUnsentBytesMax; });
    if (next == open_.end() || !core_->inspect().is_consistent() || core_.send_buffers().free_bytes() < kUnsentBytesMax)
        return schedule_slice(Millis{5});
    auto [connection, listing] = std::move(*next);
    open_.erase(next);
    core_.turns().on_batch_begin(std::chrono::steady_clock::now());  // a slice is a turn of its own
    std::string text;
    const bool more = listing(core_->inspect(), text);
    server_.send(connection, text);
    more ? void(open_.emplace_back(connection, std::move(listing))) : server_.close_after_send(connection);
    schedule_slice(Millis{0});
}

}  // namespace zabd::server
