#include "client/request_description.hpp"

#include "client/engine.hpp"
#include "client/error.hpp"

namespace zabd::client {
namespace {

using wire::OpCode;

/// The name of the client's function for this operation.
std::string function_of(OpCode op) {
    switch (op) {
        case OpCode::kCreate:
        case OpCode::kCreate2:
        case OpCode::kCreateContainer:
        case OpCode::kCreateTtl: return "create";
        case OpCode::kDelete: return "remove";
        case OpCode::kSetData: return "set";
        case OpCode::kGetData: return "get";
        case OpCode::kGetChildren2: return "children";
        case OpCode::kGetAcl: return "get_acl";
        case OpCode::kSetAcl: return "set_acl";
        case OpCode::kAuth: return "add_auth";
        case OpCode::kAddWatch: return "watch";
        case OpCode::kRemoveWatches: return "remove_watches";
        case OpCode::kGetAllChildrenNumber: return "count_descendants";
        case OpCode::kGetEphemerals: return "ephemerals";
        case OpCode::kMultiRead: return "multi_read";
        case OpCode::kWhoAmI: return "who_am_i";
        case OpCode::kCreateSession: return "connected";
        default: return std::string(wire::name_of(op));
    }
}

std::string subject_of(OpCode op, std::string path, const std::string& chroot) {
    if (path.empty()) return function_of(op);
    path.erase(0, chroot.size());
    return function_of(op) + ' ' + (path.empty() ? "/" : path);
}

/// Whether the cause may be that there was no connection, or no valid connection string.
bool may_lack_connection(std::error_code error) {
    return error == Errc::kNotSent || error == Errc::kOperationTimeout || error == Errc::kConnectionLoss ||
           error == Errc::kBadArguments;
}

std::string text_of(Millis time) {
    const bool whole = time.count() % 1000 == 0;
    return whole ? std::to_string(time.count() / 1000) + " s" : std::to_string(time.count()) + " ms";
}

std::string text_of_no_session(const RequestDescription& asked, const Engine& engine, std::error_code error) {
    const auto text = "no session with " + engine.servers();
    const auto cause = engine.connection_error();
    if (error == Errc::kBadArguments || (error == Errc::kAuthFailed && !cause.empty())) return text + ": " + cause;
    if (error != Errc::kOperationTimeout) return text + ": " + error.message();
    const auto time = " in " + text_of(engine.limit_of(asked.timeout));
    return text + time + ": " + (cause.empty() ? "no server has replied yet" : cause);
}

}  // namespace

std::string text_of(const RequestDescription& asked, const Engine* engine, std::error_code error,
                    std::optional<std::size_t> failed_operation) {
    if (engine && asked.op == OpCode::kCreateSession) return text_of_no_session(asked, *engine, error);
    const auto chroot = engine ? engine->chroot() : std::string();
    auto text = subject_of(asked.op, asked.path, chroot);
    if (failed_operation && *failed_operation < asked.operations.size()) {
        const auto& [op, path] = asked.operations[*failed_operation];
        text += ", operation " + std::to_string(*failed_operation + 1) + " of " +
                std::to_string(asked.operations.size()) + ", " + subject_of(op, path, chroot);
    }
    text += ": " + error.message();
    const auto cause = engine && may_lack_connection(error) ? engine->connection_error() : std::string();
    return cause.empty() ? text : text + " (no connection: " + cause + ")";
}

}  // namespace zabd::client
