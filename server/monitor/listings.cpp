#include "server/monitor/listings.hpp"

#include "server/monitor/four_letter_words.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::size_t kLinesPerSlice = 2000;
constexpr std::size_t kPathBytesPerSlice = 256 << 10;
constexpr std::size_t kConnectionsPerSlice = 500;
constexpr std::size_t kUnsentBytesMax = 512 << 10;

Listing dump_listing(milliseconds sessionless_timeout) {
    return [sessionless_timeout, begun = false, next = std::optional(core::kFirstEphemeral), last = SessionId::kNone](
               const core::Inspector& core, std::string& text) mutable {
        if (!std::exchange(begun, true)) text += dump_begin_text(core.sessions());
        core::SessionPaths slice;
        next = core.list_ephemerals(*next, kLinesPerSlice, slice, kPathBytesPerSlice);
        text += by_session_text(slice, ":", last);
        if (!next) text += dump_end_text(core.sessions(), core.connections(), sessionless_timeout);
        return next.has_value();
    };
}

Listing by_session_listing() {
    return
        [next = core::WatchCursor{}, last = SessionId::kNone](const core::Inspector& core, std::string& text) mutable {
            auto page = core.watches_page(next, kLinesPerSlice, kPathBytesPerSlice);
            core::SessionPaths slice;
            for (auto& watch : page.watches)
                if (watch.kinds != std::vector{znode::WatchKind::kChild})
                    slice.emplace_back(watch.session, std::move(watch.path));
            text += by_session_text(slice, "", last);
            if (!page.next) return text += "\n", false;
            next = *page.next;
            return true;
        };
}

Listing by_path_listing() {
    return [next = std::optional<std::size_t>(0)](const core::Inspector& core, std::string& text) mutable {
        core::PathSessions slice;
        next = core.list_watches_by_path(*next, kLinesPerSlice, slice);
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

}  // namespace

Listing listing_for(std::string_view word, ConnectionId asker, const QueryContext& server, const Config& config) {
    if (const auto status = server.core().status(); status.connections > kConnectionsPerSlice) {
        if (word == "cons") return connection_listing(cons_text(asker));
        if (word == "stat") return connection_listing(stat_text(status, server.stats(), asker));
    }
    if (word == "dump") return dump_listing(config.first_frame_timeout);
    if (word == "wchc") return by_session_listing();
    return word == "wchp" ? by_path_listing() : Listing();
}

void Listings::add(ConnectionId connection, Listing listing) {
    open_.emplace_back(connection, std::move(listing));
    schedule_slice(milliseconds{0});
}

void Listings::schedule_slice(milliseconds pause) {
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
    if (next == open_.end() || !core_->is_whole() || core_.send_buffers().room() < kUnsentBytesMax)
        return schedule_slice(milliseconds{5});
    auto [connection, listing] = std::move(*next);
    open_.erase(next);
    core_.turns().on_batch_begin(std::chrono::steady_clock::now());  // a slice is a turn of its own
    std::string text;
    const bool more = listing(core_->inspect(), text);
    server_.send(connection, text);
    more ? void(open_.emplace_back(connection, std::move(listing))) : server_.close_after_send(connection);
    schedule_slice(milliseconds{0});
}

}  // namespace zabd::server
