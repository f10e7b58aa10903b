#include "core/full_state.hpp"

#include "znode/path.hpp"

#include <utility>

namespace zabd::core {

void visit_full_state(const znode::State& state, const session::Table& sessions, Zxid zxid,
                      const ImagesVisitor& visit) {
    const auto& tree = state.tree;
    const auto begun = [&] {
        StateImages images;
        images.zxid = zxid;
        images.digest = tree.digest();
        images.next_node = tree.next_id();
        return images;
    };
    auto images = begun();
    images.acls = state.acls.images();
    for (const auto& [session, timeout] : sessions.all())
        images.sessions.push_back(SessionImage::open(session, static_cast<std::int32_t>(timeout.count()),
                                                     sessions.has_zookeeper_password(session)));
    // A checkpoint remembers the highest id that it has seen, so that the id is not given again.
    for (const auto& [server, session] : sessions.highest())
        if (session != SessionId::kNone && !sessions.is_open(session))
            images.sessions.push_back({session, std::nullopt});
    std::uint64_t bytes = 0;
    tree.for_each_in_subtree(*tree.find(znode::kRootPath), [&](const znode::Node& node) {
        if (bytes >= kImageBytesPerPart) {
            visit(std::exchange(images, begun()));
            bytes = 0;
        }
        images.nodes.push_back({.record = tree.record_of(node), .data_changed = true, .data = node.data});
        bytes += sizeof(NodeImage) + images.nodes.back().record.name.size() + node.data.size();
    });
    visit(std::move(images));
}

}  // namespace zabd::core
