#include "storage/checkpoint/salvage.hpp"

#include "storage/checkpoint/lmdb_head.hpp"
#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/checkpoint/lmdb_scan.hpp"
#include "storage/disk/file.hpp"

#include <cerrno>
#include <cstdlib>
#include <limits>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

/// A scan that continues after records and pages that it cannot read.
class LenientScan {
public:
    LenientScan(LmdbEnvironment& environment, Database database)
        : environment_(environment), database_(database), scan_(environment, nullptr, database) {}

    /// False at the end.
    bool next() {
        const auto moved = transaction_ ? scan_.next() : seek(scan_, 0, transaction_);
        skipped_ = !moved;
        there_ = moved ? *moved : skip_corruption();
        return there_;
    }

    [[nodiscard]] bool there() const { return there_; }
    /// Records may be missing between the former one and this one, or the end.
    [[nodiscard]] bool skipped() const { return skipped_; }
    [[nodiscard]] const LmdbScan& record() const { return scan_; }

private:
    /// In a new transaction, which `transaction` then holds.
    Result<bool> seek(LmdbScan& scan, std::uint64_t id, LmdbTransaction& transaction) const {
        auto next = ZABD_TRY(environment_.begin(LmdbEnvironment::Access::kRead));
        std::swap(transaction, next);
        return scan.seek(id, transaction.get());
    }

    /// Whether the first record from `id` on is intact, or there is none.
    [[nodiscard]] bool is_readable(std::uint64_t id) const {
        LmdbTransaction transaction;
        LmdbScan probe(environment_, nullptr, database_);
        const auto found = seek(probe, id, transaction);
        return found && (!*found || probe.id() >= id);
    }

    /// Ids may be far apart, so it doubles the distance until it is past the corruption, and then halves it.
    bool skip_corruption() {
        std::uint64_t bad = scan_.id(), good = bad;
        for (std::uint64_t step = 1;; step *= 2, bad = good) {
            if (step == 0 || std::numeric_limits<std::uint64_t>::max() - bad < step) return false;
            good = bad + step;
            if (is_readable(good)) break;
        }
        while (good - bad > 1) {
            const auto middle = bad + (good - bad) / 2;
            (is_readable(middle) ? good : bad) = middle;
        }
        return seek(scan_, good, transaction_).value_or(false);
    }

    LmdbEnvironment& environment_;
    Database database_;
    LmdbTransaction transaction_;
    LmdbScan scan_;
    bool there_ = false;
    bool skipped_ = false;
};

class CheckpointSalvage {
public:
    CheckpointSalvage(LmdbEnvironment& environment, const CheckpointVisitor& visitor)
        : environment_(environment), visitor_(visitor) {}

    Result<SalvagedCheckpoint> run() {
        const auto transaction = ZABD_TRY(environment_.begin(LmdbEnvironment::Access::kRead));
        const auto meta = ZABD_TRY(read_meta(environment_, transaction.get()));
        if (!meta) {
            if (!scan_of(Database::kNodes).next()) return salvaged_;
            return std::unexpected(checkpoint_corruption(environment_.directory(), "its state record is missing"));
        }
        salvaged_.meta = meta;
        for (const auto read :
             {&CheckpointSalvage::read_sessions, &CheckpointSalvage::read_acls, &CheckpointSalvage::read_nodes}) {
            ZABD_TRY((this->*read)(*meta));
        }
        salvaged_.intact = salvaged_.intact && content_sum_ == meta->content_sum;
        return salvaged_;
    }

private:
    [[nodiscard]] LenientScan scan_of(Database database) const { return {environment_, database}; }

    /// Returns whether the scan has found all records.
    bool count(const LenientScan& scan, std::uint64_t expected) {
        content_sum_ += scan.record().content_sum();
        const bool all = scan.record().count() == expected;
        salvaged_.intact = salvaged_.intact && all;
        return all;
    }

    Result<void> read_sessions(const CheckpointMeta& meta) {
        auto scan = scan_of(Database::kSessions);
        while (scan.next()) {
            const SessionImage session{static_cast<SessionId>(scan.record().id()), scan.record().read(decode_timeout)};
            ZABD_TRY(visitor_.on_session(session));
        }
        count(scan, meta.session_count);
        return {};
    }

    Result<void> read_acls(const CheckpointMeta& meta) {
        auto scan = scan_of(Database::kAcls);
        while (scan.next()) {
            const AclImage acl{static_cast<AclId>(scan.record().id()),
                               scan.record().read([](auto list) { return std::string(list); })};
            ZABD_TRY(visitor_.on_acl(acl));
        }
        count(scan, meta.acl_count);
        return {};
    }

    Result<void> read_nodes(const CheckpointMeta& meta) {
        auto nodes = scan_of(Database::kNodes);
        auto data = scan_of(Database::kData);
        for (data.next(); nodes.next();) {
            const auto id = nodes.record().id();
            while (data.there() && data.record().id() < id) data.next();
            const bool has_data = data.there() && data.record().id() == id;
            if (!has_data && data.skipped()) salvaged_.without_data.push_back(NodeId{id});
            const auto node = nodes.record().read([&](auto content) { return decode_node(NodeId{id}, content); });
            if (!node) continue;
            auto bytes = has_data ? data.record().read([](auto content) { return Bytes::copy_of(content); }) : Bytes();
            ZABD_TRY(visitor_.on_node(*node, std::move(bytes)));
        }
        count(nodes, meta.node_count);
        if (count(data, meta.data_count)) salvaged_.without_data.clear();
        return {};
    }

    LmdbEnvironment& environment_;
    const CheckpointVisitor& visitor_;
    SalvagedCheckpoint salvaged_;
    std::uint64_t content_sum_ = 0;
};

Result<SalvagedCheckpoint> salvage_in_place(const fs::path& directory, const CheckpointVisitor& visitor) {
    const auto environment = ZABD_TRY(open_closed_checkpoint(directory));
    return CheckpointSalvage(*environment, visitor).run();
}

Result<SalvagedCheckpoint> salvage_copy(const fs::path& data, const fs::path& scratch,
                                        const CheckpointVisitor& visitor) {
    for (const auto& file : {data, head_of(data)}) {
        std::error_code error;
        if (fs::copy_file(file, scratch / file.filename(), error))
            fs::permissions(scratch / file.filename(), fs::perms::owner_read | fs::perms::owner_write, error);
        if (error) return std::unexpected(system_error(error.value(), file, "copy it to " + scratch.string()));
    }
    const auto restored = restore_head(scratch / data.filename());
    auto salvaged = restored ? salvage_in_place(scratch, visitor) : std::unexpected(restored.error());
    if (!salvaged) salvaged.error().where = data.string() + ": in a copy of it, " + salvaged.error().where;
    return salvaged;
}

}  // namespace

Result<SalvagedCheckpoint> salvage_checkpoint(const fs::path& directory, const CheckpointVisitor& visitor) {
    const auto data = directory / "data.mdb";
    const bool has_data = ZABD_TRY(real_file_system().exists(data));
    const bool has_head = ZABD_TRY(real_file_system().exists(head_of(data)));
    if (!has_data && !has_head) return SalvagedCheckpoint{};
    if (!has_data) return std::unexpected(checkpoint_corruption(directory, "the file is missing"));
    const bool differs = ZABD_TRY(differs_from_head(data));
    if (!differs) return salvage_in_place(directory, visitor);
    std::error_code error;
    auto scratch = (fs::temp_directory_path(error) / "zabd-checkpoint-XXXXXX").string();
    if (error) return std::unexpected(system_error(error.value(), "the temporary directory", "access"));
    if (::mkdtemp(scratch.data()) == nullptr) return std::unexpected(system_error(errno, scratch, "create"));
    auto salvaged = salvage_copy(data, scratch, visitor);
    fs::remove_all(scratch, error);
    return salvaged;
}

}  // namespace zabd::storage
