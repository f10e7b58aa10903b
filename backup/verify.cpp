#include "backup/verify.hpp"

#include "backup/replay.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

namespace zabd::backup {
namespace {

/// Of the files of one member.
class Verification {
public:
    Verification(const Catalog& catalog, VerifyReport& report) : catalog_(catalog), report_(report) {}

    void add(const Name& name) {
        auto read = name.kind == Kind::kBase ? add_base(name) : add_log(name);
        if (read) return;
        report_.problems.push_back(std::move(read.error().where));
        at_.reset();
        if (name.kind == Kind::kLog) unreachable_.insert(name);
    }

private:
    Result<void> add_base(const Name& name) {
        if (auto read = replay_.read(catalog_, name); !read) return read;
        if (at_ != replay_.header().to) report_.spans.push_back({.first = name});
        ++report_.spans.back().bases;
        extend_span(name);
        return {};
    }

    Result<void> add_log(const Name& name) {
        auto reader = catalog_.reader(name);
        if (!reader) return std::unexpected(reader.error());
        const auto from = reader->header().from;
        if (at_ != from && unreachable_.contains(Name::of(from, name.server, Kind::kLog))) {
            unreachable_.insert(name);  // the cause is reported already
            return reader->read({});
        }
        // After a crash a server may continue an earlier file than its last one.
        const auto chain = at_ == from ? std::vector{name} : catalog_.chain_ending_with(name);
        if (!chain) return std::unexpected(chain.error());
        for (const auto& link : *chain) {
            if (auto read = replay_.read(catalog_, link); !read) return read;
        }
        if (!at_) report_.spans.push_back({.first = chain->front()});
        ++report_.spans.back().logs;
        extend_span(name);
        return {};
    }

    void extend_span(const Name& name) {
        at_ = replay_.header().to;
        auto& span = report_.spans.back();
        span.last = name;
        span.nodes = replay_.state().state().tree.node_count();
        span.digest = replay_.state().state().tree.digest();
        span.sessions = replay_.state().sessions().size();
        span.members = replay_.header().members;
    }

    const Catalog& catalog_;
    VerifyReport& report_;
    Replay replay_{Replay::Filter{}};
    std::optional<Point> at_;     // of replay_, and the end of the last span
    std::set<Name> unreachable_;  // logs
};

}  // namespace

Result<VerifyReport> verify(storage::FileSystem& files, const VerifyOptions& options) {
    const auto catalog = Catalog::open(files, options.place);
    if (!catalog) return std::unexpected(catalog.error());
    std::map<std::int32_t, std::vector<Name>> by_server;
    for (const auto& [name, path] : catalog->files()) by_server[name.server].push_back(name);
    VerifyReport report;
    for (auto& [server, names] : by_server) {
        // The log that leads to a base comes before that base.
        std::ranges::sort(
            names, {}, [](const Name& name) { return std::tuple(name.time_ms, name.zxid, name.kind == Kind::kBase); });
        Verification verification(*catalog, report);
        for (const auto& name : names) verification.add(name);
    }
    return report;
}

std::string members_text(const std::string& members) {
    std::string text;
    std::istringstream lines(members);
    for (std::string line; std::getline(lines, line);) text += "    " + printable(line) + "\n";
    return text;
}

std::string text_of(const VerifyReport& report) {
    std::string text;
    for (const auto& span : report.spans) {
        if (span.logs != 0) text += "every state from " + moment_text(span.first.zxid, span.first.time_ms) + " to ";
        text += fmt::format("{}\n    server={} bases={} logs={} nodes={} sessions={} digest={:x}\n{}",
                            moment_text(span.last.zxid, span.last.time_ms), span.last.server, span.bases, span.logs,
                            span.nodes, span.sessions, span.digest, members_text(span.members));
    }
    for (const auto& problem : report.problems) text += "problem: " + problem + "\n";
    return report.problems.empty() ? text + "all files are whole\n" : text;
}

}  // namespace zabd::backup
