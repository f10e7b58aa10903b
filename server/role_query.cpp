#include "server/role_query.hpp"

#include "base/text.hpp"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::string_view kRoleSocket = "zabd-role";
constexpr std::chrono::seconds kRoleWaitMax{5};

}  // namespace

std::unique_ptr<LocalDoor> answer_role_queries(boost::asio::io_context& io, const std::filesystem::path& data_dir,
                                               std::function<std::string()> role) {
    auto door = LocalDoor::open(io, kRoleSocket, data_dir,
                                [role = std::move(role)](LocalLink link) { (void)link.send_text(role()); });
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

}  // namespace zabd::server
