#include "client/answers.hpp"

#include "client/error.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <vector>

namespace zabd::client {
namespace {

// --- decoding of reply bodies: false if the bytes are invalid --------------------------------------------------------

template <class Record>
bool read(std::string_view body, Record& record) {
    wire::Decoder in(body);
    wire::decode(in, record);
    return !in.failed();
}

bool decode_body(std::string_view body, Created& created) {
    wire::PathStatReply reply;
    if (!read(body, reply)) return false;
    created.path = reply.path;
    created.stat = reply.stat;
    return true;
}

bool decode_body(std::string_view body, std::string& undecoded) {
    undecoded = body;
    return true;
}

bool decode_body(std::string_view body, Stat& stat) { return read(body, stat); }

bool decode_body(std::string_view body, NodeData& node) {
    wire::DataReply reply;
    if (!read(body, reply)) return false;
    node.data = reply.data.value_or("");
    node.stat = reply.stat;
    return true;
}

bool decode_body(std::string_view body, NullableData& node) {
    wire::DataReply reply;
    if (!read(body, reply)) return false;
    node.data = reply.data;
    node.stat = reply.stat;
    return true;
}

bool decode_body(std::string_view body, std::optional<Stat>& stat) { return read(body, stat.emplace()); }

bool decode_body(std::string_view body, Children& children) {
    wire::NamesStatReply reply;
    if (!read(body, reply)) return false;
    children.names.assign(reply.names.begin(), reply.names.end());
    children.stat = reply.stat;
    return true;
}

bool decode_body(std::string_view body, NodeAcl& acl) {
    wire::AclReply reply;
    if (!read(body, reply)) return false;
    acl.acl = std::move(reply.acl);
    acl.stat = reply.stat;
    return true;
}

bool decode_body(std::string_view body, std::int32_t& count) {
    wire::CountReply reply;
    const bool valid = read(body, reply);
    count = reply.count;
    return valid;
}

bool decode_body(std::string_view body, std::vector<std::string>& names) {
    wire::NamesReply reply;
    if (!read(body, reply)) return false;
    names.assign(reply.names.begin(), reply.names.end());
    return true;
}

bool decode_body(std::string_view body, std::vector<Id>& identities) {
    wire::WhoAmIReply reply;
    if (!read(body, reply)) return false;
    for (const auto& [scheme, user] : reply.identities) {
        identities.push_back({std::string(scheme), std::string(user)});
    }
    return true;
}

/// Calls `handle(op, in)` for each result up to the end mark.
bool for_each_result(std::string_view body, auto&& handle) {
    wire::Decoder in(body);
    for (;;) {
        wire::MultiHeader header;
        wire::decode(in, header);
        if (in.failed()) return false;
        if (header.done) return true;
        handle(header.op, in);
    }
}

std::error_code decode_error(wire::Decoder& in) {
    const auto code = in.get_int();
    return code == 0 ? std::error_code() : std::error_code(code, category());
}

bool decode_body(std::string_view body, std::vector<MultiResult>& results) {
    return for_each_result(body, [&](wire::OpCode op, wire::Decoder& in) {
        auto& result = results.emplace_back();
        switch (op) {
            case wire::OpCode::kError: result.error = decode_error(in); break;
            case wire::OpCode::kSetData: wire::decode(in, result.stat); break;
            case wire::OpCode::kDelete:
            case wire::OpCode::kCheck: break;
            case wire::OpCode::kCreate: wire::decode(in, result.path); break;  // servers before 3.8.2 send no Stat
            default: wire::decode(in, result.path); wire::decode(in, result.stat);
        }
    });
}

bool decode_body(std::string_view body, std::vector<MultiReadResult>& results) {
    return for_each_result(body, [&](wire::OpCode op, wire::Decoder& in) {
        auto& result = results.emplace_back();
        if (op == wire::OpCode::kError) {
            result.error = decode_error(in);
        } else if (op == wire::OpCode::kGetChildren) {
            wire::decode(in, result.names);
        } else {
            wire::DataReply reply;
            wire::decode(in, reply);
            result.data = reply.data.value_or("");
            result.stat = reply.stat;
        }
    });
}

// --- the error of a call, from the reply's error and its result ------------------------------------------------------

std::error_code outcome(std::error_code error, const auto& /*result*/) { return error; }

std::error_code outcome(std::error_code error, const std::optional<Stat>&) {
    return error == Errc::kNoNode ? std::error_code() : error;
}

std::error_code outcome(std::error_code error, const std::vector<MultiResult>& results) {
    const auto failed = error ? results.size() : failed_operation(results);
    return failed == results.size() ? error : results[failed].error;
}

void strip_chroot(std::string& path, const std::string& chroot) {
    if (chroot.empty() || !path.starts_with(chroot)) return;
    path.erase(0, chroot.size());
    if (path.empty()) path = "/";
}

template <class Result>
void strip_chroot_from(Result& result, const std::string& chroot) {
    if constexpr (std::is_same_v<Result, Created>) {
        strip_chroot(result.path, chroot);
    } else if constexpr (std::is_same_v<Result, std::vector<MultiResult>>) {
        for (auto& each : result) strip_chroot(each.path, chroot);
    } else if constexpr (std::is_same_v<Result, std::vector<std::string>>) {
        // The server compares text, so for chroot "/app" it also returns nodes below "/apple".
        std::erase_if(result,
                      [&](const auto& path) { return path.size() > chroot.size() && path[chroot.size()] != '/'; });
        for (auto& path : result) strip_chroot(path, chroot);
    }
}

}  // namespace

std::size_t failed_operation(const std::vector<MultiResult>& results) {
    const auto failed = std::ranges::find_if(
        results, [](const auto& result) { return result.error && result.error != Errc::kRuntimeInconsistency; });
    return static_cast<std::size_t>(failed - results.begin());
}

template <class Result>
std::error_code read_answer(std::error_code error, std::string_view body, const std::string& chroot, Result& result) {
    if (!error && !decode_body(body, result)) error = Errc::kMarshallingError;
    strip_chroot_from(result, chroot);
    return outcome(error, result);
}

template std::error_code read_answer(std::error_code, std::string_view, const std::string&, Created&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, Stat&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, NodeData&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, NullableData&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::optional<Stat>&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, Children&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, NodeAcl&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::int32_t&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::string&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::vector<std::string>&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::vector<Id>&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&, std::vector<MultiResult>&);
template std::error_code read_answer(std::error_code, std::string_view, const std::string&,
                                     std::vector<MultiReadResult>&);

}  // namespace zabd::client
