#include "core/membership/wanted_record.hpp"

#include "znode/wanted_path.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::string_view kRecordGap = "\n\n";

std::optional<wire::EnsembleServer> line_in(const wire::EnsembleLines& lines, ServerId server) {
    const auto found = lines.servers.find(server);
    return found == lines.servers.end() ? std::nullopt : std::optional(found->second);
}

std::set<ServerId> differing_servers(const wire::EnsembleLines& one, const wire::EnsembleLines& other) {
    std::set<ServerId> servers;
    for (const auto* lines : {&one, &other})
        for (const auto& [id, line] : lines->servers)
            if (line_in(one, id) != line_in(other, id)) servers.insert(id);
    return servers;
}

}  // namespace

std::optional<WantedRecord> WantedRecord::parse(std::string_view text) {
    const auto first = text.find(kRecordGap), last = text.rfind(kRecordGap);
    if (first == last) return std::nullopt;
    WantedRecord record(wire::readable_server_lines(text.substr(first, last - first)));
    record.asked_ = wire::readable_server_lines(text.substr(0, first));
    for (const auto item : wire::list_items(text.substr(last)))
        if (const auto server = wire::parse_server_number(item)) record.pending_.insert(*server);
    return record;
}

std::string WantedRecord::text() const {
    auto text = lines_text_of(asked_) + "\n" + config_text_of(seen_) + std::string(kRecordGap);
    for (const auto server : pending_) text += std::to_string(std::to_underlying(server)) + "\n";
    return text;
}

void WantedRecord::follow(const wire::EnsembleLines& members) {
    if (members == seen_) return;
    if (members.version.counter() == 0) asked_ = members;
    if (!is_progress(members)) pending_.clear();
    seen_ = members;
    drop_fulfilled();
}

/// A new voter joins as an observer first. The same lines under a new version mean that a step was taken back.
bool WantedRecord::is_progress(const wire::EnsembleLines& members) const {
    const auto changed = differing_servers(seen_, members);
    const auto is_step = [&](ServerId server) {
        auto asked = line_in(asked_, server);
        const auto line = line_in(members, server);
        if (asked && line && line->observer && !seen_.servers.contains(server)) asked->observer = true;
        return pending_.contains(server) && line == asked;
    };
    return !changed.empty() && std::ranges::all_of(changed, is_step);
}

void WantedRecord::accept(const WantedFiles& poll) {
    for (const auto& [voter, file] : poll.files) {
        for (const auto server : differing_servers(asked_, file)) {
            const auto line = line_in(file, server);
            if (!objection_to_change(poll, server, line).empty()) continue;
            asked_.servers.erase(server);
            if (line) asked_.servers.emplace(server, *line);
            pending_.insert(server);
        }
    }
    drop_fulfilled();
}

void WantedRecord::drop_fulfilled() {
    std::erase_if(pending_, [&](ServerId server) { return line_in(asked_, server) == line_in(seen_, server); });
}

bool WantedRecord::is_pending(ServerId server, const wire::EnsembleLines& file) const {
    return pending_.contains(server) && line_in(file, server) == line_in(asked_, server);
}

std::string WantedRecord::why_superseded(const wire::EnsembleLines& file) const {
    std::string names;
    for (const auto server : differing_servers(seen_, file))
        if (!pending_.contains(server) && line_in(file, server) == line_in(asked_, server))
            names += (names.empty() ? "" : ", ") + wire::server_key(server);
    if (names.empty() || file.servers.empty()) return {};
    return "does not change " + names +
           ", because a reconfig is newer than the files. Give every file the lines of zabctl config. To enforce the "
           "files instead, run zabctl delete " +
           std::string(znode::kWantedRecordPath);
}

}  // namespace zabd::core
