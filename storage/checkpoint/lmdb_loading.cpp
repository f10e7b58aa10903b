#include "storage/checkpoint/lmdb_loading.hpp"

#include "base/prefetch.hpp"
#include "storage/checkpoint/lmdb_scan.hpp"
#include "storage/checkpoint/read_ahead.hpp"
#include "storage/disk/file.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

using std::chrono::steady_clock;

constexpr std::uint64_t kNodesPerClockRead = 16'384;

/// Joins the records of nodes with those of their data.
struct NodeScan {
    static constexpr std::size_t kPartNodesMax = 4096;
    static constexpr std::size_t kPartBytesMax = 4 << 20;
    using Part = std::vector<std::pair<NodeRecord, Bytes>>;

    /// nullopt at the end. `more` then has the error, if that was the reason.
    std::optional<Part> next_part() {
        Part part;
        part.reserve(kPartNodesMax);
        for (std::size_t bytes = 0; more.value_or(false) && part.size() < kPartNodesMax && bytes < kPartBytesMax;) {
            more = append_next(part);
            if (more.value_or(false)) bytes += part.back().first.name.size() + part.back().second.size();
        }
        return part.empty() ? std::nullopt : std::optional(std::move(part));
    }

    Result<bool> append_next(Part& part) {
        const bool has_node = ZABD_TRY(nodes.next());
        const bool has_data = ZABD_TRY(data_there);
        if (has_data && (!has_node || data.id() < nodes.id()))
            return std::unexpected(data.corruption("node " + std::to_string(data.id()) + " has data, but is missing"));
        if (!has_node) return false;
        auto node = nodes.read([&](auto content) { return decode_node(NodeId{nodes.id()}, content); });
        if (!node) return std::unexpected(nodes.corruption("invalid record of node " + std::to_string(nodes.id())));
        part.emplace_back(std::move(*node), Bytes());
        if (has_data && data.id() == nodes.id()) {
            part.back().second = data.read([](std::string_view content) { return Bytes::copy_of(content); });
            data_there = data.next();
        }
        return true;
    }

    LmdbScan nodes;
    LmdbScan data;
    Result<bool> data_there = data.next();
    Result<bool> more = true;
};

/// The part was written on another CPU.
void prefetch_ahead(const NodeScan::Part& part, std::size_t at) {
    constexpr std::size_t kAhead = 4;
    if (at + 2 * kAhead >= part.size()) return;
    prefetch(&part[at + 2 * kAhead].first);
    prefetch_to_write(&part[at + 2 * kAhead].second);
    part[at + kAhead].second.prefetch();
}

class Loading {
public:
    Loading(LmdbEnvironment& environment, const CheckpointVisitor& visitor, LmdbTransaction transaction)
        : environment_(environment), visitor_(visitor), transaction_(std::move(transaction)) {}

    Result<std::optional<CheckpointMeta>> run(std::uint64_t identity) {
        auto meta = ZABD_TRY(read_meta(environment_, transaction_.get()));
        if (visitor_.preloaded) return expect_preloaded(meta, identity);
        if (!meta) return expect_empty();
        meta_ = *meta;
        if (meta_.identity != identity) return corruption("it belongs to another data directory");
        if (visitor_.on_zxid) visitor_.on_zxid(meta_.zxid);
        for (const auto load : {&Loading::load_sessions, &Loading::load_acls, &Loading::load_nodes})
            ZABD_TRY((this->*load)());
        if (content_sum_ != meta_.content_sum)
            return corruption("the checksum over all records is wrong, so some are stale");
        return meta_;
    }

private:
    [[nodiscard]] std::unexpected<Error> corruption(const std::string& what) const {
        return std::unexpected(checkpoint_corruption(environment_.directory(), what));
    }

    /// The content sum stands for all records.
    Result<std::optional<CheckpointMeta>> expect_preloaded(std::optional<CheckpointMeta> meta, std::uint64_t identity) {
        if (meta) meta->dense_bytes = visitor_.preloaded->dense_bytes;
        if (meta && *meta == *visitor_.preloaded && meta->identity == identity) return meta;
        return failure(ErrorKind::kIo,
                       environment_.directory().string() + ": the checkpoint has changed since the preload");
    }

    Result<std::optional<CheckpointMeta>> expect_empty() {
        for (const auto database : {Database::kNodes, Database::kData, Database::kSessions, Database::kAcls}) {
            const auto entries = ZABD_TRY(environment_.entries(transaction_.get(), database));
            if (entries != 0) return corruption("its state record is missing");
        }
        return std::nullopt;
    }

    Result<void> finish(const LmdbScan& scan, Database database, std::uint64_t expected) {
        content_sum_ += scan.content_sum();
        meta_.dense_bytes += scan.dense_bytes();
        if (scan.count() == expected) return {};
        return corruption("database " + std::string(name_of(database)) + " has " + std::to_string(scan.count()) +
                          " records, but should have " + std::to_string(expected));
    }

    Result<void> load_sessions() {
        LmdbScan sessions(environment_, transaction_.get(), Database::kSessions);
        for (;;) {
            const bool there = ZABD_TRY(sessions.next());
            if (!there) return finish(sessions, Database::kSessions, meta_.session_count);
            const SessionImage session{.session = static_cast<SessionId>(sessions.id()),
                                       .timeout_ms = sessions.read(decode_timeout)};
            if (!session.timeout_ms) return std::unexpected(sessions.corruption("invalid session record"));
            ZABD_TRY(visitor_.on_session(session));
        }
    }

    Result<void> load_acls() {
        LmdbScan acls(environment_, transaction_.get(), Database::kAcls);
        for (;;) {
            const bool there = ZABD_TRY(acls.next());
            if (!there) return finish(acls, Database::kAcls, meta_.acl_count);
            const AclImage acl{.id = static_cast<AclId>(acls.id()),
                               .encoded_list = acls.read([](auto list) { return std::string(list); })};
            ZABD_TRY(visitor_.on_acl(acl));
        }
    }

    Result<void> load_nodes() {
        NodeScan scan{.nodes{environment_, transaction_.get(), Database::kNodes},
                      .data{environment_, transaction_.get(), Database::kData}};
        ZABD_TRY(visit_nodes(scan));
        if (!scan.more) return std::unexpected(scan.more.error());
        ZABD_TRY(finish(scan.nodes, Database::kNodes, meta_.node_count));
        return finish(scan.data, Database::kData, meta_.data_count);
    }

    Result<void> visit_nodes(NodeScan& scan) {
        ReadAhead<NodeScan::Part> parts([&] { return scan.next_part(); });
        if (visitor_.on_node_count) visitor_.on_node_count(meta_.node_count);
        std::uint64_t count = 0;
        while (auto part = parts.next()) {
            for (std::size_t i = 0; i < part->size(); ++i) {
                prefetch_ahead(*part, i);
                auto& [node, data] = (*part)[i];
                ZABD_TRY(visitor_.on_node(node, std::move(data)));
                if (++count % kNodesPerClockRead == 0) report_progress(count);
            }
        }
        return {};
    }

    void report_progress(std::uint64_t nodes) {
        const auto now = steady_clock::now();
        if (!visitor_.on_progress || now < next_report_) return;
        next_report_ = now + visitor_.progress_interval;
        visitor_.on_progress({.nodes = nodes, .nodes_total = meta_.node_count});
    }

    LmdbEnvironment& environment_;
    const CheckpointVisitor& visitor_;
    LmdbTransaction transaction_;
    CheckpointMeta meta_;
    std::uint64_t content_sum_ = 0;
    steady_clock::time_point next_report_ = steady_clock::now() + visitor_.progress_interval;
};

}  // namespace

Result<std::optional<CheckpointMeta>> load_checkpoint(LmdbEnvironment& environment, std::uint64_t identity,
                                                      const CheckpointVisitor& visitor) {
    auto transaction = ZABD_TRY(environment.begin(LmdbEnvironment::Access::kRead));
    return Loading(environment, visitor, std::move(transaction)).run(identity);
}

Result<std::unique_ptr<LmdbEnvironment>> open_closed_checkpoint(const std::filesystem::path& directory) {
    const auto data = directory / "data.mdb";
    const bool there = ZABD_TRY(real_file_system().exists(data));
    if (!there) return std::unexpected(checkpoint_corruption(directory, "the file is missing"));
    std::error_code error;
    const auto bytes = std::filesystem::file_size(data, error);
    if (error) return std::unexpected(system_error(error.value(), data, "access"));
    if (bytes == 0) return std::unexpected(checkpoint_corruption(directory, "the file is empty"));
    return LmdbEnvironment::open_to_read(directory, bytes);
}

Result<Zxid> zxid_of_closed_checkpoint(const std::filesystem::path& directory, std::uint64_t identity) {
    const auto environment = ZABD_TRY(open_closed_checkpoint(directory));
    const auto transaction = ZABD_TRY(environment->begin(LmdbEnvironment::Access::kRead));
    const auto meta = ZABD_TRY(read_meta(*environment, transaction.get()));
    if (meta && meta->identity == identity) return meta->zxid;
    return std::unexpected(checkpoint_corruption(directory, "it has no state of this data directory"));
}

CheckpointSummary summary_of(const CheckpointMeta& meta) {
    return {.zxid = meta.zxid,
            .digest = meta.digest,
            .node_count = meta.node_count,
            .next_node = meta.next_node,
            .highest_session = meta.highest_session,
            .present = true};
}

}  // namespace zabd::storage
