#include "storage/checkpoint/lmdb_snapshot.hpp"

#include "base/assert.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/lmdb_scan.hpp"
#include "wire/snapshot_stream.hpp"

#include <lmdb.h>

#include <chrono>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

using std::chrono::steady_clock;

constexpr std::size_t kPathBytesMax = 8 << 20;  // bound of the paths kept

/// Finds the paths of nodes. The path of a parent is looked up once and kept, because its children often follow one
/// another. Above the bound all paths are dropped, and looked up again when needed.
class Paths {
public:
    explicit Paths(const LmdbView& view) : view_(view) {}

    Result<std::string> of(const NodeRecord& node) {
        if (node.parent == NodeId::kNone && node.id == NodeId::kRoot) return "/";
        const auto parent = ZABD_TRY(of_parent(node));
        return *parent + "/" + node.name;
    }

private:
    /// The path of the parent without a slash at its end: empty for the root.
    Result<const std::string*> of_parent(const NodeRecord& node) {
        std::vector<NodeRecord> missing;  // from the parent upwards, until a path is known
        const std::string* known = nullptr;
        while (known == nullptr) {
            const auto& below = missing.empty() ? node : missing.back();
            if (below.parent == NodeId::kNone || below.parent >= below.id)
                return corruption("node " + std::to_string(std::to_underlying(below.id)) + " has no parent");
            known = path_kept(below.parent);
            if (known != nullptr) break;
            auto parent = ZABD_TRY(record_of(below.parent));
            missing.push_back(std::move(parent));
        }
        if (missing.empty()) return known;
        std::string path = *known;
        for (; !missing.empty(); missing.pop_back()) path.append("/").append(missing.back().name);
        return keep(node.parent, std::move(path));
    }

    const std::string* path_kept(NodeId id) const {
        const auto kept = kept_.find(id);
        if (kept != kept_.end()) return &kept->second;
        return id == NodeId::kRoot ? &root_path_ : nullptr;
    }

    const std::string* keep(NodeId id, std::string path) {
        if (bytes_ + path.size() > kPathBytesMax) {
            kept_.clear();
            bytes_ = 0;
        }
        bytes_ += path.size() + sizeof(std::pair<NodeId, std::string>);
        return &(kept_[id] = std::move(path));
    }

    Result<NodeRecord> record_of(NodeId id) {
        const auto number = std::to_underlying(id);
        auto content = ZABD_TRY(read_record(view_.environment(), view_.transaction(), Database::kNodes, number));
        auto record = content ? decode_node(id, *content) : std::nullopt;
        if (!record)
            return corruption("node " + std::to_string(number) + ", the parent of another node, has no valid record");
        return std::move(*record);
    }

    [[nodiscard]] std::unexpected<Error> corruption(const std::string& what) const {
        return std::unexpected(checkpoint_corruption(view_.environment().directory(), what));
    }

    const LmdbView& view_;
    const std::string root_path_;
    std::map<NodeId, std::string> kept_;
    std::size_t bytes_ = 0;
};

class LmdbSnapshot final : public SnapshotSource {
public:
    LmdbSnapshot(std::shared_ptr<LmdbView> view, const CheckpointMeta& meta) : view_(std::move(view)), meta_(meta) {}

    [[nodiscard]] Zxid zxid() const override { return meta_.zxid; }

    Result<bool> next(std::string& out, std::size_t bytes_about) override {
        const auto open = view_->keep_open();
        if (!open.owns_lock()) {
            return failure(ErrorKind::kIo, view_->environment().directory().string() +
                                               ": a snapshot ended, because nothing was read from it for " +
                                               std::to_string(kIdleMax / Millis(1000)) + " s");
        }
        for (const auto begin = out.size(); step_ != nullptr && out.size() - begin < bytes_about;)
            ZABD_TRY((this->*step_)(out));
        view_->environment().release_pages();
        view_->note_use(instant_of(steady_clock::now()));
        return step_ != nullptr;
    }

private:
    using Step = Result<void> (LmdbSnapshot::*)(std::string& out);

    [[nodiscard]] std::unexpected<Error> corruption(const std::string& what) const {
        return std::unexpected(checkpoint_corruption(view_->environment().directory(), what));
    }

    [[nodiscard]] Result<void> check_count(const LmdbScan& scan, std::uint64_t expected, Database database) {
        content_sum_ += scan.content_sum();
        if (scan.count() == expected) return {};
        return corruption("database " + std::string(name_of(database)) + " has " + std::to_string(scan.count()) +
                          " records, but should have " + std::to_string(expected));
    }

    Result<void> begin(std::string& out) {
        wire::SnapshotEncoder(out).begin_sessions(meta_.session_count);
        step_ = &LmdbSnapshot::add_session;
        return {};
    }

    Result<void> add_session(std::string& out) {
        const bool there = ZABD_TRY(sessions_.next());
        if (!there) {
            wire::SnapshotEncoder(out).begin_acls(meta_.acl_count);
            step_ = &LmdbSnapshot::add_acl;
            return check_count(sessions_, meta_.session_count, Database::kSessions);
        }
        const auto timeout_ms = sessions_.read(decode_timeout);
        if (!timeout_ms) return std::unexpected(sessions_.corruption("invalid session record"));
        wire::SnapshotEncoder(out).add(wire::SnapshotSession{.session = static_cast<SessionId>(sessions_.id()),
                                                             .timeout_ms = std::abs(*timeout_ms)});
        return {};
    }

    Result<void> add_acl(std::string& out) {
        const bool there = ZABD_TRY(acls_.next());
        if (!there) {
            step_ = &LmdbSnapshot::add_node;
            data_there_ = ZABD_TRY(data_.next());
            return check_count(acls_, meta_.acl_count, Database::kAcls);
        }
        wire::SnapshotEncoder(out).add(
            wire::SnapshotAcl{.id = static_cast<std::int64_t>(acls_.id()),
                              .encoded_list = acls_.read([](auto list) { return std::string(list); })});
        return {};
    }

    Result<void> add_node(std::string& out) {
        const bool there = ZABD_TRY(nodes_.next());
        if (!there) return end(out);
        const auto record = nodes_.read([&](auto content) { return decode_node(NodeId{nodes_.id()}, content); });
        if (!record) return std::unexpected(nodes_.corruption("invalid record of node " + std::to_string(nodes_.id())));
        auto path = ZABD_TRY(paths_.of(*record));
        auto data = ZABD_TRY(data_of(nodes_.id()));
        const bool open = record->acl == AclId::kOpen;
        const std::int64_t acl = open ? wire::kOpenAclInStream : std::to_underlying(record->acl);
        wire::SnapshotEncoder(out).add(wire::element_of(*record, std::move(path), std::move(data), acl));
        return {};
    }

    Result<Bytes> data_of(std::uint64_t id) {
        if (!data_there_ || data_.id() != id) return Bytes();
        auto data = data_.read([](std::string_view content) { return Bytes::copy_of(content); });
        data_there_ = ZABD_TRY(data_.next());
        return data;
    }

    /// Writes the mark that tells a learner that the snapshot is complete, but only after all checks.
    Result<void> end(std::string& out) {
        ZABD_TRY(check_count(nodes_, meta_.node_count, Database::kNodes));
        ZABD_TRY(check_count(data_, meta_.data_count, Database::kData));
        if (content_sum_ != meta_.content_sum)
            return corruption("the checksum over all records is wrong, so some are stale");
        wire::SnapshotEncoder(out).end();
        step_ = nullptr;
        return {};
    }

    std::shared_ptr<LmdbView> view_;
    CheckpointMeta meta_;
    LmdbScan sessions_{view_->environment(), view_->transaction(), Database::kSessions};
    LmdbScan acls_{view_->environment(), view_->transaction(), Database::kAcls};
    LmdbScan nodes_{view_->environment(), view_->transaction(), Database::kNodes};
    LmdbScan data_{view_->environment(), view_->transaction(), Database::kData};
    bool data_there_ = false;
    Paths paths_{*view_};
    std::uint64_t content_sum_ = 0;
    Step step_ = &LmdbSnapshot::begin;
};

}  // namespace

std::unique_ptr<SnapshotSource> snapshot_of(std::shared_ptr<LmdbView> view, const CheckpointMeta& meta) {
    return std::make_unique<LmdbSnapshot>(std::move(view), meta);
}

Result<std::shared_ptr<LmdbView>> LmdbView::open(std::shared_ptr<LmdbEnvironment> environment, Instant now) {
    std::shared_ptr<LmdbView> view(new LmdbView);
    auto pin = ZABD_TRY(environment->begin(LmdbEnvironment::Access::kRead));
    auto mapped = ZABD_TRY(LmdbEnvironment::open_view(*environment));
    auto transaction = ZABD_TRY(mapped->begin(LmdbEnvironment::Access::kRead));
    ZABD_ASSERT(mdb_txn_id(pin.get()) == mdb_txn_id(transaction.get()));
    view->environment_ = std::move(environment);
    view->view_ = std::move(mapped);
    view->transaction_ = std::move(transaction);
    view->pin_ = std::move(pin);
    view->last_use_ = now;
    return view;
}

std::unique_lock<std::mutex> LmdbView::keep_open() {
    std::unique_lock lock(mutex_);
    if (pin_) return lock;
    return {};
}

void LmdbView::end_if_idle(Instant now) {
    const std::lock_guard lock(mutex_);
    if (now - last_use_ >= SnapshotSource::kIdleMax) pin_.reset();
}

}  // namespace zabd::storage
