#include "core/membership/wanted_quorum.hpp"

#include <cstddef>

namespace zabd::core {

std::string objection_to_change(const WantedFiles& poll, ServerId server,
                                const std::optional<wire::EnsembleServer>& line) {
    const auto asks_for_it = [&](const wire::EnsembleLines& file) {
        const auto found = file.servers.find(server);
        return found == file.servers.end() ? !line && !file.servers.empty() : line == found->second;
    };
    std::size_t agreeing = 0;
    std::string others;
    for (const auto voter : poll.voters) {
        if (poll.abstaining.contains(voter)) continue;
        const auto file = poll.files.find(voter);
        if (file != poll.files.end() && asks_for_it(file->second)) {
            ++agreeing;
            continue;
        }
        const auto* reason = file == poll.files.end()       ? " does not answer"
                             : file->second.servers.empty() ? " has no valid file"
                                                            : " has other lines";
        others += (others.empty() ? "" : ", ") + wire::server_key(voter) + reason;
    }
    if (2 * agreeing > poll.files.size() && 2 * (agreeing + poll.abstaining.size()) > poll.voters.size()) return {};
    return "no quorum of the voters asks for that: " + others + ". Give all members the same file";
}

}  // namespace zabd::core
