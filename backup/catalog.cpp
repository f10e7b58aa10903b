#include "backup/catalog.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace zabd::backup {

Result<Catalog> Catalog::open(storage::FileSystem& files, const std::filesystem::path& place) {
    Catalog catalog(files, place);
    if (std::error_code error; std::filesystem::is_regular_file(place, error)) {
        const auto reader = FileReader::open(files, place);
        if (!reader) return std::unexpected(reader.error());
        catalog.paths_[Name::of(reader->header())] = place;
        return catalog;
    }
    const auto names = files.list(place);
    if (!names) return failure(ErrorKind::kBadConfig, names.error().where);
    for (const auto& text : *names)
        if (const auto name = Name::parse(text)) catalog.paths_[*name] = place / text;
    if (!catalog.paths_.empty()) return catalog;
    return failure(
        ErrorKind::kBadConfig,
        place.string() + ": has no file of a backup or an archive. If a backup was renamed, give the file itself");
}

Result<FileReader> Catalog::reader(const Name& name) const {
    auto reader = FileReader::open(*files_, paths_.at(name));
    if (!reader || Name::of(reader->header()) == name) return reader;
    return failure(ErrorKind::kDamaged,
                   paths_.at(name).string() + ": has the content of " + Name::of(reader->header()).text());
}

Zxid Catalog::zxid_highest() const {
    Zxid highest;
    for (const auto& [name, path] : paths_) highest = std::max(highest, name.zxid);
    return highest;
}

Result<std::vector<Name>> Catalog::chain_to(const Target& target) const {
    if (!target.zxid && !target.is_before({}, paths_.rbegin()->first.time_ms))
        return chain_to({.zxid = zxid_highest()});
    auto why_not = not_covered(target);
    for (const auto& name : candidates(target)) {
        auto chain = chain_ending_with(name);
        if (chain && !target.is_before(chain->front().zxid, chain->front().time_ms)) return chain;
        if (!chain) why_not = chain.error();
    }
    return std::unexpected(why_not);
}

/// Of each member the first base and the first log that do not end before the target.
std::vector<Name> Catalog::candidates(const Target& target) const {
    std::vector<Name> found;
    std::set<std::pair<std::int32_t, Kind>> seen;
    for (const auto& [name, path] : paths_) {
        const bool reaches = target.zxid ? name.zxid >= *target.zxid : name.time_ms >= *target.time_ms;
        if (reaches && seen.emplace(name.server, name.kind).second) found.push_back(name);
    }
    return found;
}

Result<std::vector<Name>> Catalog::chain_ending_with(Name last) const {
    std::vector<Name> chain{last};
    while (chain.back().kind == Kind::kLog) {
        const auto log = reader(chain.back());
        if (!log) return std::unexpected(log.error());
        auto before = Name::of(log->header().from, last.server, Kind::kBase);
        if (!paths_.contains(before)) before.kind = Kind::kLog;
        if (!paths_.contains(before) || chain.size() > paths_.size()) {
            return failure(ErrorKind::kDamaged,
                           fmt::format("{}: the file before it is missing, which ends with {}",
                                       paths_.at(chain.back()).string(), moment_text(before.zxid, before.time_ms)));
        }
        chain.push_back(before);
    }
    std::ranges::reverse(chain);
    return chain;
}

std::optional<Name> Catalog::log_after(const Name& name) const {
    const auto continues = [&](const Name& next) {
        if (next.kind != Kind::kLog || next.zxid < name.zxid) return false;
        const auto log = reader(next);
        return log && log->header().from.zxid <= name.zxid;
    };
    const auto own = std::find_if(paths_.upper_bound(name), paths_.end(), [&](const auto& file) {
        return file.first.server == name.server && file.first.kind == Kind::kLog;
    });
    if (own != paths_.end() && continues(own->first)) return own->first;
    for (const auto& other : candidates({.zxid = Zxid{name.zxid.value + 1}}))
        if (other.server != name.server && continues(other)) return other;
    return std::nullopt;
}

Error Catalog::not_covered(const Target& target) const {
    std::optional<Name> earlier, later;
    for (const auto& [name, path] : paths_) {
        if (!target.is_before(name.zxid, name.time_ms)) {
            earlier = name;
        } else if (!later && name.kind == Kind::kBase) {
            later = name;
        }
    }
    auto text = place_.string() + ": does not have the state at " + target.text();
    if (earlier) text += ". The last one before it is " + moment_text(earlier->zxid, earlier->time_ms);
    if (later) text += ". The first one after it is " + moment_text(later->zxid, later->time_ms);
    return {ErrorKind::kBadConfig, text};
}

}  // namespace zabd::backup
