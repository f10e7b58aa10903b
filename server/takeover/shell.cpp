#include "server/takeover/shell.hpp"

#include "base/assert.hpp"
#include "server/takeover/processes.hpp"
#include "server/takeover/protocol.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <utility>
#include <vector>

namespace zabd::server::takeover {

Result<void> TakeoverShell::inherit(Inheritance taken, const std::function<void(const core::Input&)>& step) {
    auto& handover = taken.handover;
    ZABD_ASSERT(!handover.listening.empty());
    const auto handed = handover.clients.size();
    if (taken.predecessor) {
        auto arrival = Arrival::begin(std::move(*taken.predecessor), handover, parts_.config, parts_.server);
        if (!arrival) return std::unexpected(arrival.error());
        arrival_ = std::move(*arrival);
    }
    if (handover.zxid == parts_.core.zxid_applied()) {
        step(core::Inherited{handover.recorded});
    } else {  // watches would miss events, or get them twice
        std::erase_if(handover.clients, [](const HandedClient& one) { return !one.client.watches.empty(); });
    }
    for (auto& [connection, client] : handover.clients) {
        const auto id = parts_.server.adopt(std::move(connection), client.address);
        step(core::ClientTakenOver{id, std::move(client)});
    }
    spdlog::info("took over clients={} of {}", handover.clients.size(), handed);
    if (!arrival_) parts_.server.resume(std::move(handover.listening));
    return {};
}

void TakeoverShell::start() {
    if (!arrival_) become_ready();
}

void TakeoverShell::on_batch_end() {
    if (arrival_) boost::asio::post(parts_.io, [this] { advance_arrival(); });
    if (preload_) boost::asio::post(parts_.io, [this] { advance_preload(); });
    if (departure_) boost::asio::post(parts_.io, [this] { advance_departure(); });
}

bool TakeoverShell::serves() const {
    const auto status = parts_.core.status();
    return status.serving && status.state != core::ServerState::kReadOnly && parts_.server.listens();
}

void TakeoverShell::end(Result<void> outcome) {
    ended_ = true;
    parts_.on_end(std::move(outcome));
}

void TakeoverShell::cancel() {
    ended_ = true;
    if (preload_) preload_->cancel();
    preload_.reset();
    if (departure_) departure_->cancel();
    departure_.reset();
}

// --- the new process -------------------------------------------------------------------------------------------------

void TakeoverShell::advance_arrival() {
    if (!arrival_ || ended_) return;
    const auto arrived = arrival_->advance(serves(), [this] { become_ready(); });
    if (!arrived) return end(std::unexpected(arrived.error()));
    if (*arrived) arrival_.reset();
}

void TakeoverShell::become_ready() {
    auto door = LocalDoor::open(parts_.io, kSocket, parts_.config.data_dir,
                                [this](LocalLink link) { on_successor(Successor(std::move(link))); });
    if (door) door_ = std::move(*door);
    if (!door) spdlog::warn("no other process can take this server's place while it runs: {}", door.error().where);
    preload_door_ = LocalDoor::open(parts_.io, kPreloadSocket, parts_.config.data_dir, [this](LocalLink link) {
                        on_preloader(Successor(std::move(link)));
                    }).value_or(nullptr);
    parts_.on_ready();
}

// --- the running server ----------------------------------------------------------------------------------------------

std::string TakeoverShell::why_irreplaceable() const {
    if (parts_.service_manager.is_deaf()) return "its service ends with it. Restart that, or give it Type=notify";
    return takeover::why_irreplaceable(::getpid());
}

std::string TakeoverShell::why_not_now() const {
    if (parts_.storage.disk_is_full()) return "its disk is full, so that neither process might open the data again";
    if (!serves()) return "it does not serve clients now";
    const auto& ensemble = parts_.config.ensemble;
    const auto& members = parts_.core.members().committed().lines.servers;  // none unless they can change
    if (ensemble && !members.empty() && !members.contains(ensemble->self))
        return "it has been removed from its ensemble, which neither process might join again";
    return parts_.objection();
}

std::string TakeoverShell::why_refused(const Successor& successor) {
    ZABD_ASSERT(!arrival_);
    advance_preload();  // its process may just have given up
    for (const auto& why : {successor.objection(), why_irreplaceable()})
        if (!why.empty()) return why;
    if (ended_) return "it is stopping";
    if (departure_ || (preload_ && preload_->process() != successor.process())) return "another process is taking over";
    if (!parts_.service_manager.would_follow(successor.process()))
        return "it is a service, which ends with its own processes. Send SIGUSR2 to the running one";
    return "";
}

void TakeoverShell::on_preloader(Successor successor) {
    if (const auto why = why_refused(successor); !why.empty()) return successor.refuse(why);
    if (const auto why = why_not_now(); !why.empty()) return successor.deny_preload(why);
    if (!parts_.memory.fits_twice(parts_.config.log_segment_bytes))
        return successor.deny_preload("its memory has no room for a second process");
    parts_.reloads.extend_deadline(successor.process());
    parts_.feed.give(core::FlushImages{});
    parts_.feed.settle();
    preload_.emplace(std::move(successor), parts_.config, parts_.storage, parts_.memory);
}

void TakeoverShell::advance_preload() {
    if (preload_ && !ended_ && !preload_->advance(why_not_now())) preload_.reset();
}

void TakeoverShell::on_successor(Successor successor) {
    if (const auto why = why_refused(successor); !why.empty()) return successor.refuse(why);
    if (const auto could = parts_.check_reopening(); !could)
        return successor.refuse("it could not go on if this process failed: " + could.error().where);
    spdlog::info("process={} asks to take this server's place", successor.process());
    departure_.emplace(std::move(successor), has_preload(), parts_.config, parts_.core, parts_.server);
    parts_.feed.give(core::FlushImages{});
    parts_.feed.settle();
    if (!has_preload()) parts_.storage.hurry_checkpoint(parts_.core.zxid_applied());
}

void TakeoverShell::advance_departure() {
    if (!departure_ || ended_) return;
    const auto& storage = parts_.storage;
    const auto checkpointed = storage.checkpoint_damage().empty() ? storage.zxid_checkpointed() : kZxidUnknown;
    const bool had_paused = departure_->has_paused();
    const auto state = departure_->advance(checkpointed, why_not_now());
    if (state != Departure::State::kQuiet && departure_->has_paused() != had_paused) {
        parts_.feed.give(core::HandingOver{!had_paused});
        parts_.feed.settle();
    }
    if (state == Departure::State::kDeclined) departure_.reset();
    if (state == Departure::State::kQuiet) end({});
}

std::optional<Succession> TakeoverShell::finish() {
    return departure_ ? std::optional(std::move(*departure_).collect()) : std::nullopt;
}

}  // namespace zabd::server::takeover
