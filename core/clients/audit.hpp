// Reports changes for the audit log, if Options::audit is set: what clients asked for, who they were, and the result.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/context.hpp"
#include "core/outputs.hpp"
#include "znode/apply.hpp"

#include <span>
#include <string_view>

namespace zabd::core {

class Audit {
public:
    explicit Audit(const CoreView& core) : core_(core) {}

    /// The request did not become a transaction.
    void refused(const Client& client, wire::OpCode op, std::string_view body, wire::ErrorCode error, Outputs& out);
    /// `done` became the transaction that was applied just now. `results` are those of its operations. Requires Options::audit.
    void applied(const Client& client, const PendingRequest& done, Zxid zxid,
                 std::span<const znode::OperationResult> results, Outputs& out);
    /// The client's connection has gone: what it still waits for may happen or not.
    void abandoned(const Client& client, Outputs& out);

    /// Why a transaction came about without a request of a client here.
    struct Cause {
        bool ours = false;  // the session's client is connected to this server
        bool leads = false;
    };
    /// What the server did by itself, and the ephemerals that a session's end deleted. Each is reported by one server.
    void own(const Applied& applied, Cause act, Outputs& out);

private:
    /// The caller adds the outcome.
    Audited& report(const Client& client, wire::OpCode op, std::string_view path, Outputs& out) const;

    CoreView core_;
};

}  // namespace zabd::core
