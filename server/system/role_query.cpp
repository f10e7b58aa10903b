#include "server/system/role_query.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "server/system/hung_files.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::string_view kRoleSocket = "zabd-role";
constexpr std::chrono::seconds kRoleWaitMax{5};

}  // namespace

std::unique_ptr<LocalListener> answer_role_queries(boost::asio::io_context& io, const config::Config& config,
                                                   const std::vector<config::PortProblem>& problems,
                                                   std::function<Result<std::string>()> role,
                                                   std::function<PortNumbers()> ports) {
    std::string ids;
    for (const auto& problem : problems) ids += problem.id + "\n";
    auto answer = [&config, role = std::move(role), ports = std::move(ports), ids](LocalLink link) {
        std::string numbers;
        for (const auto port : ports()) numbers += std::to_string(port) + "\n";
        std::string hangs;
        for (const auto& warning : hang_warnings(config)) hangs += warning + "\n";
        const auto found = role();
        for (const auto& text : {found.value_or(""), ids, numbers, hangs, found ? "" : found.error().where})
            if (!link.send_text(text)) break;
    };
    auto listener = LocalListener::open(io, kRoleSocket, config.data_dir, std::move(answer));
    if (listener) return std::move(*listener);
    log_warning("zabd --status cannot ask this server: {}", listener.error().where);
    return nullptr;
}

Result<std::string> ask_role(const std::filesystem::path& data_dir) {
    const auto none = [&](const std::string& why) { return failure(ErrorKind::kIo, data_dir.string() + ": " + why); };
    auto link = LocalLink::connect(kRoleSocket, data_dir);
    if (!link)
        return none(
            "no server answers. Either none is running, or it is still loading or saving its data, or runs in another "
            "network namespace");
    link->set_timeout(kRoleWaitMax);
    const auto role = link->receive_text();
    if (!role) return none("its server does not answer");
    if (link->receive_text() && link->receive_text()) {  // the problems and the ports
        std::istringstream hangs(link->receive_text().value_or(""));
        for (std::string line; std::getline(hangs, line);) log_warning("{}", printable(line));
    }
    if (!role->empty()) return printable(*role);
    auto why = link->receive_text().value_or("");
    std::erase_if(why, [](unsigned char one) { return one < ' '; });
    return none("its server runs, but does not serve clients now" + (why.empty() ? why : ": " + why));
}

PortNumbers ask_ports(const std::filesystem::path& data_dir) {
    auto link = LocalLink::connect(kRoleSocket, data_dir);
    if (!link) return {};
    link->set_timeout(kRoleWaitMax);
    if (!link->receive_text()) return {};  // the role
    if (!link->receive_text()) return {};  // the problems
    const auto numbers = link->receive_text().value_or("");
    PortNumbers ports;
    for (const auto number : wire::list_items(numbers))
        if (const auto port = parse_number<std::uint16_t>(number)) ports.insert(*port);
    return ports;
}

std::optional<config::PortProblem> first_new_problem(const std::filesystem::path& data_dir,
                                                     const std::vector<config::PortProblem>& problems) {
    if (problems.empty()) return std::nullopt;
    auto link = LocalLink::connect(kRoleSocket, data_dir);
    if (!link) return std::nullopt;
    link->set_timeout(kRoleWaitMax);
    if (!link->receive_text()) return std::nullopt;
    const auto ids = link->receive_text();
    if (!ids) return std::nullopt;
    const auto known = wire::list_items(*ids);
    for (const auto& problem : problems)
        if (std::ranges::count(known, std::string_view(problem.id)) == 0) return problem;
    return std::nullopt;
}

}  // namespace zabd::server
