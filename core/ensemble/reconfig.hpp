// The leader's answer to reconfig requests. It makes ZooKeeper's checks, in ZooKeeper's order. It also refuses
// lines that a server could not read, or with which it could not open its ports.
//
// Contract  Each request becomes one transaction: the new members, or an error.
// In turn   Nothing is proposed while the members change, so other requests wait meanwhile. A reconfig among them was
//           asked for during the change, and gets ReconfigInProgress even though the change is committed by now.
#pragma once

#include "core/context.hpp"
#include "core/outputs.hpp"
#include "core/proposer.hpp"

#include <string_view>

namespace zabd::core {

class Reconfigs {
public:
    explicit Reconfigs(const CoreContext& core) : core_(core) {}

    /// Requires that this server leads and may propose.
    void propose(const Asker& asker, std::string_view body, Outputs& out);
    /// Call it when all requests are handled that waited while nothing could be proposed.
    void note_requests_handled() { in_progress_ = in_progress_ && core_.zab().members().proposed(); }
    void stop_serving() { in_progress_ = false; }

private:
    CoreContext core_;
    bool in_progress_ = false;  // requests that are handled now came before the last reconfig was committed
};

}  // namespace zabd::core
