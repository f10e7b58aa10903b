// What a core starts with.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "session/table.hpp"
#include "znode/apply.hpp"

#include <vector>

namespace zabd::core {

/// The state that was loaded from disk. The default is a new server, whose built-in nodes the checkpoint lacks.
struct Recovered {
    znode::State state;
    session::Table sessions;
    Zxid zxid;
    bool fresh = true;
    HardState hard_state{};
    Zxid log_begin{};                // records after it can be read from the log
    std::vector<Zxid> epoch_ends{};  // between log_begin and zxid: the last zxid of each epoch that is over
};

}  // namespace zabd::core
