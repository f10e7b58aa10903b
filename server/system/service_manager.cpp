#include "server/system/service_manager.hpp"

#include "base/system/descriptor.hpp"
#include "base/text.hpp"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iterator>

namespace zabd::server {
namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

constexpr timeval kSendMax{.tv_sec = 0, .tv_usec = 200'000};
constexpr std::chrono::seconds kExtensionLength{60};
constexpr std::chrono::seconds kExtensionInterval{15};

std::string_view text_of(const char* value) { return value == nullptr ? std::string_view() : value; }

/// "0::/system.slice/zabd.service\n". Empty: hidden from this process, or gone.
std::string control_groups_of(const std::string& process) {
    std::ifstream file("/proc/" + process + "/cgroup");
    return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

ServiceManager::ServiceManager(const config::GetEnvironment& environment)
    : socket_(text_of(environment("NOTIFY_SOCKET"))) {
    if (socket_.size() >= sizeof(sockaddr_un::sun_path)) socket_.clear();
    if (socket_.starts_with('@')) socket_.front() = '\0';  // an abstract socket: no file
    lacks_notify_socket_ = socket_.empty() && text_of(environment("SYSTEMD_EXEC_PID")) == std::to_string(::getpid());
    const auto process = text_of(environment("WATCHDOG_PID"));
    if (!process.empty() && process != std::to_string(::getpid())) return;  // meant for a parent of this one
    const auto* limit = environment("WATCHDOG_USEC");
    if (limit != nullptr) watchdog_interval_ = microseconds(std::strtoll(limit, nullptr, 10) / 2);  // as it recommends
}

void ServiceManager::ready() const { set_main_process(::getpid()); }
void ServiceManager::set_main_process(pid_t process) const { send(fmt::format("READY=1\nMAINPID={}", process)); }
void ServiceManager::status(std::string_view text) const { send("STATUS=" + printable(text)); }
void ServiceManager::stopping() const { send("STOPPING=1"); }

void ServiceManager::reloading() const {
    const auto now = std::chrono::duration_cast<microseconds>(steady_clock::now().time_since_epoch());
    send(fmt::format("RELOADING=1\nMONOTONIC_USEC={}", now.count()));
}

void ServiceManager::ping_watchdog() {
    const auto now = steady_clock::now();
    if (watchdog_interval_.count() == 0 || now < watchdog_due_) return;
    watchdog_due_ = now + watchdog_interval_;
    send("WATCHDOG=1");
}

bool ServiceManager::tracks(pid_t process) const {
    return socket_.empty() || control_groups_of(std::to_string(process)) == control_groups_of("self");
}

void ServiceManager::send(std::string_view message) const {
    if (socket_.empty()) return;
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, socket_.data(), socket_.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
    const Descriptor link(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ::setsockopt(link.get(), SOL_SOCKET, SO_SNDTIMEO, &kSendMax, sizeof kSendMax);
    (void)TEMP_FAILURE_RETRY(::sendto(link.get(), message.data(), message.size(), MSG_NOSIGNAL,
                                      reinterpret_cast<const sockaddr*>(&address), size));
}

ServiceManager::TimeoutExtension::TimeoutExtension(const ServiceManager& manager) {
    if (manager.socket_.empty()) return;
    worker_.post([this, &manager] {
        do {
            manager.send(fmt::format("EXTEND_TIMEOUT_USEC={}\nWATCHDOG=1", microseconds(kExtensionLength).count()));
        } while (worker_.sleep(kExtensionInterval));
    });
}

}  // namespace zabd::server
