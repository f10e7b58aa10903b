// How far the archive has a starting server's history. If all members were rolled back, nothing else shows that zxids
// would be given out a second time.
//
// Threads   The directory is read while the server loads its checkpoint, on a thread that a hanging directory may keep.
// Errors    A directory that cannot be read within two seconds does not count.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "base/timeline.hpp"
#include "server/config/config.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <vector>

namespace zabd::backup {
class Catalog;
}

namespace zabd::server {

class RollbackCheck {
public:
    /// Begins to read. `config` must outlive the object.
    explicit RollbackCheck(const Config& config);

    /// For core::Options::archived. `last`: the zxid of the data.
    [[nodiscard]] std::vector<Branch> archived_branches(const HardState& state, Zxid last);
    /// A server that votes alone can wait for no better leader. ErrorKind::kUnsupported, with advice, if it is behind.
    Result<void> check_sole_voter(const HardState& state, Zxid last);

private:
    void await_catalog();

    const Config& config_;
    std::chrono::steady_clock::time_point deadline_;
    std::future<std::shared_ptr<const backup::Catalog>> reading_;
    std::shared_ptr<const backup::Catalog> catalog_;
};

}  // namespace zabd::server
