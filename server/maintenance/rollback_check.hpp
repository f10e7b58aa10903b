// Detects a stale data directory at the start, by comparing it with the end of the archive. If all members were rolled
// back, only the archive shows that zxids would be reused.
//
// Threads   The directory is read while the server loads its checkpoint, on a detached thread, because it may hang.
// Errors    A directory that cannot be read within two seconds is ignored. To list a bucket may take much longer, so only
//           highest_archived() does that, for up to a minute.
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
    /// Of any history, for zab::BootstrapOptions::archived.
    [[nodiscard]] Zxid highest_archived();
    /// The only voter cannot wait for a more up-to-date leader. So if it lags behind the archive, this returns
    /// ErrorKind::kUnsupported with advice.
    Result<void> check_sole_voter(const HardState& state, Zxid last);

private:
    void await_catalog();
    [[nodiscard]] Zxid highest_in_bucket() const;

    const Config& config_;
    std::chrono::steady_clock::time_point deadline_;
    std::future<std::shared_ptr<const backup::Catalog>> reading_;
    std::shared_ptr<const backup::Catalog> catalog_;
};

}  // namespace zabd::server
