#include "net/http/parser.hpp"

#include "base/assert.hpp"
#include "base/number.hpp"
#include "base/text.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace zabd::http {
namespace {

namespace beast = boost::beast;

/// Joins repeated headers into a list (RFC 9110, 5.3). Returns false if this header must not repeat, because a proxy
/// may have used the other value.
bool add_header(const std::string& name, std::string_view value, Request& request) {
    const auto [header, first] = request.headers.try_emplace(name, value);
    if (first) return true;
    header->second.append(", ").append(value);
    return name != "host" && name != "content-length" && name != "content-type" && name != "authorization";
}

/// The path and query of a target in any form (RFC 9112, 3.2). The host of a whole URL replaces the Host header.
std::string origin_form(std::string target, Request& request) {
    if (target.starts_with('/')) return target;
    if (target == "*" && request.method == "OPTIONS") return "/";
    const auto scheme = lowered(target.substr(0, target.find("//")));
    if (!target.contains("//") || (scheme != "http:" && scheme != "https:")) return target;
    target.erase(0, scheme.size() + 2);
    const auto& host = request.headers["host"] = target.substr(0, target.find_first_of("/?#"));
    target.erase(0, host.size());
    return target.starts_with('/') ? target : '/' + target;
}

bool add_parameters(std::string_view query, decltype(Request::query)& parameters) {
    while (!query.empty()) {
        const auto item = take_until("&", query);
        if (item.empty()) continue;
        const auto equals = item.find('=');
        const auto name = percent_decoded(item.substr(0, equals), true);
        const auto value = percent_decoded(equals == item.npos ? "" : item.substr(equals + 1), true);
        if (!name || !value) return false;
        parameters.emplace(*name, *value);
    }
    return true;
}

}  // namespace

std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_blank) {
    std::string decoded;
    decoded.reserve(text.size());
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '%') {
            decoded.push_back(plus_is_blank && text[at] == '+' ? ' ' : text[at]);
            continue;
        }
        const auto byte = parse_number<std::uint8_t>(text.substr(at + 1, 2), 16);
        if (!byte || text.size() - at < 3) return std::nullopt;
        decoded.push_back(static_cast<char>(*byte));
        at += 2;
    }
    return decoded;
}

std::optional<std::string> Request::parameter(std::string_view name) const {
    const auto [first, last] = query.equal_range(name);
    return first == last ? std::nullopt : std::optional(first->second);
}

std::string_view Request::header(std::string_view lower_case_name) const {
    const auto found = headers.find(lower_case_name);
    return found == headers.end() ? std::string_view{} : std::string_view{found->second};
}

struct Parser::Impl {
    explicit Impl(const Limits& limits) {
        ZABD_ASSERT(limits.head_bytes_max < std::numeric_limits<std::uint32_t>::max());
        parser.header_limit(static_cast<std::uint32_t>(limits.head_bytes_max + 1));
        parser.body_limit(boost::none);  // feed_body() checks it
        parser.on_chunk_header(check_extensions);
    }

    /// Beast allows a line feed inside quotes, where a proxy may see the end of the line.
    static inline auto check_extensions = [](std::uint64_t, beast::string_view text, beast::error_code& error) {
        if (text.find('\n') != text.npos) error = beast::http::error::bad_chunk_extension;
    };
    beast::http::request_parser<beast::http::buffer_body> parser;
};

Parser::Parser(Limits limits) : impl_(std::make_unique<Impl>(limits)), limits_(limits) {}

Parser::~Parser() = default;

Parser::State Parser::refuse(unsigned status, std::string_view why) {
    refusal_ = {.status = status, .why = why};
    return state_ = State::kRefused;
}

bool Parser::has_begun() const { return impl_->parser.got_some(); }

Parser::State Parser::next() {
    ZABD_ASSERT(state_ == State::kComplete);
    impl_ = std::make_unique<Impl>(limits_);
    state_ = State::kHead;
    request_ = {};
    head_ = {};
    framing_bytes_ = decoded_bytes_ = 0;
    return feed({});
}

Parser::State Parser::feed(std::string_view bytes) {
    unparsed_.append(bytes);
    if (state_ == State::kHead) parse_head();
    return state_ == State::kBody ? feed_body({}, request_.body, limits_.body_bytes_max) : state_;
}

Parser::State Parser::parse_head() {
    // Empty lines may precede a request (RFC 9112, 2.2).
    auto taken = has_begun() ? 0 : std::min(unparsed_.find_first_not_of("\r\n"), unparsed_.size());
    beast::error_code error;
    taken += impl_->parser.put(boost::asio::buffer(unparsed_) + taken, error);
    unparsed_.erase(0, taken);
    framing_bytes_ += taken;
    // Beast's own limit counts anew in each call.
    const bool incomplete = error == beast::http::error::need_more || error == beast::http::error::header_limit;
    if (framing_bytes_ + (incomplete ? unparsed_.size() : 0) > limits_.head_bytes_max)
        return refuse(431, "the head of the request is too large");
    if (incomplete) return state_;
    if (error == beast::http::error::bad_version) return refuse(505, "only HTTP/1.0 and HTTP/1.1 are supported");
    if (error) return refuse(400, "this is not a valid HTTP/1.1 request");
    framing_bytes_ = 0;
    return examine_head();
}

Parser::State Parser::feed_body(std::string_view bytes, std::string& body, std::uint64_t bytes_max) {
    ZABD_ASSERT(state_ == State::kBody);
    auto& parser = impl_->parser;
    unparsed_.append(bytes);
    std::string_view input = unparsed_;
    // Beast 1.81 fails an assertion if it sees the start of the shortest chunked body twice.
    if (parser.chunked() && decoded_bytes_ == 0 && input.starts_with("0\r\n") && input.size() < 5) return state_;
    std::string decoded(parser.is_done() ? 0 : input.size(), '\0');
    auto& space = parser.get().body() = {decoded.data(), decoded.size()};
    for (beast::error_code error; !error && !input.empty() && !parser.is_done();) {
        const auto space_before = space.size;
        const auto taken = parser.put(boost::asio::buffer(input), error);
        input.remove_prefix(taken);
        framing_bytes_ = space.size == space_before ? framing_bytes_ + taken : 0;
        const bool incomplete = error == beast::http::error::need_more;
        if ((error && !incomplete) || framing_bytes_ + (incomplete ? input.size() : 0) > limits_.head_bytes_max)
            return refuse(400, "the chunks of the body are malformed");
    }
    body.append(decoded, 0, decoded.size() - space.size);
    decoded_bytes_ += decoded.size() - space.size;
    std::string(input).swap(unparsed_);  // a waiting request keeps no buffer
    if (known_body_bytes() > bytes_max) return refuse(413, "the body of the request is too large");
    if (parser.is_done()) state_ = State::kComplete;
    return state_;
}

Parser::State Parser::examine_head() {
    const auto& message = impl_->parser.get();
    for (const auto& field : message) {
        const auto name = lowered({field.name_string().data(), field.name_string().size()});
        if (!add_header(name, {field.value().data(), field.value().size()}, request_))
            return refuse(400, "Host, Authorization, Content-Type or Content-Length occurs twice");
    }
    request_.method = std::string(message.method_string());
    head_.is_head = request_.method == "HEAD";
    head_.accepts_chunks = message.version() >= 11;
    if (head_.accepts_chunks && !request_.headers.contains("host")) return refuse(400, "the Host header is missing");
    const auto target = origin_form(std::string(message.target()), request_);
    if (!target.starts_with('/') || target.find('#') != target.npos)
        return refuse(400, "the request target must be a URL, or a path that begins with /");
    const auto question = target.find('?');
    const auto path = percent_decoded(std::string_view{target}.substr(0, question));
    if (!path || path->find('\0') != path->npos) return refuse(400, "the path has an invalid % escape or a NUL");
    request_.path = *path;
    if (question != target.npos && !add_parameters(std::string_view{target}.substr(question + 1), request_.query)) {
        return refuse(400, "the query has an invalid % escape");
    }
    return examine_framing();
}

Parser::State Parser::examine_framing() {
    request_.chunked = request_.headers.contains("transfer-encoding");
    if (request_.chunked) {
        const auto codings = lowered(trimmed(request_.header("transfer-encoding"), ", \t"));
        if (!head_.accepts_chunks || request_.headers.contains("content-length") || !codings.ends_with("chunked"))
            return refuse(400, "Transfer-Encoding needs HTTP/1.1, chunked as the last coding, and no Content-Length");
        if (codings != "chunked") return refuse(501, "the only supported transfer coding is chunked");
    }
    request_.body_bytes = head_.content_length = impl_->parser.content_length().value_or(0);
    request_.body_bytes_max = limits_.body_bytes_max;
    if (request_.chunked != impl_->parser.chunked()) return refuse(400, "Transfer-Encoding is ambiguous");
    head_.keep_alive = impl_->parser.keep_alive();
    head_.is_bare = std::ranges::none_of(std::array{"connection", "user-agent", "accept-encoding"},
                                         [this](const char* name) { return request_.headers.contains(name); });
    impl_->parser.get().clear();  // the request has its own copy of the headers
    if (const auto expected = trimmed(request_.header("expect"), ", \t"); !expected.empty()) {
        if (lowered(expected) != "100-continue") return refuse(417, "the only supported expectation is 100-continue");
        head_.continue_wanted = head_.accepts_chunks;
    }
    return state_ = State::kBody;
}

Request Parser::take_request() {
    ZABD_ASSERT(state_ == State::kBody || state_ == State::kComplete);
    return std::move(request_);
}

}  // namespace zabd::http
