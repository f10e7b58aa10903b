#include "net/http/parser.hpp"

#include "base/assert.hpp"
#include "base/number.hpp"
#include "base/text.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::admin::http {
namespace {

namespace beast = boost::beast;

Parser::Refusal refusal_of(const boost::beast::error_code& error) {
    if (error == beast::http::error::header_limit) return {431, "the head of the request is too large"};
    if (error == beast::http::error::bad_version) return {505, "only HTTP/1.0 and HTTP/1.1 are supported"};
    return {400, "this is not a valid HTTP/1.1 request"};
}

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
    if (target == "*" && request.method == "OPTIONS") return "/";
    const auto scheme = lowered(target.substr(0, target.find("//")));
    if (!target.contains("//") || (scheme != "http:" && scheme != "https:")) return target;
    target.erase(0, scheme.size() + 2);
    const auto& host = request.headers["host"] = target.substr(0, target.find_first_of("/?#"));
    target.erase(0, host.size());
    return target.starts_with('/') ? target : '/' + target;
}

bool add_parameters(std::string_view query, std::multimap<std::string, std::string>& parameters) {
    while (!query.empty()) {
        const auto item = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(query.size(), item.size() + 1));
        if (item.empty()) continue;
        const auto equals = item.find('=');
        const auto name = percent_decoded(item.substr(0, equals), true);
        const auto value = percent_decoded(equals == item.npos ? "" : item.substr(equals + 1), true);
        if (!name || !value) return false;
        parameters.emplace(*name, *value);
    }
    return true;
}

int digit(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    if (c >= 'A' && c <= 'F') return c - 'A' + 10;
    return -1;
}

}  // namespace

BodyDecoder::BodyDecoder(std::optional<std::uint64_t> length)
    : data_bytes_left_(length.value_or(0)), next_(length ? Line::kNone : Line::kChunkSize) {}

bool BodyDecoder::feed(std::string_view bytes, std::string& body) {
    while (!bytes.empty() && !done()) {
        if (const auto data = bytes.substr(0, std::min<std::uint64_t>(data_bytes_left_, bytes.size())); !data.empty()) {
            body.append(data);
            bytes.remove_prefix(data.size());
            data_bytes_left_ -= data.size();
            decoded_bytes_ += data.size();
            framing_bytes_ = 0;
            continue;
        }
        if (++framing_bytes_ > kFramingBytesMax) return false;
        line_ += bytes.front();
        bytes.remove_prefix(1);
        if (line_.ends_with('\n') && !parse_line(std::exchange(line_, {}))) return false;
    }
    return true;
}

bool BodyDecoder::parse_line(std::string_view line) {
    if (!line.ends_with("\r\n")) return false;
    line.remove_suffix(2);
    if (line.contains('\r')) return false;
    if (next_ == Line::kTrailer) {
        if (line.empty()) next_ = Line::kNone;
        return true;
    }
    if (next_ == Line::kChunkEnd) {
        next_ = Line::kChunkSize;
        return line.empty();
    }
    const auto size = take_number<std::uint64_t>(line, 16);
    const auto extensions = trimmed(line);
    if (!size || !(extensions.empty() || extensions.starts_with(';'))) return false;
    data_bytes_left_ = *size;
    next_ = *size == 0 ? Line::kTrailer : Line::kChunkEnd;
    return true;
}

std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_blank) {
    std::string decoded;
    decoded.reserve(text.size());
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '%') {
            decoded.push_back(plus_is_blank && text[at] == '+' ? ' ' : text[at]);
            continue;
        }
        if (text.size() - at < 3) return std::nullopt;
        const int high = digit(text[at + 1]);
        const int low = digit(text[at + 2]);
        if (high < 0 || low < 0) return std::nullopt;
        decoded.push_back(static_cast<char>(high * 16 + low));
        at += 2;
    }
    return decoded;
}

std::optional<std::string> Request::parameter(std::string_view name) const {
    const auto [first, last] = query.equal_range(std::string(name));
    return first == last ? std::nullopt : std::optional(first->second);
}

std::string_view Request::header(std::string_view lower_case_name) const {
    const auto found = headers.find(std::string(lower_case_name));
    return found == headers.end() ? std::string_view{} : std::string_view{found->second};
}

struct Parser::Impl {
    beast::http::request_parser<beast::http::empty_body> parser;  // gets only the head
    std::string unparsed;           // an incomplete line that the Beast parser did not accept yet
    std::size_t skipped_bytes = 0;  // of empty lines before the request (RFC 9112, 2.2)
};

Parser::Parser(Limits limits) : impl_(std::make_unique<Impl>()), limits_(limits) {
    ZABD_ASSERT(limits.head_bytes_max <= std::numeric_limits<std::uint32_t>::max());
    impl_->parser.header_limit(static_cast<std::uint32_t>(limits.head_bytes_max));
    impl_->parser.body_limit(boost::none);  // feed_body() checks it
}

Parser::~Parser() = default;

Parser::State Parser::refuse(unsigned status, std::string_view why) {
    refusal_ = {.status = status, .why = why};
    return state_ = State::kRefused;
}

Parser::State Parser::feed(std::string_view bytes) {
    auto& [parser, unparsed, skipped_bytes] = *impl_;
    for (; !parser.got_some() && (bytes.starts_with('\r') || bytes.starts_with('\n')); bytes.remove_prefix(1))
        if (++skipped_bytes > limits_.head_bytes_max) return refuse(431, "the head of the request is too large");
    unparsed.append(bytes);
    while (state_ == State::kHead) {
        boost::beast::error_code error;
        const auto taken = parser.put(boost::asio::buffer(unparsed), error);
        unparsed.erase(0, taken);
        if (error == beast::http::error::need_more) {
            // Beast's limit counts complete lines only.
            if (!parser.is_header_done() && unparsed.size() > limits_.head_bytes_max) {
                return refuse(431, "the head of the request is too large");
            }
            if (taken == 0 || unparsed.empty()) return state_;
            continue;
        }
        if (error) {
            const auto refusal = refusal_of(error);
            return refuse(refusal.status, refusal.why);
        }
        if (parser.is_header_done()) examine_head();
        if (unparsed.empty()) break;
    }
    if (state_ != State::kBody) return state_;
    return feed_body(std::exchange(unparsed, {}), request_.body, limits_.body_bytes_max);
}

Parser::State Parser::feed_body(std::string_view bytes, std::string& body, std::uint64_t bytes_max) {
    ZABD_ASSERT(state_ == State::kBody);
    if (!body_.feed(bytes, body)) return refuse(400, "the chunks of the body are malformed");
    if (known_body_bytes() > bytes_max) return refuse(413, "the body of the request is too large");
    if (body_.done()) state_ = State::kComplete;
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
    is_head_ = request_.method == "HEAD";
    accepts_chunks_ = message.version() >= 11;
    if (accepts_chunks_ && !request_.headers.contains("host")) return refuse(400, "the Host header is missing");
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
        if (!accepts_chunks_ || request_.headers.contains("content-length") || !codings.ends_with("chunked"))
            return refuse(400, "Transfer-Encoding needs HTTP/1.1, chunked as the last coding, and no Content-Length");
        if (codings != "chunked") return refuse(501, "the only supported transfer coding is chunked");
    }
    request_.body_bytes = content_length_ = impl_->parser.content_length().value_or(0);
    request_.body_bytes_max = limits_.body_bytes_max;
    body_ = BodyDecoder(request_.chunked ? std::nullopt : std::optional(content_length_));
    if (const auto expected = trimmed(request_.header("expect"), ", \t"); !expected.empty()) {
        if (lowered(expected) != "100-continue") return refuse(417, "the only supported expectation is 100-continue");
        continue_wanted_ = accepts_chunks_;
    }
    return state_ = State::kBody;
}

Request Parser::take_request() {
    ZABD_ASSERT(state_ == State::kBody || state_ == State::kComplete);
    return std::move(request_);
}

}  // namespace zabd::admin::http
