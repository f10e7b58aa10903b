#include "tests/sim/disk.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace zabd::sim {

using storage::File;

namespace {

std::unexpected<Error> no_such_file(const Disk::Path& path) {
    return failure(ErrorKind::kIo, path.string() + ": no such file");
}

Error error_of(ErrorKind code, const Disk::Path& path) {
    return {code, path.string() + (code == ErrorKind::kNoSpace ? ": no space left on the disk" : ": the disk failed")};
}

bool is_below(const Disk::Path& path, const Disk::Path& directory) {
    const auto& name = directory.native();
    return path.native().size() > name.size() && path.native().starts_with(name) &&
           (name == "/" || path.native()[name.size()] == '/');
}

/// All entries below the directory, each parent before its children.
std::vector<Disk::Path> paths_below(const auto& files, const Disk::Path& directory) {
    std::vector<Disk::Path> paths;
    for (auto at = files.upper_bound(directory); at != files.end() && is_below(at->first, directory); ++at)
        paths.push_back(at->first);
    return paths;
}

}  // namespace

std::string_view name_of(DiskCall call) {
    constexpr std::string_view kNames[] = {"open",           "read",           "list",  "stat",   "create",
                                           "allocate",       "write",          "sync",  "rename", "remove",
                                           "make directory", "sync directory", "commit"};
    return kNames[static_cast<std::size_t>(call)];
}

// --- one file --------------------------------------------------------------------------------------------------------

void Disk::Inode::write(std::uint64_t offset, std::string_view bytes, std::uint64_t order) {
    const auto begin = std::min<std::uint64_t>(offset, now.size());  // a gap is filled with zeros
    const auto end = offset + bytes.size();
    if (now.size() < end) now.resize(end);
    now.replace(offset, bytes.size(), bytes);
    for (auto sector = begin / kSectorBytes; sector * kSectorBytes < end; ++sector)
        dirty.insert_or_assign(sector, order);
}

void Disk::Inode::keep(std::uint64_t sector) {
    const auto begin = sector * kSectorBytes;
    const auto bytes = std::string_view(now).substr(begin, kSectorBytes);
    if (durable.size() < begin + bytes.size()) durable.resize(begin + bytes.size());
    durable.replace(begin, bytes.size(), bytes);
}

bool Disk::Inode::differs(std::uint64_t sector) const {
    const auto begin = sector * kSectorBytes;
    const auto bytes = std::string_view(now).substr(begin, kSectorBytes);
    return durable.size() < begin + bytes.size() || std::string_view(durable).substr(begin, bytes.size()) != bytes;
}

void Disk::Inode::sync() {
    for (const auto& [sector, order] : dirty) keep(sector);
    dirty.clear();
}

void Disk::Inode::fail_sync(const std::function<bool()>& survives) {
    for (const auto& [sector, order] : dirty)
        if (survives && survives()) keep(sector);
    dirty.clear();
}

void Disk::Inode::drop_cache() {
    auto read = durable;
    read.resize(now.size());  // the size is metadata, which memory and disk agree on
    std::swap(read, now);
    for (const auto& [sector, order] : dirty) {
        const auto bytes = std::string_view(read).substr(sector * kSectorBytes, kSectorBytes);
        now.replace(sector * kSectorBytes, bytes.size(), bytes);
    }
}

class Disk::Handle final : public File {
public:
    Handle(Disk& disk, InodePtr inode, Path path) : disk_(disk), inode_(std::move(inode)), path_(std::move(path)) {}

    Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) override {
        if (auto verdict = disk_.judge(DiskCall::kRead, path_); verdict.error)
            return std::unexpected(std::move(*verdict.error));
        if (offset >= inode_->now.size()) return 0;
        return inode_->now.copy(into.data(), into.size(), offset);
    }

    Result<void> write_at(std::uint64_t offset, std::string_view content) override {
        auto verdict = disk_.judge(DiskCall::kWrite, path_);
        const auto end = offset + content.size();
        const auto more = end - std::min<std::uint64_t>(end, inode_->now.size());
        const bool anew = disk_.overwriting == Overwriting::kAtWrite;
        if (!verdict.error && !disk_.fits(anew ? content.size() : more)) {
            verdict.error = error_of(ErrorKind::kNoSpace, path_);
            if (anew) return std::unexpected(std::move(*verdict.error));
        }
        if (!verdict.error || verdict.in_flight) {
            inode_->write(offset, content, ++disk_.order_last_);
        } else if (!disk_.cut_ && disk_.coin && disk_.coin()) {
            inode_->write(offset, content.substr(0, content.size() / 2), ++disk_.order_last_);
        }
        if (verdict.error) return std::unexpected(std::move(*verdict.error));
        return {};
    }

    Result<void> allocate(std::uint64_t bytes) override {
        auto verdict = disk_.judge(DiskCall::kAllocate, path_);
        const auto size = inode_->now.size();
        if (!verdict.error && bytes > size && !disk_.fits(bytes - size))
            verdict.error = error_of(ErrorKind::kNoSpace, path_);
        if (verdict.error) return std::unexpected(std::move(*verdict.error));
        if (bytes > size) inode_->write(size, std::string(bytes - size, '\0'), ++disk_.order_last_);
        return {};
    }

    Result<void> sync_data() override { return sync_all(); }

    Result<void> sync_all() override {
        auto verdict = disk_.judge(DiskCall::kSync, path_);
        const bool anew = disk_.overwriting == Overwriting::kAtSync;
        if (!verdict.error && anew && !disk_.fits(inode_->dirty.size() * kSectorBytes))
            verdict.error = error_of(ErrorKind::kNoSpace, path_);
        if (!verdict.error) {
            inode_->sync();
            return {};
        }
        if (!disk_.cut_) inode_->fail_sync(disk_.coin);
        return std::unexpected(std::move(*verdict.error));
    }

    Result<std::uint64_t> size() override { return inode_->now.size(); }
    void drop_cache() override { inode_->drop_cache(); }

private:
    Disk& disk_;
    InodePtr inode_;
    Path path_;
};

// --- calls -----------------------------------------------------------------------------------------------------------

Disk::Verdict Disk::judge(DiskCall call, const Path& path) {
    if (cut_) return {error_of(ErrorKind::kIo, path)};
    if (changes(call)) {
        ++calls_;
        if (calls_left_ && (*calls_left_)-- == 0) {
            cut_ = true;
            calls_left_.reset();
            return {error_of(ErrorKind::kIo, path), true};
        }
    }
    if (before_call)
        if (const auto code = before_call(call, path)) return {error_of(*code, path)};
    return {};
}

Result<void> Disk::call(DiskCall call, const Path& path) {
    if (auto verdict = judge(call, path); verdict.error) return std::unexpected(std::move(*verdict.error));
    return {};
}

Result<std::unique_ptr<File>> Disk::open(const Path& path) {
    if (auto opened = call(DiskCall::kOpen, path); !opened) return std::unexpected(opened.error());
    const auto found = files_.find(path);
    if (found == files_.end()) return no_such_file(path);
    return std::make_unique<Handle>(*this, found->second, path);
}

Result<std::unique_ptr<File>> Disk::create(const Path& path, bool) {
    auto inode = std::make_shared<Inode>();
    inode->number = ++inode_last_;
    if (auto changed = change_names(DiskCall::kCreate, {.from = {}, .to = path, .inode = inode}); !changed)
        return std::unexpected(changed.error());
    return std::make_unique<Handle>(*this, inode, path);
}

Result<void> Disk::rename(const Path& from, const Path& to) {
    const auto found = files_.find(from);
    if (found == files_.end()) return no_such_file(from);
    return change_names(DiskCall::kRename, {.from = from, .to = to, .inode = found->second});
}

Result<void> Disk::remove(const Path& path) {
    if (!files_.contains(path)) return no_such_file(path);
    return change_names(DiskCall::kRemove, {.from = path, .to = {}, .inode = nullptr});
}

Result<storage::EntryKind> Disk::kind_of(const Path& path) {
    using enum storage::EntryKind;
    ZABD_TRY(call(DiskCall::kStat, path));
    const auto found = files_.find(path);
    if (found == files_.end()) return path == "/" ? kDirectory : kMissing;
    return found->second->directory ? kDirectory : kFile;
}

Result<void> Disk::make_directory(const Path& path) {
    auto inode = std::make_shared<Inode>();
    inode->number = ++inode_last_;
    inode->directory = true;
    return change_names(DiskCall::kMakeDirectory, {.from = {}, .to = path, .inode = inode});
}

/// As with a journal, a directory is not renamed or removed on the disk before the earlier changes in it.
Result<void> Disk::move_directory(const Path& from, const Path& to) {
    if (!cut_) make_names_durable(from);
    return rename(from, to);
}

Result<void> Disk::remove_tree(const Path& path) {
    for (const auto& below : paths_below(files_, path)) ZABD_TRY(remove(below));
    if (!cut_) make_names_durable(path);
    return remove(path);
}

void Disk::NameChange::apply_to(Files& files) const {
    if (!from.empty()) files.erase(from);
    if (!to.empty()) files[to] = inode;
    if (from.empty() || to.empty() || !inode->directory) return;
    for (const auto& below : paths_below(files, from))
        files[to / below.lexically_relative(from)] = files.extract(below).mapped();
}

Result<void> Disk::change_names(DiskCall call, NameChange change) {
    auto verdict = judge(call, change.path());
    if (!verdict.error || verdict.in_flight) {
        change.order = ++order_last_;
        change.apply_to(files_);
        name_changes_.push_back(std::move(change));
    }
    if (verdict.error) return std::unexpected(std::move(*verdict.error));
    return {};
}

Result<void> Disk::sync_directory(const Path& directory) {
    auto verdict = judge(DiskCall::kSyncDirectory, directory);
    if (verdict.error) return std::unexpected(std::move(*verdict.error));
    make_names_durable(directory);
    return {};
}

void Disk::make_names_durable(const Path& directory) {
    const auto within = [&](const NameChange& change) { return change.path().parent_path() == directory; };
    for (const auto& change : name_changes_)
        if (within(change)) change.apply_to(durable_);
    std::erase_if(name_changes_, within);
}

Result<std::vector<std::string>> Disk::list(const Path& directory) {
    if (auto listed = call(DiskCall::kList, directory); !listed) return std::unexpected(listed.error());
    std::vector<std::string> names;
    for (const auto& path : paths_below(files_, directory))
        if (path.parent_path() == directory) names.push_back(path.filename().string());
    return names;
}

std::uint64_t Disk::used_bytes() const {
    auto bytes = reserved;
    for (const auto& [path, inode] : files_) bytes += inode->now.size();
    return bytes;
}

bool Disk::fits(std::uint64_t more_bytes) const {
    if (more_bytes == 0) return true;
    const auto used = used_bytes();
    return used <= capacity && more_bytes <= capacity - used;
}

// --- power -----------------------------------------------------------------------------------------------------------

std::map<std::uint64_t, Disk::InodePtr> Disk::inodes() const {
    std::map<std::uint64_t, InodePtr> all;
    for (const auto* files : {&files_, &durable_})
        for (const auto& [path, inode] : *files) all.emplace(inode->number, inode);
    for (const auto& change : name_changes_)
        if (change.inode) all.emplace(change.inode->number, change.inode);
    return all;
}

std::vector<Disk::Unsynced> Disk::unsynced() const {
    std::vector<Unsynced> all;
    for (const auto& [number, inode] : inodes())
        for (const auto& [sector, order] : inode->dirty)
            if (inode->differs(sector)) all.push_back({.order = order, .sector = sector, .number = number});
    for (std::uint64_t n = 0; n < name_changes_.size(); ++n)
        all.push_back({.order = name_changes_[n].order, .number = n});
    std::ranges::sort(all, {}, [](const Unsynced& one) { return std::tuple(one.order, one.number, one.sector); });
    return all;
}

void Disk::crash(const std::vector<bool>& kept) {
    const auto lost = unsynced();
    ZABD_ASSERT(kept.size() == lost.size());
    const auto all = inodes();
    for (std::size_t n = 0; n < lost.size(); ++n) {
        if (!kept[n]) continue;
        if (lost[n].sector) {
            all.at(lost[n].number)->keep(*lost[n].sector);
            continue;
        }
        const auto& change = name_changes_[lost[n].number];
        if (change.from.empty() || durable_.contains(change.from)) change.apply_to(durable_);  // else that one was lost
    }
    for (const auto& change : name_changes_)
        if (change.inode && change.inode->directory && !durable_.contains(change.to))
            for (const auto& orphan : paths_below(durable_, change.to)) durable_.erase(orphan);
    files_ = durable_;
    name_changes_.clear();
    for (const auto& [path, inode] : files_) {
        inode->now = inode->durable;
        inode->dirty.clear();
    }
    restart();
}

void Disk::restart() {
    cut_ = false;
    calls_left_.reset();
}

// --- tests -----------------------------------------------------------------------------------------------------------

std::vector<Disk::Path> Disk::paths() const {
    std::vector<Path> paths;
    for (const auto& [path, inode] : files_)
        if (!inode->directory) paths.push_back(path);
    return paths;
}

void Disk::put(const Path& path, std::string content) {
    auto& inode = files_[path];
    if (!inode) {
        inode = std::make_shared<Inode>();
        inode->number = ++inode_last_;
    }
    durable_[path] = inode;
    inode->now = std::move(content);
    inode->durable = inode->now;
    inode->dirty.clear();
}

void Disk::become(const Disk& other) {
    auto copy = other.clone();
    files_ = std::move(copy.files_);
    durable_ = std::move(copy.durable_);
    name_changes_ = std::move(copy.name_changes_);
    reserved = copy.reserved;
    inode_last_ = std::max(inode_last_, copy.inode_last_);
    restart();
}

Disk Disk::clone() const {
    std::map<std::uint64_t, InodePtr> copies;
    for (const auto& [number, inode] : inodes()) copies.emplace(number, std::make_shared<Inode>(*inode));
    Disk copy;
    copy.files_ = files_;
    copy.durable_ = durable_;
    copy.name_changes_ = name_changes_;
    for (auto* files : {&copy.files_, &copy.durable_})
        for (auto& [path, inode] : *files) inode = copies.at(inode->number);
    for (auto& change : copy.name_changes_)
        if (change.inode) change.inode = copies.at(change.inode->number);
    copy.capacity = capacity;
    copy.reserved = reserved;
    copy.overwriting = overwriting;
    copy.inode_last_ = inode_last_;
    copy.order_last_ = order_last_;
    return copy;
}

}  // namespace zabd::sim
