// A Configuration is one validated version of /zookeeper/config: the server lines, and the Membership that they define.
// A reconfig request produces the next version.
//
// Errors    ErrorKind::kBadConfig, in complete sentences.
#pragma once

#include "base/result.hpp"
#include "wire/server_lines.hpp"
#include "zab/membership.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {
struct ReconfigRequest;
}

namespace zabd::zab {

/// The voters, observers, groups and weights of any ensemble, also of one whose lines zabd itself would refuse.
Result<Membership> quorums_of(const wire::EnsembleLines& lines);
/// Like quorums_of(), but fails if zabd cannot run with these lines.
Result<Membership> membership_of(const wire::EnsembleLines& lines);

/// Whether each server can dial each other one, as far as the lines tell.
Result<void> check_hosts(const wire::EnsembleLines& lines);

struct Configuration {
    wire::EnsembleLines lines;
    Membership membership;
    std::string text;

    static Result<Configuration> of(const wire::EnsembleLines& lines);
    static Result<Configuration> parse(std::string_view text);
    [[nodiscard]] Zxid version() const { return lines.version; }
};

/// The membership after the request. The caller checks the request's expected version. ErrorKind::kMalformed: a leaving
/// server is not given by its number.
Result<Configuration> changed(const wire::EnsembleLines& members, const wire::ReconfigRequest& request, Zxid version);

/// The new members in a reconfig transaction, as text. nullopt: it is another transaction.
[[nodiscard]] std::optional<std::string_view> members_in_txn(std::string_view txn);

}  // namespace zabd::zab
