// How the shells for storage and peers pass inputs to the core.
//
// Threads   the core thread only.
#pragma once

#include "core/core.hpp"

namespace zabd::server {

class CoreFeed {
public:
    /// Passes one input to the core, as part of the open batch. Begins a batch if none is open.
    virtual void submit(const core::Input& input) = 0;
    /// Ends the batch: executes the core's outputs, and flushes the log. Do not call it while outputs are being
    /// executed, nor while a client's frame or four-letter word is being handled.
    virtual void finish_batch() = 0;
    /// Only executes the core's outputs, and writes to no socket. So it may be called while a four-letter word is being
    /// handled.
    virtual void execute_outputs() = 0;
    /// The log must keep its records after this zxid, because a learner needs them (Inspector::log_needed).
    [[nodiscard]] virtual Zxid log_needed() const = 0;

protected:
    ~CoreFeed() = default;
};

}  // namespace zabd::server
