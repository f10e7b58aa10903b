#include "zabd/serving.hpp"

#include "admin/admin.hpp"
#include "base/text.hpp"
#include "server/config/stored_members.hpp"
#include "server/convert/adoption.hpp"
#include "server/damage.hpp"
#include "server/held_signals.hpp"
#include "server/runtime.hpp"
#include "server/self_repair.hpp"
#include "server/space_wait.hpp"
#include "server/takeover/succession.hpp"
#include "storage/data_dir_check.hpp"
#include "zabd/command_line.hpp"
#include "zabd/start_check.hpp"

#include <spdlog/spdlog.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::server {
namespace {

struct Outcome {
    int code = kExitNormal;
    std::optional<Runtime::Succession> succession{};  // another process wants to go on
    bool reopens = false;
};

/// Ends the process although a name server does not answer: the runtime's end waits for each look-up that has begun. To be
/// called when everything else is closed.
void end_soon() {
    std::thread([] {
        std::this_thread::sleep_for(std::chrono::seconds{1});
        std::_Exit(kExitNormal);
    }).detach();
}

Result<void> adopt_zookeeper_data(const Config& config, const ServiceManager& service_manager) {
    const ServiceManager::Patience patience(service_manager);
    const AdoptionOptions options{config.data_dir, config.log_dir, !votes_alone(config)};
    const auto adoption = check_adoption(options);
    if (!adoption) return std::unexpected(adoption.error());
    if (*adoption == Adoption::kEmptied) {
        spdlog::warn(
            "this member starts empty: ZooKeeper's files were taken over before, and are old. To take them over again, "
            "remove zabd/ and {}",
            storage::kAdoptionFile);
    }
    if (*adoption != Adoption::kDue) return {};
    if (client_port_is_used(config))
        return failure(ErrorKind::kInUse,
                       config.data_dir.string() +
                           ": ZooKeeper may still run on this directory, as the client port is in use. Stop it first");

    const auto adopted = adopt(options);
    if (!adopted) return std::unexpected(adopted.error());
    if (!*adopted) return {};
    const auto& report = **adopted;
    for (const auto& note : report.notes) spdlog::warn("{}", note);
    spdlog::info(
        "took over the data of ZooKeeper: zxid={} nodes={} sessions={}. Its files in version-2 stay as they are",
        hex(report.zxid), report.nodes, report.sessions);
    spdlog::info("to go back, stop zabd and start ZooKeeper. {}",
                 options.member ? "Its leader sends it what was written since"
                                : "It lacks what was written since, unless you convert that with zabd export");
    return {};
}

/// `predecessor` is told as soon as nothing can fail any more.
Outcome serve_once(const Config& config, const ServingOptions& options, Handover taken,
                   std::optional<Predecessor> predecessor, const std::shared_ptr<LastRepair>& last_repair) {
    const auto& service_manager = options.service_manager;
    std::optional<ServiceManager::Patience> patience(std::in_place, service_manager);
    if (!last_repair->refusal.empty()) return {fail({ErrorKind::kDamaged, last_repair->refusal}, kExitNoData)};
    for (const auto& warning : config.warnings) spdlog::warn("{}", warning);
    Result<std::unique_ptr<Runtime>> runtime;
    const auto open = [&]() -> Result<void> {
        if (auto repaired = finish_repair(config, *last_repair); !repaired) return repaired;
        runtime = Runtime::open(config, last_repair);
        if (!runtime && runtime.error().code == ErrorKind::kDamaged) {
            if (auto mended = mend_or_advise(config, runtime.error()); !mended) return mended;
            runtime = Runtime::open(config, last_repair);
        }
        if (!runtime) return std::unexpected(runtime.error());
        return {};
    };
    SpaceWait wait(config, service_manager);
    // A predecessor goes on with its clients if this process ends, so they must not wait here.
    const auto opened = predecessor ? open() : wait.repeat("open its data", open);
    if (wait.stopped()) return {};
    if (!opened) return {fail(opened.error(), kExitNoData)};
    auto admin = admin::Admin::open(config, (*runtime)->queries(), (*runtime)->data());
    if (!admin) return {fail(admin.error(), kExitUnexpected)};
    if (const auto listening = (*runtime)->listen(std::move(taken)); !listening)
        return {fail(listening.error(), kExitUnexpected)};
    (*runtime)->set_observer((*admin)->observer());
    (*runtime)->set_on_restart(options.on_restart);
    (*runtime)->set_service_manager(service_manager);
    (*admin)->start((*runtime)->port());
    for (const auto& note : loopback_notes(config, (*admin)->port(), (*admin)->metrics_port()))
        spdlog::info("{}", note);
    std::fputs(greeting(config, (*runtime)->port(), (*admin)->url()).c_str(), stdout);
    std::fflush(stdout);
    service_manager.ready();  // first, so that the service goes on when the predecessor ends
    if (predecessor) predecessor->confirm();
    patience.reset();
    (*runtime)->run();
    auto succession = (*runtime)->succession();
    admin->reset();
    patience.emplace(service_manager);
    if (const auto saved =
            wait.repeat("write the only whole copy of its data", [&] { return (*runtime)->save_only_copy(); });
        !saved)
        return {fail({ErrorKind::kDamaged, "the data stay damaged: " + saved.error().where}, kExitNoData)};
    if ((*runtime)->reopens()) return {.reopens = true};
    if (!succession) end_soon();
    return {kExitNormal, std::move(succession)};
}

/// Starts again whenever the runtime has replaced its data.
Outcome serve_to_end(const Config& config, const ServingOptions& options, Handover taken,
                     std::optional<Predecessor> predecessor, const std::shared_ptr<LastRepair>& last_repair) {
    SpaceWait wait(config, options.service_manager);
    const auto adopted = wait.repeat("take over the data of ZooKeeper",
                                     [&] { return adopt_zookeeper_data(config, options.service_manager); });
    if (wait.stopped()) return {};
    if (!adopted) return {fail(adopted.error(), kExitNoData)};
    HeldSignals signals;
    auto outcome = serve_once(config, options, std::move(taken), std::move(predecessor), last_repair);
    while (outcome.reopens && !signals.stop_requested()) outcome = serve_once(config, options, {}, {}, last_repair);
    return outcome;
}

/// A process that has just ended may still hold the lock.
void await_free_data(const Config& config) {
    constexpr int kTries = 200;
    for (int tries = 0; tries < kTries; ++tries) {
        const auto free = storage::check_data_dir(config.data_dir, config.log_dir);
        if (free || free.error().code != ErrorKind::kInUse) return;
        std::this_thread::sleep_for(std::chrono::milliseconds{25});
    }
}

}  // namespace

int fail(const Error& error, int code) {
    spdlog::error("{}", error.where);
    return error.code == ErrorKind::kBadConfig ? kExitBadConfig : code;
}

int serve(const Config& config, const ServingOptions& options) {
    auto predecessor = options.take_over ? Predecessor::find(config.data_dir) : std::nullopt;
    Handover taken;
    if (predecessor) {
        auto handover = predecessor->take();
        if (!handover) return fail(handover.error(), kExitUnexpected);
        taken = std::move(*handover);
    } else if (options.take_over) {
        spdlog::info("no server runs with this data directory: starting one");
    }
    const auto last_repair = std::make_shared<LastRepair>();
    for (;;) {
        auto [code, succession, reopens] =
            serve_to_end(config, options, std::exchange(taken, {}), std::exchange(predecessor, {}), last_repair);
        if (!succession) return code;
        const ServiceManager::Patience patience(options.service_manager);
        const auto replaced = succession->successor.hand_over(succession->handover);
        if (replaced) return spdlog::info("another process has taken this server's place"), kExitNormal;
        spdlog::error("this process goes on: {}", replaced.error().where);
        await_free_data(config);
        taken = std::move(succession->handover);
    }
}

}  // namespace zabd::server
