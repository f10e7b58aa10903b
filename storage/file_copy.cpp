#include "storage/file_copy.hpp"

#include "base/text.hpp"
#include "storage/checkpoint/lmdb_head.hpp"
#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/draft.hpp"
#include "storage/log/salvage.hpp"
#include "storage/log/writer.hpp"
#include "storage/recovery.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

/// A checkpoint in the copy, or the empty tree.
struct CopiedBase {
    std::filesystem::path directory;  // empty: the empty tree
    Zxid zxid;
    Zxid reach;             // with the log
    CheckpointMeta meta{};  // once all its records have been checked
};

class CopyRebuild {
public:
    CopyRebuild(const Generations& generations, Generation copied, SalvagedLog log)
        : generations_(generations), copied_(copied), log_(std::move(log)) {}

    /// The intact one that leads furthest. nullopt: there is none.
    [[nodiscard]] Result<std::optional<CopiedBase>> choose_base() const {
        auto bases = ZABD_TRY(list_bases());
        std::ranges::stable_sort(bases, std::greater<>(), &CopiedBase::reach);
        const auto skip = [](const auto&...) { return Result<void>(); };
        for (const auto& base : bases) {
            if (log_.is_damaged_after(base.reach)) break;
            const auto checked = load(base, {.on_session = skip, .on_acl = skip, .on_node = skip});
            if (checked) return CopiedBase{base.directory, base.zxid, base.reach, *checked};
            if (!is_damage(checked.error())) return std::unexpected(checked.error());
        }
        return std::nullopt;
    }

    /// Writes the generation after the copied one. It is durable on return.
    [[nodiscard]] Result<void> write(const CopiedBase& base) const {
        Draft draft(generations_, copied_ + 1);
        if (!base.directory.empty()) ZABD_TRY(write_checkpoint(base, draft));
        const auto sealed = ZABD_TRY(draft.commit(base.zxid, {}, [](Generation) { return Result<void>(); }));
        return write_log(base.zxid, *sealed.log);
    }

private:
    [[nodiscard]] std::uint64_t identity() const { return generations_.checkpoint_options(copied_).identity; }

    [[nodiscard]] Result<std::vector<CopiedBase>> list_bases() const {
        const auto& layout = generations_.layout();
        const auto data = layout.checkpoint(copied_) / "data.mdb";
        const bool has_data = ZABD_TRY(generations_.files().exists(data));
        const auto restored = has_data ? restore_head(data) : Result<void>();
        if (!restored && !is_damage(restored.error())) return std::unexpected(restored.error());
        std::vector<CopiedBase> bases;
        const auto add = [&](const std::filesystem::path& directory) -> Result<bool> {
            const auto zxid = zxid_of_closed_checkpoint(directory, identity());
            if (!zxid && !is_damage(zxid.error())) return std::unexpected(zxid.error());
            if (zxid) bases.push_back({directory, *zxid, log_.intact_until(*zxid)});
            return zxid.has_value();
        };
        std::ignore = ZABD_TRY(add(layout.checkpoint(copied_)));
        const bool has_stable = ZABD_TRY(add(layout.stable_checkpoint(copied_)));
        // Only what the stable checkpoint reaches is known to cover the copy's start. Without it, segments must.
        const auto needed = has_stable ? bases.back().reach : log_.last() == Zxid{} ? kZxidUnknown : Zxid{};
        if (const auto reach = log_.intact_until({}); reach != Zxid{}) bases.push_back({{}, {}, reach});
        std::erase_if(bases, [&](const CopiedBase& base) { return base.reach < needed; });
        return bases;
    }

    [[nodiscard]] Result<CheckpointMeta> load(const CopiedBase& base, const CheckpointVisitor& visitor) const {
        if (base.directory.empty()) return CheckpointMeta{};
        const auto environment = ZABD_TRY(open_closed_checkpoint(base.directory));
        const auto meta = ZABD_TRY(load_checkpoint(*environment, identity(), visitor));
        return meta.value_or(CheckpointMeta{});
    }

    [[nodiscard]] Result<void> write_checkpoint(const CopiedBase& base, Draft& draft) const {
        const auto put = [&](const auto& fill) {
            StateImages images;
            images.zxid = base.zxid;
            images.digest = base.meta.digest;
            images.next_node = base.meta.next_node;
            fill(images);
            draft.put(std::move(images));
            return draft.write();
        };
        const auto on_session = [&](const SessionImage& session) {
            return put([&](StateImages& images) { images.sessions.push_back(session); });
        };
        const auto on_acl = [&](const AclImage& acl) {
            return put([&](StateImages& images) { images.acls.push_back(acl); });
        };
        const auto on_node = [&](const NodeRecord& node, Bytes data) {
            return put([&](StateImages& images) { images.nodes.push_back({node, false, true, std::move(data)}); });
        };
        ZABD_TRY(on_session({base.meta.highest_session, std::nullopt}));  // so that its id is not used again
        ZABD_TRY(load(base, {.on_session = on_session, .on_acl = on_acl, .on_node = on_node}));
        return {};
    }

    [[nodiscard]] Result<void> write_log(Zxid after, LogSegments& target) const {
        std::vector<LogRecord> batch;
        std::uint64_t bytes = 0;
        const auto append = [&]() -> Result<void> {
            if (target.rolls_for(batch)) {
                auto next = ZABD_TRY(build_segment(generations_.files(), target.next_plan()));
                target.adopt(std::move(next));
            }
            bytes = 0;
            return target.append(std::exchange(batch, {}));
        };
        ZABD_TRY(log_.replay(after, [&](const RecordView& record) {
            batch.push_back({.zxid = record.zxid, .txn = Bytes::copy_of(record.txn)});
            bytes += kRecordHeaderBytes + record.txn.size();
            return bytes < LogWriter::kBatchBytesMax ? Result<void>() : append();
        }));
        return append();
    }

    const Generations& generations_;
    Generation copied_;
    SalvagedLog log_;
};

}  // namespace

Result<void> rebuild_file_copy(const Generations& generations, const Report& report) {
    auto& files = generations.files();
    const auto hard_state = ZABD_TRY(open_hard_state(files, generations.layout()));
    auto state = hard_state->current();
    const auto options = generations.log_options(state.generation);
    const bool has_log = ZABD_TRY(files.exists(options.directory));
    if (!has_log) return {};
    const auto names = ZABD_TRY(files.list(options.directory));
    auto log = ZABD_TRY(SalvagedLog::read(files, options.directory, names, options.identity));
    const CopyRebuild rebuild(generations, state.generation, std::move(log));
    const auto base = ZABD_TRY(rebuild.choose_base());
    if (!base) return {};

    ZABD_TRY(generations.remove_others(state.generation));
    if (auto written = rebuild.write(*base); !written) {
        (void)generations.discard(state.generation + 1);
        return written;
    }
    ZABD_TRY(generations.mark_for_quarantine(state.generation));
    ++state.generation;
    ZABD_TRY(hard_state->save(state));
    // Otherwise each start that fails later, as for its configuration, would write another generation.
    ZABD_TRY(files.remove(generations.layout().running_mark()));
    if (report)
        report(generations.layout().home().string() +
               " is a file copy of a running or crashed server: it continues at zxid=" + hex(base->reach));
    return {};
}

}  // namespace zabd::storage
