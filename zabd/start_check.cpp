#include "zabd/start_check.hpp"

#include "net/listening_sockets.hpp"
#include "server/config/host_names.hpp"
#include "server/config/stored_members.hpp"
#include "server/convert/adoption.hpp"
#include "server/security_shell.hpp"
#include "server/storage_shell.hpp"
#include "storage/data_dir_check.hpp"
#include "storage/hard_state.hpp"
#include "tls/endpoint.hpp"

#include <cstdint>
#include <filesystem>
#include <utility>

namespace zabd::program {
namespace {

struct Listener {
    std::string prefix{};  // of messages, the same as at a start
    std::string address{};
    std::uint16_t port = 0;
    bool required = true;  // false: the server starts without it if the port is in use
    bool waits_for_name = false;
};

std::vector<Listener> listeners_of(const server::Config& config) {
    std::vector<Listener> listeners{
        {.address = config.client_address, .port = config.client_port, .waits_for_name = config.ensemble.has_value()}};
    if (config.secure_port)
        listeners.push_back({.address = config.secure_address,
                             .port = *config.secure_port,
                             .waits_for_name = config.ensemble.has_value()});
    if (config.ensemble) {
        const auto& own = config.ensemble->own();
        const bool required = own.further.empty() && !config.stays_alone();
        for (const auto& [host, quorum_port, election_port] : own.addresses()) {
            const auto address = config.ensemble->listen_on_all_ips ? std::string() : host;
            for (const auto port : {election_port, quorum_port})
                listeners.push_back({.address = address, .port = port, .required = required, .waits_for_name = true});
        }
    }
    if (config.admin.enabled)
        listeners.push_back({"admin: ", config.admin.address, config.admin.port, config.admin.port_given});
    const auto& metrics = config.metrics;
    if (metrics.enabled && metrics.https_port)
        listeners.push_back({"metricsProvider: ", metrics.address, *metrics.https_port});
    if (metrics.enabled && metrics.plain) listeners.push_back({"metricsProvider: ", metrics.address, metrics.port});
    return listeners;
}

Result<void> check_listening(const server::Config& config, bool takes_over, std::vector<std::string>& obstacles) {
    for (const auto& listener : listeners_of(config)) {
        const auto possible = net::check_listening(listener.address, listener.port);
        if (possible.error.empty()) continue;
        const auto text = listener.prefix + possible.error;
        const bool starts = possible.in_use || (possible.name_fails && listener.waits_for_name && !takes_over);
        if (listener.required && !starts) return failure(ErrorKind::kIo, text);
        obstacles.push_back(text);
    }
    for (auto& warning : server::loopback_name_warnings(config)) obstacles.push_back(std::move(warning));
    return check_key_files(config);
}

Result<void> check_data(const server::Config& config, std::vector<std::string>& obstacles) {
    if (auto there = server::check_directories(config); !there) return there;
    const auto adoption = server::check_adoption({config.data_dir, config.log_dir, !server::votes_alone(config)});
    if (adoption == server::Adoption::kDue) {
        obstacles.push_back(config.data_dir.string() +
                            ": holds files of Apache ZooKeeper (version-2), whose data zabd takes over");
        return {};
    }
    auto usable =
        adoption ? storage::check_data_dir(config.data_dir, config.log_dir) : std::unexpected(adoption.error());
    if (!usable && usable.error().code != ErrorKind::kInUse) return usable;
    if (!usable) obstacles.push_back(std::move(usable.error().where));
    const auto members = storage::read_stored_members(storage::real_file_system(), config.data_dir / "zabd");
    if (!members && members.error().code == ErrorKind::kDamaged) return std::unexpected(members.error());
    return server::check_stored_members(config, members.value_or(""));
}

}  // namespace

Result<void> check_key_files(const server::Config& config) {
    if (config.admin.tls)
        if (auto usable = tls::check(*config.admin.tls); !usable)
            return failure(usable.error().code, "admin: " + usable.error().where);
    if (config.metrics.enabled && config.metrics.https_port)
        if (auto usable = tls::check(config.metrics.tls); !usable)
            return failure(usable.error().code, "metricsProvider: " + usable.error().where);
    return server::check_credentials(config);
}

Result<void> check_mounts(const server::Config& config) {
    auto mounted = storage::check_log_mounted(config.data_dir, config.log_dir);
    if (!mounted)
        mounted.error().where += " Nothing was changed. If the disk is lost, start a member empty, or use zabd recover";
    return mounted;
}

bool client_port_is_used(const server::Config& config) {
    return net::check_listening(config.client_address, config.client_port).in_use;
}

StartCheck check_start(const server::Config& config, bool takes_over) {
    StartCheck check;
    check.data = check_data(config, check.obstacles);
    check.listening = check_listening(config, takes_over, check.obstacles);
    return check;
}

}  // namespace zabd::program
