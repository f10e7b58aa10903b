#include "server/hot_restart/shell.hpp"

#include "base/assert.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/hot_restart/protocol.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <utility>
#include <vector>

namespace zabd::server::hot_restart {

Result<void> HotRestartShell::inherit(IncomingHandover taken, const std::function<void(const core::Input&)>& step) {
    auto& handover = taken.handover;
    ZABD_ASSERT(!handover.listening.empty());
    const auto handed = handover.clients.size();
    if (taken.predecessor) {
        auto receiver =
            HotRestartReceiver::begin(std::move(*taken.predecessor), handover, parts_.config, parts_.server);
        if (!receiver) return std::unexpected(receiver.error());
        receiver_ = std::move(*receiver);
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
    if (!receiver_) parts_.server.resume(std::move(handover.listening));
    return {};
}

void HotRestartShell::start() {
    if (!receiver_) become_ready();
}

void HotRestartShell::on_batch_end() {
    if (receiver_) boost::asio::post(parts_.io, [this] { advance_receiver(); });
    if (preload_) boost::asio::post(parts_.io, [this] { advance_preload(); });
    if (sender_) boost::asio::post(parts_.io, [this] { advance_sender(); });
}

bool HotRestartShell::serves() const {
    const auto status = parts_.core.status();
    return status.serving && status.state != core::ServerState::kReadOnly && parts_.server.listens();
}

void HotRestartShell::end(Result<void> outcome) {
    ended_ = true;
    parts_.on_end(std::move(outcome));
}

void HotRestartShell::cancel() {
    ended_ = true;
    if (preload_) preload_->cancel();
    preload_.reset();
    if (sender_) sender_->cancel();
    sender_.reset();
}

// --- the new process -------------------------------------------------------------------------------------------------

void HotRestartShell::advance_receiver() {
    if (!receiver_ || ended_) return;
    const auto finished = receiver_->advance(serves(), [this] { become_ready(); });
    if (!finished) return end(std::unexpected(finished.error()));
    if (*finished) receiver_.reset();
}

void HotRestartShell::become_ready() {
    auto listener = LocalListener::open(parts_.io, kSocket, parts_.config.data_dir,
                                        [this](LocalLink link) { on_successor(Successor(std::move(link))); });
    if (listener) listener_ = std::move(*listener);
    if (!listener)
        spdlog::warn("no other process can take this server's place while it runs: {}", listener.error().where);
    preload_listener_ = LocalListener::open(parts_.io, kPreloadSocket, parts_.config.data_dir, [this](LocalLink link) {
                            on_preloader(Successor(std::move(link)));
                        }).value_or(nullptr);
    parts_.on_ready();
}

// --- the running server ----------------------------------------------------------------------------------------------

std::string HotRestartShell::why_unsupported() const {
    if (parts_.service_manager.lacks_notify_socket())
        return "its service ends with it. Restart that, or give it Type=notify";
    return hot_restart::why_unsupported(::getpid());
}

std::string HotRestartShell::why_not_now() const {
    if (parts_.storage.disk_is_full()) return "its disk is full, so that neither process might open the data again";
    if (!serves()) return "it does not serve clients now";
    const auto& ensemble = parts_.config.ensemble;
    const auto& members = parts_.core.members().committed().lines.servers;  // none unless they can change
    if (ensemble && !members.empty() && !members.contains(ensemble->self))
        return "it has been removed from its ensemble, which neither process might join again";
    return parts_.objection();
}

std::string HotRestartShell::why_refused(const Successor& successor) {
    ZABD_ASSERT(!receiver_);
    advance_preload();  // its process may just have given up
    for (const auto& why : {successor.objection(), why_unsupported()})
        if (!why.empty()) return why;
    if (ended_) return "it is stopping";
    if (sender_ || (preload_ && preload_->process() != successor.process())) return "another process is taking over";
    if (!parts_.service_manager.tracks(successor.process()))
        return "it is a service, which ends with its own processes. Send SIGUSR2 to the running one";
    return "";
}

void HotRestartShell::on_preloader(Successor successor) {
    if (const auto why = why_refused(successor); !why.empty()) return successor.refuse(why);
    if (const auto why = why_not_now(); !why.empty()) return successor.deny_preload(why);
    if (!parts_.memory.fits_twice(parts_.config.log_segment_bytes))
        return successor.deny_preload("its memory has no room for a second process");
    parts_.reloads.extend_deadline(successor.process());
    parts_.feed.give(core::FlushImages{});
    parts_.feed.settle();
    preload_.emplace(std::move(successor), parts_.config, parts_.storage, parts_.memory);
}

void HotRestartShell::advance_preload() {
    if (preload_ && !ended_ && !preload_->advance(why_not_now())) preload_.reset();
}

void HotRestartShell::on_successor(Successor successor) {
    if (const auto why = why_refused(successor); !why.empty()) return successor.refuse(why);
    if (const auto could = parts_.check_reopening(); !could)
        return successor.refuse("it could not go on if this process failed: " + could.error().where);
    spdlog::info("process={} asks to take this server's place", successor.process());
    sender_.emplace(std::move(successor), has_preload(), parts_.config, parts_.core, parts_.server);
    parts_.feed.give(core::FlushImages{});
    parts_.feed.settle();
    if (!has_preload()) parts_.storage.hurry_checkpoint(parts_.core.zxid_applied());
}

void HotRestartShell::advance_sender() {
    if (!sender_ || ended_) return;
    const auto& storage = parts_.storage;
    const auto checkpointed = storage.checkpoint_corruption().empty() ? storage.zxid_checkpointed() : kZxidUnknown;
    const bool had_paused = sender_->has_paused();
    const auto state = sender_->advance(checkpointed, why_not_now());
    if (state != HotRestartSender::State::kDrained && sender_->has_paused() != had_paused) {
        parts_.feed.give(core::HandingOver{!had_paused});
        parts_.feed.settle();
    }
    if (state == HotRestartSender::State::kDeclined) sender_.reset();
    if (state == HotRestartSender::State::kDrained) end({});
}

std::optional<OutgoingHandover> HotRestartShell::finish() {
    return sender_ ? std::optional(std::move(*sender_).collect()) : std::nullopt;
}

}  // namespace zabd::server::hot_restart
