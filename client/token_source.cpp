#include "client/token_source.hpp"

#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "base/token_text.hpp"

#include <algorithm>

namespace zabd::client {
namespace {

Result<std::string> token_of(std::string_view text, const std::string& source) {
    auto lines = trimmed(text, " \t\r\n");
    const auto token = trimmed(take_until("\r\n", lines));
    if (token.empty()) return failure(ErrorKind::kBadConfig, source + " is empty");
    if (!std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
        return failure(ErrorKind::kBadConfig, source + " must be one word of ASCII, and nothing else");
    return std::string(token);
}

}  // namespace

Result<std::string> read_token(const std::string& file) {
    if (file.empty()) return failure(ErrorKind::kBadConfig, "the name of the token's file is empty");
    if (has_token(file)) return failure(ErrorKind::kBadConfig, "a token stands in place of the name of its file");
    const auto text = read_text(file);
    if (!text) return failure(ErrorKind::kBadConfig, file + ": " + text.error().where);
    return token_of(*text, file + ": the token");
}

Result<void> TokenSource::load() {
    if (options_.token && options_.token_file)
        return failure(ErrorKind::kBadConfig, "set either token or token_file, not both");
    if (options_.token) token_ = ZABD_TRY(token_of(*options_.token, "the token"));
    if (options_.token_file) token_ = ZABD_TRY(read_token(*options_.token_file));
    return {};
}

bool TokenSource::renew() {
    const auto former = token_;
    return load() && token_ != former;
}

std::string TokenSource::token_for(const std::string& server, Link link) const {
    const bool fits = link == Link::kPrivate && !unsupported_.contains(server);
    return fits || options_.token_required ? token_ : std::string();
}

}  // namespace zabd::client
