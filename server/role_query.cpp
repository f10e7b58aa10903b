#include "server/role_query.hpp"

#include "base/text.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::string_view kRoleSocket = "zabd-role";
constexpr std::chrono::seconds kRoleWaitMax{5};

}  // namespace

std::unique_ptr<LocalDoor> answer_role_queries(boost::asio::io_context& io, const std::filesystem::path& data_dir,
                                               const std::vector<Flaw>& flaws, std::function<std::string()> role) {
    std::string ids;
    for (const auto& flaw : flaws) ids += flaw.id + "\n";
    auto door = LocalDoor::open(io, kRoleSocket, data_dir, [role = std::move(role), ids](LocalLink link) {
        if (link.send_text(role())) (void)link.send_text(ids);
    });
    if (door) return std::move(*door);
    spdlog::warn("zabd --status cannot ask this server: {}", door.error().where);
    return nullptr;
}

Result<std::string> ask_role(const std::filesystem::path& data_dir) {
    const auto none = [&](const char* why) { return failure(ErrorKind::kIo, data_dir.string() + ": " + why); };
    auto link = LocalLink::connect(kRoleSocket, data_dir);
    if (!link)
        return none(
            "no server answers: none runs, or it opens its data, is of 0.2.0, or is in another network namespace");
    link->limit_waiting(kRoleWaitMax);
    const auto role = link->receive_text();
    if (!role) return none("its server does not answer");
    if (role->empty()) return none("its server runs, but does not serve clients now");
    return printable(*role);
}

std::optional<Flaw> flaw_new_to_server(const std::filesystem::path& data_dir, const std::vector<Flaw>& flaws) {
    if (flaws.empty()) return std::nullopt;
    auto link = LocalLink::connect(kRoleSocket, data_dir);
    if (!link) return std::nullopt;
    link->limit_waiting(kRoleWaitMax);
    if (!link->receive_text()) return std::nullopt;
    const auto ids = link->receive_text();
    if (!ids) return std::nullopt;
    const auto known = wire::list_items(*ids);
    for (const auto& flaw : flaws)
        if (std::ranges::count(known, std::string_view(flaw.id)) == 0) return flaw;
    return std::nullopt;
}

}  // namespace zabd::server
