#include "wire/health_record.hpp"

#include "base/number.hpp"

#include <algorithm>
#include <utility>

namespace zabd::wire {
namespace {

constexpr std::string_view kWritesAccepted = "accepted";

/// Removes the text up to and including `separator`, or all of it, and returns the part before the separator.
std::string_view cut_before(std::string_view separator, std::string_view& text) {
    const auto part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + separator.size(), text.size()));
    return part;
}

template <class Number>
Number cut_health_number(std::string_view& text) {
    return parse_number<Number>(cut_before(" ", text)).value_or(0);
}

ServerId cut_server_id(std::string_view& text) {
    return ServerId{cut_health_number<std::underlying_type_t<ServerId>>(text)};
}

std::set<ServerId> parse_id_list(std::string_view text) {
    std::set<ServerId> servers;
    while (!text.empty()) servers.insert(cut_server_id(text));
    return servers;
}

std::string id_list(const std::set<ServerId>& servers) {
    std::string text;
    for (const auto server : servers) text += (text.empty() ? "" : " ") + std::to_string(std::to_underlying(server));
    return text;
}

std::string ascii_line(std::string_view text) {
    std::string line(text);
    std::ranges::replace_if(line, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
    return line;
}

std::string finding_text(const auto& finding) {
    return std::string(kind_name(finding.kind)) + ": " + ascii_line(finding.text);
}

template <class Kind>
HealthFinding<Kind> parse_finding(const auto& names, std::string_view text) {
    const auto kind = static_cast<Kind>(std::ranges::find(names, cut_before(": ", text)) - names.begin());
    return {kind, ascii_line(text)};
}

void parse_health_field(std::string_view name, std::string_view value, HealthRecord& record) {
    if (name == "Id") record.id = cut_server_id(value);
    if (name == "History") record.history = parse_history(value).value_or(HistoryId::kNone);
    if (name == "Epoch") record.epoch = cut_health_number<Epoch>(value);
    if (name == "Voters") record.voters = parse_id_list(value);
    if (name == "Observers") record.observers = parse_id_list(value);
    if (name == "Leader") record.leader = cut_server_id(value);
    if (name == "Lag ms") record.lag = Millis(cut_health_number<Millis::rep>(value));
    if (name == "Learner")
        record.learners.push_back({cut_server_id(value), cut_health_number<std::uint64_t>(value),
                                   Millis(cut_health_number<Millis::rep>(value))});
    if (name == "Differs from") record.differing = parse_id_list(value);
    if (name == "Unheard") record.unheard = parse_id_list(value);
    if (name == "Round trip")
        record.round_trips.insert({cut_server_id(value), Millis(cut_health_number<Millis::rep>(value))});
    if (name == "Advice") record.advice = ascii_line(value);
    if (name == "Warning") record.warnings.push_back(parse_finding<WarningKind>(kWarningNames, value));
    if (name == "Members") record.declared_members = value == "declared";
    if (name == "Plaintext") record.plaintext_too = value == "open";
    if (name == "Locks") record.locks_delayed = value == "delayed";
    if (name == "Hard quotas") record.ignores_quotas = value == "ignored";
    if (name == "Checking") record.checking = true;
    if (name == "Writes" && value != kWritesAccepted) record.refusal = parse_finding<RefusalKind>(kRefusalNames, value);
}

}  // namespace

static_assert(std::to_underlying(RefusalKind::kOther) == kRefusalNames.size());
static_assert(std::to_underlying(WarningKind::kOther) == kWarningNames.size());

std::string_view kind_name(RefusalKind kind) {
    return kind == RefusalKind::kOther ? "other" : kRefusalNames.at(std::to_underlying(kind));
}

std::string_view kind_name(WarningKind kind) {
    return kind == WarningKind::kOther ? "other" : kWarningNames.at(std::to_underlying(kind));
}

const HealthRecord::Learner* HealthRecord::learner(ServerId server) const {
    const auto found = std::ranges::find(learners, server, &Learner::id);
    return found == learners.end() ? nullptr : &*found;
}

const HealthRecord::Warning* HealthRecord::warning(WarningKind kind) const {
    const auto found = std::ranges::find(warnings, kind, &Warning::kind);
    return found == warnings.end() ? nullptr : &*found;
}

std::string health_lines(const HealthRecord& record) {
    std::string text;
    const auto add = [&](std::string_view name, std::string_view value) {
        if (!value.empty()) text.append(name).append(": ").append(value).append("\n");
    };
    add("Id", id_list({record.id}));
    if (record.history != HistoryId::kNone) add("History", history_text(record.history));
    add("Epoch", std::to_string(record.epoch));
    add("Voters", id_list(record.voters));
    add("Observers", id_list(record.observers));
    if (record.leader) add("Leader", id_list({*record.leader}));
    add("Lag ms", std::to_string(record.lag.count()));
    for (const auto& [id, lag_txns, lag] : record.learners)
        add("Learner", id_list({id}) + " " + std::to_string(lag_txns) + " " + std::to_string(lag.count()));
    add("Differs from", id_list(record.differing));
    add("Unheard", id_list(record.unheard));
    for (const auto& [id, time] : record.round_trips)
        add("Round trip", id_list({id}) + " " + std::to_string(time.count()));
    add("Advice", record.advice);
    if (record.declared_members) add("Members", "declared");
    if (record.plaintext_too) add("Plaintext", "open");
    if (record.locks_delayed) add("Locks", "delayed");
    if (record.ignores_quotas) add("Hard quotas", "ignored");
    for (const auto& warning : record.warnings) add("Warning", finding_text(warning));
    if (record.checking) add("Checking", "files");
    add("Writes", record.refusal ? finding_text(*record.refusal) : std::string(kWritesAccepted));
    return text;
}

std::optional<HealthRecord> parse_health_lines(std::string_view text) {
    HealthRecord record;
    while (text.contains('\n')) {
        auto value = cut_before("\n", text);
        const auto name = cut_before(": ", value);
        parse_health_field(name, value, record);
        if (name == "Writes") return record;
    }
    return std::nullopt;
}

}  // namespace zabd::wire
