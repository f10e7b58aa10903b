#include "core/look_ahead.hpp"

#include "core/request.hpp"
#include "wire/txns.hpp"

#include <algorithm>

namespace zabd::core {

void prefetch_for_requests(std::string_view frames, const znode::Tree& tree, const znode::Overlay& overlay) {
    znode::Prefetch nodes(tree);
    wire::Decoder stream(frames);
    while (const auto frame = stream.get_counted()) {
        wire::Decoder in(*frame);
        wire::RequestHeader header;
        wire::decode(in, header);
        const auto path = in.get_counted();
        if (path && path->starts_with('/')) nodes.add(*path, is_write(header.op) ? &overlay : nullptr);
        if (nodes.full()) break;
    }
    nodes.run();
}

void prefetch_for_deliveries(std::span<const zab::Output> outputs, const znode::Tree& tree) {
    outputs = outputs.first(std::min(outputs.size(), znode::Prefetch::kPathsMax));
    for (const auto& output : outputs)
        if (const auto* committed = std::get_if<zab::Deliver>(&output)) committed->txn.prefetch();
    znode::Prefetch nodes(tree);
    for (const auto& output : outputs) {
        const auto* committed = std::get_if<zab::Deliver>(&output);
        if (!committed) continue;
        wire::Decoder in(committed->txn.view());
        wire::TxnHeader header;
        wire::decode(in, header);
        if (const auto path = in.get_counted(); path && path->starts_with('/')) nodes.add(*path);
    }
    nodes.run();
}

}  // namespace zabd::core
