// Any bytes as the requests of one connection: the same requests, however they are cut up on their way, within the bounds.
#include "base/assert.hpp"
#include "net/http/parser.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace {

using namespace zabd::http;
using State = Parser::State;

constexpr Parser::Limits kLimits{.head_bytes_max = 256, .body_bytes_max = 64};

void check(const Request& request) {
    ZABD_ASSERT(!request.method.empty());
    ZABD_ASSERT(request.path.starts_with('/') && request.path.find('\0') == request.path.npos);
    ZABD_ASSERT(request.body.size() <= kLimits.body_bytes_max);
    ZABD_ASSERT(!request.chunked || !request.headers.contains("content-length"));
    for (const auto& [name, value] : request.headers) {
        ZABD_ASSERT(value.find_first_of("\r\n") == value.npos);
        for (const char c : name) ZABD_ASSERT(c < 'A' || c > 'Z');
    }
}

/// Up to the first that is refused or incomplete. As in a connection, a request is taken before the rest of its body.
std::vector<Request> requests_in(std::string_view text, std::size_t piece_bytes) {
    const auto next_piece = [&] {
        const auto piece = text.substr(0, piece_bytes);
        text.remove_prefix(piece.size());
        return piece;
    };
    std::vector<Request> requests;
    for (Parser parser{kLimits};; parser.next()) {
        while (parser.state() == State::kHead && !text.empty()) parser.feed(next_piece());
        if (parser.state() == State::kRefused) ZABD_ASSERT(parser.refusal().status >= 400);
        if (parser.state() == State::kHead || parser.state() == State::kRefused) return requests;
        auto request = parser.take_request();
        while (parser.state() == State::kBody && !text.empty()) {
            ZABD_ASSERT(parser.unparsed_bytes() <= kLimits.head_bytes_max);
            parser.feed_body(next_piece(), request.body, kLimits.body_bytes_max);
        }
        if (parser.state() != State::kComplete) return requests;
        check(requests.emplace_back(std::move(request)));
        if (requests.size() % 2 == 0) parser.feed(next_piece());  // as while a handler waits
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
    const auto whole = requests_in(text, text.size());
    const auto cut = requests_in(text, 1 + data[0] % 16);
    ZABD_ASSERT(whole.size() == cut.size());
    for (std::size_t i = 0; i < whole.size(); ++i) {
        ZABD_ASSERT(whole[i].method == cut[i].method && whole[i].path == cut[i].path && whole[i].query == cut[i].query);
        ZABD_ASSERT(whole[i].headers == cut[i].headers && whole[i].body == cut[i].body);
    }
    return 0;
}
