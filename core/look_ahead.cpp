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

void prefetch_for_transactions(const Unapplied& transactions, const znode::Tree& tree) {
    const auto& queue = transactions.queue();
    const auto count = std::min(queue.size(), znode::Prefetch::kPathsMax);
    for (std::size_t i = 0; i < count; ++i) queue[i].txn.prefetch();
    znode::Prefetch nodes(tree);
    for (std::size_t i = 0; i < count; ++i) {
        wire::Decoder in(queue[i].txn.view());
        wire::TxnHeader header;
        wire::decode(in, header);
        if (const auto path = in.get_counted(); path && path->starts_with('/')) nodes.add(*path);
    }
    nodes.run();
}

}  // namespace zabd::core
