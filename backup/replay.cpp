#include "backup/replay.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

namespace zabd::backup {

Replay::Replay(Filter filter) : filter_(std::move(filter)), state_(std::make_unique<core::ImportedState>()) {
    state_->load({}, {}, {});
}

Result<void> Replay::read(const Catalog& catalog, const Name& name) {
    auto reader = catalog.reader(name);
    if (!reader) return std::unexpected(reader.error());
    header_ = reader->header();
    const auto on_transaction = [this](const Transaction& transaction) { return apply(transaction); };
    auto read = name.kind == Kind::kBase ? read_base(*reader) : reader->read({.on_transaction = on_transaction});
    if (!read || !whole_ || zxid_seen_ != name.zxid) return read;

    const auto digest = state_->state().tree.digest();
    const auto expected = static_cast<std::uint64_t>(header_.to.digest);
    if (digest == expected) return {};
    return failure(ErrorKind::kDamaged, fmt::format("{}: leads to a tree with the digest {:x}, but the server had {:x}",
                                                    catalog.files().at(name).string(), digest, expected));
}

Result<void> Replay::read_base(FileReader& reader) {
    state_ = std::make_unique<core::ImportedState>();
    whole_ = !filter_.node;
    zxid_seen_ = header_.to.zxid;
    const auto expect = [this](bool fits) -> Result<void> {
        if (fits) return {};
        return failure(ErrorKind::kDamaged, Name::of(header_).text() + ": its nodes do not form a tree");
    };
    const auto on_element = [&](wire::SnapshotElement&& element) -> Result<void> {
        const auto* node = std::get_if<wire::SnapshotNode>(&element);
        const auto wanted = node != nullptr && filter_.node ? filter_.node(*node) : true;
        if (!wanted) return std::unexpected(wanted.error());
        return expect(!*wanted || state_->take(std::move(element)));
    };
    return reader.read({.on_element = on_element,
                        .on_state = [&] { return expect(state_->load(header_.from.zxid)); },
                        .on_transaction = [this](const Transaction& transaction) { return replay(transaction); }});
}

Result<void> Replay::apply(const Transaction& transaction) {
    if (transaction.header.zxid <= zxid_seen_) return {};
    const auto wanted = filter_.transaction ? filter_.transaction(transaction) : true;
    if (!wanted) return std::unexpected(wanted.error());
    zxid_seen_ = transaction.header.zxid;
    whole_ = whole_ && *wanted;
    return *wanted ? replay(transaction) : Result<void>();
}

Result<void> Replay::replay(const Transaction& transaction) {
    if (state_->replay(transaction.header, transaction.body)) return {};
    return failure(ErrorKind::kDamaged, "cannot decode transaction " + hex(transaction.header.zxid) +
                                            ": was it written by a newer version?");
}

Result<Loaded> load(const Catalog& catalog, const Target& target) {
    const auto chain = catalog.chain_to(target);
    if (!chain) return std::unexpected(chain.error());
    auto time_ms = chain->front().time_ms;
    bool passed = false;  // stays, although a later leader's clock may be behind
    Replay replay({.transaction = [&](const Transaction& next) {
        passed = passed || target.is_before(next.header.zxid, next.header.time_ms);
        if (!passed) time_ms = next.header.time_ms;
        return !passed;
    }});
    for (const auto& name : *chain) {
        if (auto read = replay.read(catalog, name); !read) return std::unexpected(read.error());
    }
    // A transaction gets its time before it is applied, so it may be in a later file.
    for (auto name = catalog.log_after(chain->back()); name && target.time_ms && !passed;
         name = catalog.log_after(*name)) {
        if (auto read = replay.read(catalog, *name); !read) return std::unexpected(read.error());
    }
    return Loaded{replay.release(), time_ms, replay.header().members};
}

}  // namespace zabd::backup
