// Reads the token files again twice a second. If a file is unusable, it warns once and keeps the old token.
//
// Threads   Used on the admin thread only. The files are read on another one, because their disk may hang.
#pragma once

#include "base/system/worker.hpp"
#include "config/config.hpp"
#include "config/key_values.hpp"
#include "net/timer.hpp"
#include "znode/credential.hpp"

#include <functional>
#include <string>
#include <vector>

namespace zabd::admin {

/// All tokens of the configuration, also those that are in no file.
[[nodiscard]] znode::FileTokens file_tokens_of(const config::AdminConfig& config);

class TokenFiles {
public:
    /// Updates `config`, and then calls `on_change`. The references must outlive the object.
    TokenFiles(boost::asio::io_context& io, config::AdminConfig& config, std::function<void()> on_change);

    /// Blocks. For a server that reopens after a repair, whose configuration has the tokens of the process's start.
    void read_now() { use(read(files_)); }
    [[nodiscard]] bool has_files() const { return !files_.empty(); }
    void start();
    void stop();

private:
    struct File {
        config::RoleCredentials config::AdminConfig::* role;
        std::filesystem::path path;
        Result<config::Tokens> tokens{};
    };
    [[nodiscard]] static std::vector<File> read(std::vector<File> files);
    void use(const std::vector<File>& files);

    boost::asio::io_context& io_;
    config::AdminConfig& config_;
    std::function<void()> on_change_;
    std::vector<File> files_;
    std::vector<std::string> problems_;  // as last logged
    net::Timer timer_;
    Worker reader_{Worker::AtEnd::kDrop};
};

}  // namespace zabd::admin
