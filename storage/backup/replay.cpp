#include "storage/backup/replay.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

#include <ranges>

namespace zabd::backup {

Replay::Replay(Filter filter) : filter_(std::move(filter)), state_(std::make_unique<core::ImportedState>()) {
    state_->load({}, {}, {});
}

Result<void> Replay::read(const Catalog& catalog, const Name& name, Zxid up_to) {
    auto reader = ZABD_TRY(catalog.reader(name));
    return read(reader, catalog.address_of(name), up_to);
}

Result<void> Replay::read(FileReader& reader, const std::string& address, Zxid up_to) {
    header_ = reader.header();
    const auto name = Name::of(header_);
    const auto on_transaction = [&](const Transaction& transaction) {
        ended_ = transaction.header.zxid > up_to;
        return ended_ ? Result<void>() : apply(transaction);
    };
    auto read = name.kind == Kind::kBase ? read_base(reader) : reader.read({.on_transaction = on_transaction});
    if (!read || !unfiltered_ || zxid_seen_ != name.zxid || header_.stale) return read;

    const auto digest = state_->state().tree.digest();
    const auto expected = static_cast<std::uint64_t>(header_.to.digest);
    if (digest == expected) return {};
    return failure(ErrorKind::kCorrupt, fmt::format("{}: leads to a tree with the digest {:x}, but the server had {:x}",
                                                    address, digest, expected));
}

Result<void> Replay::read_to(const HistoryChain& chain, Zxid target) {
    const auto* const history = chain.history_of(target);
    if (history == nullptr) return std::unexpected(chain.not_covered({.zxid = target}));
    std::optional<Name> first_skipped;
    const auto without_base = [&](std::string_view more) {
        auto error = chain.with_remedy(skipped_bases_.front(), *first_skipped, target);
        error.where += more;
        return std::unexpected(std::move(error));
    };
    for (const auto& base : history->names | std::views::reverse) {
        if (base.kind != Kind::kBase || base.zxid > target) continue;
        auto loaded = read(chain.catalog(), base);
        if (!loaded && !storage::is_damage(loaded.error()) && loaded.error().code != ErrorKind::kIo) return loaded;
        if (!loaded) {
            skipped_bases_.push_back(std::move(loaded.error()));
            if (!first_skipped) first_skipped = base;
            continue;
        }
        if (header_.stale && base.zxid != target) continue;
        auto followed = read_logs(chain, target);
        if (followed && (zxid_seen_ == target || ended_)) return followed;
        if (first_skipped && (followed || followed.error().code == ErrorKind::kIo))
            return without_base(". Without it, the last state is zxid=" + hex(zxid_seen_));
        if (followed) return std::unexpected(chain.gap_error(zxid_seen_, target));
        if (followed.error().code == ErrorKind::kCorrupt && zxid_seen_ < target)
            followed.error().where += ". The last recoverable state is zxid=" + hex(zxid_seen_);
        if (followed.error().code == ErrorKind::kIo && zxid_seen_ < target)
            followed.error().where +=
                ". Try again when it can be read. The files before it end with zxid=" + hex(zxid_seen_);
        return followed;
    }
    return first_skipped ? without_base("") : std::unexpected(chain.not_covered({.zxid = target}));
}

Result<void> Replay::read_to_end(const HistoryChain& chain) { return read_logs(chain, kZxidUnknown); }

Result<void> Replay::read_logs(const HistoryChain& chain, Zxid target) {
    ended_ = false;
    return chain.follow(
        {.zxid = [this] { return zxid_seen_; },
         .done = [&] { return zxid_seen_ >= target || ended_; },
         .read = [&](const Name& log, Zxid branch) { return read(chain.catalog(), log, std::min(branch, target)); },
         .goal = target});
}

Result<void> Replay::read_base(FileReader& reader) {
    state_ = std::make_unique<core::ImportedState>();
    unfiltered_ = !filter_.node;
    zxid_seen_ = header_.to.zxid;
    time_ms_ = header_.to.time_ms;
    const auto expect = [this](bool fits) -> Result<void> {
        if (fits) return {};
        return failure(ErrorKind::kCorrupt, Name::of(header_).text() + ": its nodes do not form a tree");
    };
    const auto on_element = [&](wire::SnapshotElement&& element) -> Result<void> {
        const auto* node = std::get_if<wire::SnapshotNode>(&element);
        const auto wanted = ZABD_TRY(node != nullptr && filter_.node ? filter_.node(*node) : true);
        return expect(!wanted || state_->add(std::move(element)));
    };
    // A checkpoint may lag far behind, so most of a base may be transactions.
    const auto on_transaction = [this](const Transaction& transaction) -> Result<void> {
        const auto wanted = ZABD_TRY(filter_.node && filter_.transaction ? filter_.transaction(transaction) : true);
        return wanted ? replay(transaction) : Result<void>();
    };
    return reader.read({.on_element = on_element,
                        .on_state = [&] { return expect(state_->load(header_.from.zxid)); },
                        .on_transaction = on_transaction});
}

Result<void> Replay::apply(const Transaction& transaction) {
    if (transaction.header.zxid <= zxid_seen_) return {};
    const auto wanted = ZABD_TRY(filter_.transaction ? filter_.transaction(transaction) : true);
    zxid_seen_ = transaction.header.zxid;
    time_ms_ = transaction.header.time_ms;
    unfiltered_ = unfiltered_ && wanted;
    return wanted ? replay(transaction) : Result<void>();
}

Result<void> Replay::replay(const Transaction& transaction) {
    if (state_->replay(transaction.header, transaction.body)) return {};
    return failure(ErrorKind::kCorrupt, "cannot decode transaction " + hex(transaction.header.zxid) +
                                            ": was it written by a newer version?");
}

}  // namespace zabd::backup
