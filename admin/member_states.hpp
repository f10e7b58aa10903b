// What all members say of themselves. Each sends its answer to the word hlth over the link between members; 0.3.0 sends
// that to srvr. Only members that do not answer there, such as ZooKeeper, are probed at their client ports.
#pragma once

#include "admin/services.hpp"
#include "ops/member_probes.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

class MemberStates {
public:
    /// From now on this server answers the others. `services` must outlive their questions.
    explicit MemberStates(Services& services);

    /// With this server. Without members that are silent on the link and whose client port is unknown.
    [[nodiscard]] boost::asio::awaitable<ops::Sightings> ask_all();

private:
    Services& services_;
    ops::MemberProbes probes_;
};

}  // namespace zabd::admin
