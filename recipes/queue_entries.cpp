#include "recipes/queue_entries.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <limits>
#include <tuple>

namespace zabd::recipes {

namespace {

constexpr std::string_view kBase = "queue-";
constexpr std::size_t kEntryNumberDigits = 10;  // at least; the server pads with zeros to this width, sign included
constexpr std::size_t kPriorityDigits = 8;

constexpr std::uint32_t kVersion = 0x00010001;
constexpr char kMessage = 0x01;
constexpr char kEnd = 0x02;

/// Parses the rank at the front of `text` (the name after "queue-"), and removes it from `text`.
std::optional<std::int64_t> parse_rank(QueueForm form, std::string_view& text) {
    switch (form) {
        case QueueForm::kPlain: return 0;
        case QueueForm::kPriority: {
            if (text.size() < 1 + kPriorityDigits) return std::nullopt;
            const char sign = text.front();
            const auto bits = parse_number<std::uint32_t>(text.substr(1, kPriorityDigits), 16);
            if (!bits) return std::nullopt;
            const auto priority = static_cast<std::int32_t>(*bits);
            if (sign != (priority >= 0 ? '1' : '0')) return std::nullopt;
            text.remove_prefix(1 + kPriorityDigits);
            return priority;
        }
        case QueueForm::kDelay: {
            const auto end = text.find('|', 1);
            if (!text.starts_with('|') || end == std::string_view::npos) return std::nullopt;
            const auto due_ms = parse_number<std::int64_t>(text.substr(1, end - 1), 16);
            text.remove_prefix(end + 1);
            return due_ms;
        }
    }
    return std::nullopt;
}

/// The counter has wrapped if there are numbers near both ends of its range: no entry lives so long that the counter
/// advances by half its range.
bool counter_wrapped(const std::vector<QueueEntry>& entries) {
    constexpr auto kQuarter = std::numeric_limits<std::int32_t>::max() / 2;
    const auto [least, most] = std::ranges::minmax(entries, {}, &QueueEntry::number);
    return least.number < -kQuarter && most.number > kQuarter;
}

void append_size(std::string& out, std::uint32_t value) {
    char bytes[sizeof value];
    store_big_endian(bytes, value);
    out.append(bytes, sizeof bytes);
}

std::optional<std::uint32_t> read_size(std::string_view& in) {
    if (in.size() < sizeof(std::uint32_t)) return std::nullopt;
    const auto value = load_big_endian<std::uint32_t>(in.data());
    in.remove_prefix(sizeof value);
    return value;
}

std::optional<Messages> decode_curator(std::string_view in) {
    if (read_size(in) != kVersion) return std::nullopt;
    Messages messages;
    while (in.starts_with(kMessage)) {
        in.remove_prefix(1);
        const auto size = read_size(in);
        if (!size || *size > in.size()) return std::nullopt;
        messages.emplace_back(in.substr(0, *size));
        in.remove_prefix(*size);
    }
    if (in.size() != 1 || in.front() != kEnd) return std::nullopt;
    return messages;
}

/// Hexadecimal, with at least eight characters, a sign included.
std::string eight_digits(std::int64_t number) {
    const bool negative = number < 0;
    const auto size = negative ? 0 - static_cast<unsigned long long>(number) : static_cast<unsigned long long>(number);
    std::array<char, 24> text{};
    std::snprintf(text.data(), text.size(), negative ? "-%07llX" : "%08llX", size);
    return text.data();
}

}  // namespace

std::string entry_base(QueueForm form, std::int64_t rank) {
    switch (form) {
        case QueueForm::kPlain: return std::string(kBase);
        case QueueForm::kPriority:
            return std::string(kBase) + (rank >= 0 ? '1' : '0') + eight_digits(static_cast<std::uint32_t>(rank));
        case QueueForm::kDelay: return std::string(kBase) + '|' + eight_digits(rank) + '|';
    }
    ZABD_ASSERT(false);
    return {};
}

std::string plain_entry_name(std::int64_t number) {
    const auto digits = std::to_string(number);
    return std::string(kBase).append(kEntryNumberDigits - std::min(digits.size(), kEntryNumberDigits), '0') + digits;
}

std::optional<QueueEntry> parse_entry(QueueForm form, std::string_view name) {
    if (!name.starts_with(kBase)) return std::nullopt;
    auto rest = name.substr(kBase.size());
    const auto rank = parse_rank(form, rest);
    const auto number = parse_number<std::int32_t>(rest);
    if (!rank || !number || rest.size() < kEntryNumberDigits) return std::nullopt;
    return QueueEntry{.name = std::string(name), .rank = *rank, .number = *number};
}

std::vector<QueueEntry> parse_entries(QueueForm form, const std::vector<std::string>& children) {
    std::vector<QueueEntry> entries;
    for (const auto& child : children) {
        if (auto entry = parse_entry(form, child)) entries.push_back(*std::move(entry));
    }
    if (entries.empty()) return entries;
    const bool wrapped = counter_wrapped(entries);
    std::ranges::sort(entries, {}, [wrapped](const QueueEntry& entry) {
        const auto unsigned_number = static_cast<std::uint32_t>(entry.number);
        const auto place = wrapped ? std::int64_t{unsigned_number} : std::int64_t{entry.number};
        return std::tuple(entry.rank, place);
    });
    return entries;
}

std::string encode_messages(const Messages& messages) {
    std::string data;
    append_size(data, kVersion);
    for (const auto& message : messages) {
        data += kMessage;
        append_size(data, static_cast<std::uint32_t>(message.size()));
        data += message;
    }
    data += kEnd;
    return data;
}

Messages decode_messages(std::string_view data) {
    if (auto messages = decode_curator(data)) return *std::move(messages);
    return {std::string(data)};
}

}  // namespace zabd::recipes
