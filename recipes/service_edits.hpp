// What others write into the node of an announced instance, and what its owner makes of that.
//
// Effects   none.
//
// - An operator drains an instance by writing "enabled": false. That stays in all that the owner writes, also in a new
//   node, until somebody else enables the instance again.
// - A second copy with the same id writes its own address into our node, if it uses Curator. The owner restores it.
// - Any other edit, such as that of the payload, lasts until the owner's next write.
#pragma once

#include <optional>
#include <string>

namespace zabd::recipes {

class ServiceEdits {
public:
    /// The data to send for `wanted`. Whether the node got them is in doubt until applied() or observe().
    [[nodiscard]] std::string outgoing(const std::string& wanted);
    void applied();
    /// Takes the node's data after a write that was not confirmed as ours. False: they must be restored.
    [[nodiscard]] bool observe(std::string data);

private:
    std::string known_;  // the node's data
    std::optional<std::string> in_doubt_;
    bool drained_ = false;
};

}  // namespace zabd::recipes
