#include "server/hot_restart/successor.hpp"

#include "base/assert.hpp"
#include "server/hot_restart/http_ports.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/system/server_log.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <span>
#include <utility>
#include <vector>

namespace zabd::server::hot_restart {

std::string Successor::objection() const {
    if (peer_.user != ::geteuid()) return fmt::format("it runs with uid={}, and so must the new process", ::geteuid());
    if (peer_.process == 0) return "it is in another PID namespace, and could not end the new process if that hung";
    return {};
}

void Successor::send_message(char kind, const std::string& text) {
    if (link_.send({&kind, 1})) (void)link_.send_text(text);
}

Result<void> Successor::hand_over(Handover& handover, std::chrono::milliseconds timeout, std::function<bool()> stops) {
    using enum LocalLink::Failure;
    constexpr std::chrono::seconds kEndMax{5};
    link_.set_timeout(timeout, std::move(stops));
    auto outcome = send(handover);
    if (outcome) outcome = await_confirmation(handover);
    if (outcome) return {};
    if (outcome.error() == kClosed) return failure(ErrorKind::kIo, "the new process has ended before it served");

    signal(SIGKILL);
    // If it has confirmed at the last moment, nobody knows what it has read from the clients or sent to them.
    link_.set_timeout(kEndMax);
    if (await_confirmation(handover)) handover.clients.clear();
    if (outcome.error() == kStopped) return failure(ErrorKind::kIo, "told to stop: killed the new process");
    if (outcome.error() == kOutOfDescriptors)
        return failure(ErrorKind::kIo, "the limit of open files is too low to send the clients' connections");
    return failure(
        ErrorKind::kIo,
        fmt::format("the new process did not serve within zabd.takeOverTimeoutMs={}: killed it", timeout.count()));
}

LocalLink::Outcome Successor::send(Handover& handover) {
    ZABD_TRY(link_.send({&kHttpPorts, 1}));
    ZABD_TRY(send_http_ports(link_, std::exchange(handover.http, {})));
    auto sent = link_.send({&kHandover, 1});
    if (sent) sent = link_.send_text(encoded_handover(handover));
    return sent ? link_.send_descriptors(descriptors_of(handover)) : sent;
}

LocalLink::Outcome Successor::await_confirmation(const Handover& handover) {
    char answer = 0;
    while (answer != kConfirmed) {
        ZABD_TRY(link_.receive({&answer, 1}));
        if (answer != kMoreSockets) continue;
        std::vector<int> more;
        for (const auto& socket : std::span(handover.listening).subspan(1)) more.push_back(socket.get());
        ZABD_TRY(link_.send_descriptors(more));
    }
    return {};
}

void Successor::signal(int number) const {
    ZABD_ASSERT(peer_.process > 0);  // 0 would mean this process's own group
    ::kill(peer_.process, number);
}

std::string why_unsupported(const ServiceManager& service_manager) {
    if (service_manager.lacks_notify_socket()) return "its service ends with it. Restart that, or give it Type=notify";
    return why_unsupported(::getpid());
}

namespace {

LocalListener::OnLink if_eligible(const ServiceManager& service_manager, SuccessorListener::Handler handler) {
    return [&service_manager, handler = std::move(handler)](LocalLink link) {
        Successor successor(std::move(link));
        for (const auto& why : {successor.objection(), why_unsupported(service_manager)})
            if (!why.empty()) return successor.refuse(why);
        if (!service_manager.tracks(successor.process()))
            return successor.refuse(
                "it is a service, which ends with its own processes. Send SIGUSR2 to the running one");
        handler(std::move(successor));
    };
}

}  // namespace

SuccessorListener::SuccessorListener(boost::asio::io_context& io, const std::filesystem::path& data_dir,
                                     const ServiceManager& service_manager, Handler on_preload, Handler on_handover) {
    if (auto opened =
            LocalListener::open(io, kHandoverSocket, data_dir, if_eligible(service_manager, std::move(on_handover)))) {
        handovers_ = std::move(*opened);
    } else {
        log_warning("hot restart is unavailable: {}", opened.error().where);
    }
    preloads_ = LocalListener::open(io, kPreloadSocket, data_dir, if_eligible(service_manager, std::move(on_preload)))
                    .value_or(nullptr);
}

}  // namespace zabd::server::hot_restart
