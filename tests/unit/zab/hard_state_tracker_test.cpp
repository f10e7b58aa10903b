#include "zab/hard_state_tracker.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("members are on disk when their save is, whatever was asked for later", "[zab][disk]") {
    const auto file = Configuration::parse("server.1=a:1:2\nserver.2=b:1:2\n").value();
    const Options options{.membership = file.membership, .config_text = file.text, .reconfig_enabled = true};
    ConfigurationTracker members(options, "");
    HardStateTracker hard_state(options, {}, members);
    Outputs out;
    hard_state.accept_epoch(1, {}, {}, out);
    members.learn(members.first_version(start_of(1)));
    hard_state.save_members(out);
    hard_state.accept_epoch(2, {}, {}, out);
    hard_state.finish_save();
    CHECK(hard_state.saving_members());
    hard_state.finish_save();
    CHECK_FALSE(hard_state.saving_members());
    CHECK(hard_state.saving());
}

}  // namespace
}  // namespace zabd::zab
