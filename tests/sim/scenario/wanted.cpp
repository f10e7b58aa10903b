#include "tests/sim/scenario/wanted.hpp"

#include "core/inspect/inspect.hpp"
#include "core/membership/wanted_step.hpp"
#include "tests/sim/operator.hpp"
#include "znode/wanted_path.hpp"

#include <algorithm>

namespace zabd::sim::scenario {
namespace {

void write_and_wait(Scene& scene, Client& client, wire::OpCode op, std::string_view path, std::string body,
                    std::string words) {
    client.ask({.op = op, .path = std::string(path), .body = std::move(body)}, std::move(words));
    scene.run_until(seconds(1), [&] { return client.idle(); });
}

}  // namespace

void set_wanted_files(Scene& scene, Words& words) {
    std::vector<ServerId> owners;
    while (!words.take("want")) owners.push_back(ServerId{static_cast<std::uint8_t>(words.number())});
    wire::EnsembleLines lines;
    while (!words.empty()) {
        const ServerId voter{static_cast<std::uint8_t>(words.number())};
        lines.servers[voter] = line_of(voter, false);
    }
    for (const auto owner : owners) scene.wanted_files()[owner] = lines;
}

void follow_wanted_files(Scene& scene, Client& client) {
    const auto leader = std::ranges::find_if(scene.servers(), [&](const auto& one) { return client.is_at(*one); });
    if (leader == scene.servers().end() || (*leader)->status().leader != (*leader)->id())
        throw BadWords("the client is not at a leader");
    const auto& inspector = (*leader)->core().inspect();
    const auto members = inspector.members().committed().lines;
    const auto path = znode::kWantedRecordPath;
    const auto stored = inspector.node(path, {});
    auto record = core::WantedRecord::parse(stored.node.data.view()).value_or(core::WantedRecord(members));
    record.follow(members);
    core::WantedFiles files{.voters = members.voters()};
    for (const auto voter : files.voters)
        if (scene.server(number(voter))->up()) files.files[voter] = scene.wanted_files()[voter];

    const auto step = core::next_wanted_step(members, record, files, scene.wanted_files()[(*leader)->id()]);
    if (!step.superseded.empty()) scene.tell("the leader " + step.superseded.substr(0, step.superseded.find('.', 25)));
    if (!step.outvoted.empty()) scene.tell(step.outvoted);
    const auto text = step.record.text();
    if (stored.error == wire::ErrorCode::kOk) {
        write_and_wait(scene, client, wire::OpCode::kSetData, path, wire::encoded(wire::SetDataRequest{path, text, -1}),
                       "");
    } else {
        const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
        const wire::CreateRequest create{path, text, open, {}};
        write_and_wait(scene, client, wire::OpCode::kCreate, path, wire::encoded(create), "");
    }
    if (step.changes.empty()) return scene.tell("no change");
    const auto& [server, line] = step.changes.front();
    Words words((line ? "add " : "remove ") + std::to_string(number(server)));
    const auto said = words.rest();
    auto request = request_in(words);
    write_and_wait(scene, client, request.op, request.path, std::move(request.body), said);
}

}  // namespace zabd::sim::scenario
