#include "admin/auth/token_files.hpp"

#include "base/system/file_call.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::admin {
namespace {

bool is_pipe(const std::filesystem::path& file) {
    const FileCall call(file);
    std::error_code ignored;
    return std::filesystem::is_other(file, ignored);
}

}  // namespace

/// Two roles can have the same token only without the endpoint. Then the later one here counts, which may do less.
znode::FileTokens file_tokens_of(const config::AdminConfig& config) {
    using enum znode::Role;
    znode::FileTokens tokens;
    for (const auto& [role, credentials] :
         {std::pair(kOperator, &config.operators), {kApplication, &config.applications}, {kReader, &config.readers}})
        for (const auto& token : credentials->tokens)
            if (!token.empty()) tokens.push_back({znode::fingerprint_of(token), role});
    return tokens;
}

TokenFiles::TokenFiles(boost::asio::io_context& io, config::AdminConfig& config, std::function<void()> on_change)
    : io_(io), config_(config), on_change_(std::move(on_change)), timer_(io) {
    using config::AdminConfig;
    for (const auto role : {&AdminConfig::operators, &AdminConfig::readers, &AdminConfig::applications}) {
        const auto& path = (config.*role).token_file;
        if (!path.empty()) files_.push_back({role, path});
    }
}

std::vector<TokenFiles::File> TokenFiles::read(std::vector<File> files) {
    std::erase_if(files, [](const File& file) { return is_pipe(file.path); });
    for (auto& file : files) file.tokens = config::read_token_file(file.path);
    return files;
}

void TokenFiles::start() {
    if (files_.empty()) return;
    timer_.start(std::chrono::milliseconds(500), [this] {
        reader_.post([this, files = files_] {
            boost::asio::post(io_, [this, files = read(files)] {
                use(files);
                start();
            });
        });
    });
}

void TokenFiles::stop() {
    files_.clear();
    timer_.stop();
}

void TokenFiles::use(const std::vector<File>& files) {
    std::vector<std::string> problems;
    for (const auto& [role, path, tokens] : files) {
        if (!tokens) problems.push_back(tokens.error().where);
        if (!tokens || *tokens == (config_.*role).tokens) continue;
        auto before = std::exchange((config_.*role).tokens, *tokens);
        if (const auto conflict = config_.token_conflict(); !conflict.empty()) {
            (config_.*role).tokens = std::move(before);
            problems.push_back(path.string() + ": " + conflict);
            continue;
        }
        on_change_();
        server::log_info("admin: using the new token in {}", path.string());
    }
    for (const auto& problem : problems)
        if (std::ranges::count(problems_, problem) == 0)
            server::log_warning("admin: the old token stays valid: {}. Correct the file, or the next start fails",
                                problem);
    problems_ = std::move(problems);
}

}  // namespace zabd::admin
