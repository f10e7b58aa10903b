#include "server/maintenance/scrubber.hpp"

#include "base/text.hpp"
#include "core/imported_state.hpp"
#include "server/data/data_access.hpp"
#include "server/data/storage_shell.hpp"
#include "server/system/corruption_advice.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/file_stream.hpp"
#include "storage/disk/file.hpp"

#include <cerrno>
#include <system_error>
#include <unordered_set>

namespace zabd::server {
namespace {

class DivergedNodes {
public:
    explicit DivergedNodes(const core::ImportedState& former) : tree_(former.state().tree), zxid_(former.zxid()) {}

    void compare(const core::NodeView& right) {
        const auto* node = tree_.find(right.path);
        if (node != nullptr) seen_.insert(node);
        if (right.stat.czxid > zxid_ || right.path.starts_with("/zookeeper/")) return;
        if (node == nullptr) return add(right.path, "missing");
        if (right.stat.pzxid <= zxid_ && node->child_count() != 0) settled_parents_.push_back(node);
        if (right.stat.mzxid > zxid_) return;
        if (node->data.view() != right.data.view()) return add(right.path, "data");
        const auto written = [](const wire::Stat& stat) {
            return std::tuple(stat.czxid, stat.mzxid, stat.ctime, stat.mtime, stat.version, stat.ephemeral_owner);
        };
        if (written(znode::stat_of(*node)) != written(right.stat)) add(right.path, "stat");
    }

    /// After all nodes.
    void log() {
        for (const auto* parent : settled_parents_) {
            tree_.for_each_child(*parent, [this](const znode::Node& child) {
                if (!seen_.contains(&child)) add(tree_.path_of(child), "extra");
            });
        }
        log_warning("repaired: of the nodes not written after zxid={}, {} differed{}", hex(zxid_), count_, names_);
    }

private:
    static constexpr std::size_t kNamedMax = 20;

    void add(std::string_view path, std::string_view how) {
        if (++count_ <= kNamedMax) names_ += fmt::format("{} {} ({})", count_ == 1 ? ":" : ",", printable(path), how);
    }

    const znode::Tree& tree_;
    Zxid zxid_;
    std::unordered_set<const znode::Node*> seen_;
    std::vector<const znode::Node*> settled_parents_;  // whose children have not changed since
    std::size_t count_ = 0;
    std::string names_;
};

/// After a repair: logs in which nodes this member's former tree differed from the one that its leader has sent.
///
/// A node that was written since cannot be compared any more.
///
/// Threads   not the core thread: it waits until the member serves again.
void log_diverged_nodes(const core::ImportedState& former, DataAccess& access) {
    constexpr Millis kPollInterval{100};
    while (!access.source(0)->present())
        if (!access.sleep(kPollInterval)) return;
    DivergedNodes diverged(former);
    core::WalkQuery query{.below = "/", .deep = true, .with_data = true};
    do {
        const auto slice = access.ask([query](QueryContext& context, StorageShell&) {
            const wire::Id super[] = {{"super", ""}};
            auto answer = context.core().inspect().walk(query, super);
            if (query.cursor.empty()) answer.nodes.push_back(context.core().inspect().node("/", super).node);
            return answer;
        });
        if (!slice || slice->error != wire::ErrorCode::kOk) return;
        for (const auto& node : slice->nodes) diverged.compare(node);
        query.cursor = slice->next;
    } while (!query.cursor.empty());
    diverged.log();
}

/// So that the disk is read, and not the page cache. Not lock.mdb: closing it would release LMDB's locks.
void drop_cached_pages(const std::filesystem::path& home) {
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(home, error), end; !error && entry != end;
         entry.increment(error)) {
        if (entry->path().extension() != ".log" && entry->path().filename() != "data.mdb") continue;
        if (const auto file = storage::real_file_system().open_to_read(entry->path())) (*file)->drop_cache();
    }
}

Result<void> scrub_checkpoint(backup::Source& source) {
    ZABD_TRY(source.present());
    const auto checkpoint = ZABD_TRY(source.checkpoint());
    for (;;) {
        std::string bytes;
        const auto more = ZABD_TRY(checkpoint->next(bytes, backup::FileStream::kPieceBytes));
        if (auto paced = source.pace(bytes.size()); !paced || !more) return paced;
    }
}

bool found_corruption(const Result<void>& outcome) { return !outcome && storage::is_damage(outcome.error()); }

}  // namespace

Scrubber::Scrubber(const config::Config& config, DataAccess& access,
                   std::shared_ptr<const core::ImportedState> diverged_state)
    : config_(config), access_(access), diverged_state_(std::move(diverged_state)), thread_([this] { run(); }) {}

Scrubber::~Scrubber() {
    access_.stop();
    thread_.join();
}

std::string Scrubber::corruption() const {
    const std::lock_guard lock(mutex_);
    return corruption_;
}

void Scrubber::run() {
    if (const auto diverged = std::move(diverged_state_)) log_diverged_nodes(*diverged, access_);
    const auto interval = config_.backup.scrub_interval;
    while (interval.count() != 0 && access_.sleep(interval)) {
        const auto first = read_all();
        report(found_corruption(first) ? read_all() : first);
    }
}

void Scrubber::report(const Result<void>& outcome) {
    if (found_corruption(outcome)) {
        const auto advice =
            access_.ask([&config = config_](QueryContext&, StorageShell&) { return advice_while_running(config); });
        log_error("the scrubber found corruption: {}. {}", outcome.error().where, advice.value_or(""));
    } else if (!outcome) {
        if (outcome.error().code != ErrorKind::kInUse)
            log_warning("the scrubber cannot read: {}", outcome.error().where);
        return;
    }
    const std::lock_guard lock(mutex_);
    corruption_ = outcome ? "" : outcome.error().where;
    ++passes_;
}

Result<void> Scrubber::read_all() {
    const auto source = access_.source(config_.backup.scrub_mebibytes_per_second);
    source->keep_log_after(kZxidUnknown);  // what is discarded need not be checked
    for (const auto& side : config_.layout().sides()) drop_cached_pages(side.home());
    ZABD_TRY(scrub_checkpoint(*source));
    return read_log(*source);
}

Result<void> Scrubber::read_log(backup::Source& source) {
    const auto stats = [](QueryContext&, StorageShell& storage) { return storage.log_stats(); };
    const auto before = ZABD_TRY(access_.ask(stats));
    const auto present = ZABD_TRY(source.present());
    for (auto zxid = present.log_begin; zxid < present.point.zxid;) {
        const auto records = source.read_log(zxid);
        if (!records) break;  // corrupt, or the log is written and discarded faster than it is read here
        zxid = records->back().zxid;
        std::size_t bytes = 0;
        for (const auto& record : *records) bytes += record.txn.size();
        ZABD_TRY(source.pace(bytes));
    }
    const auto after = ZABD_TRY(access_.ask(stats));
    if (after.reads_failed == before.reads_failed) return {};
    return failure(after.reads_corrupt > before.reads_corrupt ? ErrorKind::kCorrupt : ErrorKind::kIo, after.read_error);
}

}  // namespace zabd::server
