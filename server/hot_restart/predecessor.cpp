#include "server/hot_restart/predecessor.hpp"

#include "base/text.hpp"
#include "server/hot_restart/http_ports.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/hot_restart/protocol.hpp"
#include "server/system/allocator.hpp"
#include "server/system/server_log.hpp"
#include "storage/data_dir.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <thread>
#include <utility>

namespace zabd::server::hot_restart {
namespace {

std::unexpected<Error> aborted(std::string_view why) {
    return failure(ErrorKind::kIo, fmt::format("the running server goes on: {}", why));
}

std::unexpected<Error> refuses(std::string_view why) {
    return failure(ErrorKind::kIo, "the running server refuses: " + printable(why));
}

/// `holder`: see storage::lock_holder().
Result<void> check_peer(LocalLink::Peer peer, pid_t holder) {
    if (peer.process == 0 || (holder != 0 && peer.process != holder))
        return aborted("it is in another PID namespace, or another process has taken the name of its socket");
    if (peer.user == ::geteuid()) return {};
    return aborted(fmt::format("its socket belongs to uid={}, and this process has uid={}", peer.user, ::geteuid()));
}

struct Message {
    char kind = 0;
    std::string text;
    std::vector<Descriptor> descriptors;
    std::vector<net::HandedPort> http;
};

std::expected<Message, LocalLink::Failure> receive_message(LocalLink& link) {
    Message message;
    ZABD_TRY(link.receive({&message.kind, 1}));
    if (message.kind == kHttpPorts) {
        ZABD_TRY(receive_http_ports(link, message.http));
        ZABD_TRY(link.receive({&message.kind, 1}));
    }
    message.text = ZABD_TRY(link.receive_text());
    message.descriptors =
        ZABD_TRY(link.receive_descriptors(message.kind == kHandover ? handed_descriptors(message.text) : 0));
    return message;
}

LocalLink::Outcome fetch_more_sockets(LocalLink& link, net::ListeningSockets& listening) {
    if (listening.size() == 1) return {};
    ZABD_TRY(link.send({&kMoreSockets, 1}));
    auto more = ZABD_TRY(link.receive_descriptors(listening.size() - 1));
    for (std::size_t i = 1; i < listening.size(); ++i) listening[i] = std::move(more[i - 1]);
    return {};
}

/// The new process's side of a PreloadLease, which lasts no longer than this object.
class Preloader {
public:
    Preloader(const config::Config& config, const std::function<bool()>& stops) : config_(config), stops_(stops) {}

    /// nullptr: there is no preload, so this process does a full start.
    std::unique_ptr<PreloadedState> run() {
        const auto holder = storage::lock_holder(config_.data_dir);
        if (holder) link_ = LocalLink::connect(kPreloadSocket, config_.data_dir);
        if (!holder || !link_ || !check_peer(link_->peer(), *holder)) {
            link_.reset();
            return nullptr;
        }
        link_->set_timeout(kSteps * step_timeout(config_), stops_);
        auto preloaded = load();
        if (preloaded) return std::make_unique<PreloadedState>(std::move(*preloaded));
        release_free_memory();
        if (!refusal() && !stops_())
            log_info("no preload, so clients wait for a full start: {}", preloaded.error().where);
        link_.reset();
        return nullptr;
    }

    /// Why the running server does not want to be replaced at all, if it has said so.
    const std::optional<std::string>& refusal() {
        (void)check_lease();
        return refusal_;
    }

private:
    Result<PreloadedState> load() {
        ZABD_TRY(receive_grant());
        const auto began = std::chrono::steady_clock::now();
        auto loader = std::make_unique<StateLoader>(config_.net.frame_bytes_max);
        auto files =
            storage::preload(config_.layout(), {.state = loader->visitor(),
                                                .on_state = std::bind_front(&StateLoader::end_checkpoint, loader.get()),
                                                .on_record = std::bind_front(&StateLoader::apply, loader.get()),
                                                .check_cancelled = [this] { return check_lease(); }});
        if (!files) return std::unexpected(files.error());
        log_info("preloaded zxid={} checkpoint_zxid={} took_ms={}", hex(loader->zxid()), hex(files->checkpoint.zxid),
                 (std::chrono::steady_clock::now() - began) / Millis{1});
        return PreloadedState{std::move(*files), std::move(loader)};
    }

    Result<void> check_lease() {
        if (stops_()) return failure(ErrorKind::kIo, "told to stop");
        return link_ && link_->closed_by_peer() ? receive_grant() : Result<void>();
    }

    Result<void> receive_grant() {
        const auto message = link_ ? receive_message(*link_) : std::unexpected(LocalLink::Failure::kClosed);
        if (!message) return failure(ErrorKind::kIo, "the running server does not answer");
        if (message->kind == kPreloadGranted) return {};
        if (message->kind == kRefused) refusal_ = message->text;
        return failure(ErrorKind::kIo, "the running server denies it: " + printable(message->text));
    }

    const config::Config& config_;
    const std::function<bool()>& stops_;
    std::optional<LocalLink> link_;
    std::optional<std::string> refusal_;
};

}  // namespace

Result<std::optional<IncomingHandover>> Predecessor::ask(const config::Config& config,
                                                         const std::function<bool()>& stops) {
    Preloader preloader(config, stops);
    auto preloaded = preloader.run();
    if (stops()) return std::nullopt;
    if (const auto& why = preloader.refusal()) return refuses(*why);
    auto incoming = ask_for_clients(config, stops);
    // A server that is told to stop between the two connections can refuse only on the first.
    if (const auto& why = preloader.refusal()) return refuses(*why);
    if (incoming && *incoming) (*incoming)->preloaded = std::move(preloaded);
    return incoming;
}

Result<std::optional<IncomingHandover>> Predecessor::ask_for_clients(const config::Config& config,
                                                                     const std::function<bool()>& stops) {
    const auto holder = storage::lock_holder(config.data_dir);
    if (!holder) {
        log_info("no server runs with this data directory: starting one");
        return std::nullopt;
    }
    auto link = LocalLink::connect(kHandoverSocket, config.data_dir);
    if (!link) {
        log_info(
            "process={} does not answer in this network namespace, or is a zabd before 0.6.0, which needs an ordinary "
            "restart: starting if it ends",
            *holder);
        return std::nullopt;
    }
    const auto peer = link->peer();
    ZABD_TRY(check_peer(peer, *holder));

    const auto timeout = kSteps * step_timeout(config);
    link->set_timeout(timeout, stops);
    auto message = receive_message(*link);
    if (message && message->kind != kHandover) return refuses(message->text);
    if (message) {
        auto handover = ZABD_TRY(decode_handover(message->text, std::move(message->descriptors)));
        handover.http = std::move(message->http);
        const auto fetched = fetch_more_sockets(*link, handover.listening);
        if (fetched) return IncomingHandover{std::move(handover), Predecessor(std::move(*link))};
        message = std::unexpected(fetched.error());
    }
    switch (message.error()) {
        case LocalLink::Failure::kOutOfDescriptors:
            return aborted("this process's limit of open files is too low for its clients");
        case LocalLink::Failure::kTimedOut:
            log_error("process={} has neither handed over nor refused in {} ms: killing it. Its clients connect again",
                      peer.process, timeout.count());
            ::kill(peer.process, SIGKILL);
            break;
        case LocalLink::Failure::kClosed:
            log_warning("process={} has ended before it handed over. Its clients connect again", peer.process);
            break;
        case LocalLink::Failure::kStopped: break;
    }
    return std::nullopt;
}

void Predecessor::confirm() { (void)link_.send({&kConfirmed, 1}); }

void await_data_unlocked(const config::Config& config, const std::function<bool()>& stops) {
    const auto deadline = std::chrono::steady_clock::now() + step_timeout(config);
    const auto held = [&] { return storage::lock_holder(config.data_dir) || storage::lock_holder(config.log_dir); };
    while (held() && !stops() && std::chrono::steady_clock::now() < deadline) std::this_thread::sleep_for(Millis{10});
}

}  // namespace zabd::server::hot_restart
