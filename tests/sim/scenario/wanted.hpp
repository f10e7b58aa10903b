// The commands for zabd.wantedMembersFile. The script stands in for the server's admin thread: it has the files, and a
// client makes the writes that core::next_wanted_step() asks for.
#pragma once

#include "tests/sim/scenario/scene.hpp"
#include "tests/sim/scenario/words.hpp"

namespace zabd::sim::scenario {

void set_wanted_files(Scene& scene, Words& words);
/// One round of the leader at which `client` is.
void follow_wanted_files(Scene& scene, Client& client);

}  // namespace zabd::sim::scenario
