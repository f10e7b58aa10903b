#include "server/admin/local_token.hpp"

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

}  // namespace

std::filesystem::path local_token_file(const server::Config& config) {
    if (!config.admin.local_token) return {};
    return std::filesystem::absolute(config.layout().file(storage::SideFile::kOperatorToken));
}

server::Config with_local_token(server::Config config) {
    const auto file = local_token_file(config);
    if (file.empty()) return config;
    auto token = read_private_token(file);
    if (!token) token = create_private_token(file);
    if (!token) {
        server::log_warning("admin: {}; continuing without an operator token, so HTTP refuses writes",
                            token.error().where);
        config.admin.local_token = false;
        return config;
    }
    config.admin.operators.tokens[0] = std::move(*token);
    for (auto& setting : config.settings) {
        if (setting.key == "zabd.admin.operatorToken") setting = {setting.key, "***", file.string()};
    }
    return config;
}

std::unique_ptr<server::LocalListener> announce_local_token(boost::asio::io_context& io, const server::Config& config,
                                                            ServerPorts ports) {
    if (!config.admin.local_token) return nullptr;
    const auto text = fmt::format("{} {}", ports.client, std::filesystem::absolute(config.data_dir).string());
    auto listener = server::LocalListener::open(io, ops::local_token_socket(config.admin.address, ports.http),
                                                [text](server::LocalLink link) { (void)link.send(text); });
    if (listener) return std::move(*listener);
    server::log_warning("admin: {}; zabctl needs the operator token in ZABD_TOKEN", listener.error().where);
    return nullptr;
}

}  // namespace zabd::admin
