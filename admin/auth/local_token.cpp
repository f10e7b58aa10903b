#include "admin/auth/local_token.hpp"

#include "base/system/file_call.hpp"
#include "ops/local_token.hpp"
#include "server/system/server_log.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <fstream>
#include <string>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kTokenRandomBytes = 16;

Result<std::string> read_private_token(const std::filesystem::path& file) {
    struct stat found{};
    if (::lstat(file.c_str(), &found) != 0 || !S_ISREG(found.st_mode) || found.st_uid != ::geteuid() ||
        (found.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        return failure(ErrorKind::kIo, file.string() + ": is not a file that only this user can read");
    std::string token;
    std::getline(std::ifstream(file), token);
    if (token.size() != 2 * kTokenRandomBytes || token.find_first_not_of("0123456789abcdef") != token.npos)
        return failure(ErrorKind::kIo, file.string() + ": holds no token");
    return token;
}

Result<std::string> create_private_token(const std::filesystem::path& file) {
    std::array<unsigned char, kTokenRandomBytes> random{};
    if (::getentropy(random.data(), random.size()) != 0)
        return std::unexpected(storage::system_error(errno, file, "generate random bytes"));
    const auto line = fmt::format("{:02x}\n", fmt::join(random, ""));
    ZABD_TRY(storage::replace_file(storage::real_file_system(), file, line, true));
    return read_private_token(file);  // some file systems ignore modes
}

/// Generated or configured. Empty: the token is in zoo.cfg itself, or there is none.
std::filesystem::path operator_token_file(const config::Config& config) {
    const auto& configured = config.admin.operators.token_file;
    return configured.empty() ? local_token_file(config) : std::filesystem::absolute(configured);
}

std::string token_announcement(const config::Config& config, std::uint16_t first_client_port) {
    if (config.file.empty())
        return fmt::format("{} {}", first_client_port, std::filesystem::absolute(config.data_dir).string());
    // A reconfiguration may have changed the ports since the start. 0 in the configuration has chosen a free one.
    const auto plain = config.has_plain_port && config.client_port != 0 ? config.client_port : first_client_port;
    return fmt::format("{}{} {} {}", ops::kConfiguredServer, plain, config.secure_port.value_or(0),
                       operator_token_file(config).string());
}

}  // namespace

std::filesystem::path local_token_file(const config::Config& config) {
    if (!config.admin.local_token) return {};
    return std::filesystem::absolute(config.layout().file(storage::SideFile::kOperatorToken));
}

config::Config with_local_token(config::Config config) {
    config.admin.local_token = config.admin.enabled && config.admin.operators.tokens[0].empty();
    const auto file = local_token_file(config);
    if (file.empty()) return config;
    const FileCall call(file);
    auto token = read_private_token(file);
    if (!token) token = create_private_token(file);
    if (!token) {
        server::log_warning("admin: {}; continuing without an operator token", token.error().where);
        config.admin.local_token = false;
        return config;
    }
    config.admin.operators.tokens[0] = std::move(*token);
    for (auto& setting : config.settings) {
        if (setting.key == "zabd.admin.operatorToken") setting = {setting.key, "***", file.string()};
    }
    return config;
}

std::string token_hint(const config::Config& config) {
    if (config.admin.operators.tokens[0].empty()) return {};
    const auto file = operator_token_file(config);
    return "This server's operator token is " +
           (file.empty() ? "zabd.admin.operatorToken in its configuration" : "in its file " + file.string());
}

TokenListeners announce_local_token(boost::asio::io_context& io, const config::Config& config,
                                    const ServerPorts& ports) {
    TokenListeners listeners;
    // With mTLS, zabctl has credentials already, and a token would cost it the identity of its certificate.
    if (operator_token_file(config).empty() || config.admin.needs_certificate) return listeners;
    const auto announce = [&config, client_port = ports.client](server::LocalLink link) {
        (void)link.send(token_announcement(config, client_port));
    };
    for (const auto& address : ports.http_addresses) {
        auto listener = server::LocalListener::open(io, ops::local_token_socket(address, ports.http), announce);
        if (listener) {
            listeners.push_back(std::move(*listener));
        } else {
            server::log_warning("admin: {}; zabctl needs the operator token in ZABD_TOKEN", listener.error().where);
        }
    }
    return listeners;
}

}  // namespace zabd::admin
