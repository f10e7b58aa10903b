#include "core/inspect/loads.hpp"

#include "core/clients/read_context.hpp"
#include "core/request.hpp"
#include "wire/tenant_query.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::size_t kLoadIdentitiesMax = 3;

ClientLoad load_of(const Client& client) {
    return {client.session, client.status.address, client.identity_names(kLoadIdentitiesMax)};
}

bool fits_label(std::string_view name) {
    const auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
               c == '.';
    };
    return !name.empty() && name.size() <= NamespaceCounter::kNameBytesMax && std::ranges::all_of(name, plain);
}

/// Counters are public, so they must not show whether a tenant has a node that it has refused to the client.
std::size_t result_bytes_at(wire::OpCode op, std::string_view path, const Client& client, const znode::State& state) {
    const auto* node = state.tree.find(path);
    znode::Permissions caller(client.identities);
    return node && (state.tenants.empty() || client.gate.at(state.tenants, path, caller).allows())
               ? result_bytes(op, *node, state)
               : 0;
}

}  // namespace

void Loads::time_passed() {
    if (core_.now.monotonic >= second_ends_) {
        second_ends_ = core_.now.monotonic + std::chrono::seconds(1);
        exact_left_ = kExactPerSecond;
        ++credit_clock_;
        namespaces_.allow_sweep();
    }
    const WallTime begin{std::to_underlying(core_.now.wall) / kLoadPeriodMs * kLoadPeriodMs};
    if (begin == begin_) return;
    before_ = this_period();
    earlier_paths_.add(before_.used);
    begin_ = begin;
    clients_ = {};
    paths_ = {};
    total_ = {};
    tenants_before_ = std::exchange(tenants_, {});
}

void Loads::count(const Client& client, const Request& request, Answered answered, std::uint64_t times) {
    const bool write = is_write(request.header.op);
    const auto operations = operations_of(request.header.op, request.body);
    const auto bytes = request.frame.size() + answered.reply_bytes;
    const bool samples_paths = exact_left_ == 0 && times == 1 && bytes < kLargeBytes * operations.size();
    exact_left_ -= std::min(exact_left_, std::max<std::size_t>(operations.size(), 1));
    const auto work = write ? (4 + 2 * operations.size()) * Work::kItem + Work::of_bytes(bytes) : answered.work;
    const auto scaled = [&](std::uint64_t value) { return static_cast<std::int64_t>(value * times); };
    auto& counted = count_client(client, {.requests = scaled(1), .bytes = scaled(bytes), .cost = scaled(work)});
    for (const auto& [op, path, written] : operations) {
        const bool sampled = samples_paths && written < kLargeBytes;
        if ((sampled && !sample_next()) || path.starts_with(wire::kTenantQueryPrefix)) continue;
        client.used.note(path, write && op != wire::OpCode::kCheck, core_.now.monotonic);
        count_for_tenant(client, path, bytes / operations.size(), sampled ? kSampleInterval : times);
        // A listing is its whole reply, which saves a look-up.
        const bool lists = is_listing(request.header.op);
        const auto read =
            write || lists ? answered.reply_bytes : result_bytes_at(op, path, client, core_.machine().state());
        count_path(counted, path, write, write ? written : std::min(read, answered.reply_bytes),
                   sampled ? kSampleInterval : times);
    }
}

Loads::CountedClient& Loads::count_client(const Client& client, const Usage& usage) {
    total_ += usage;
    const auto key = client.session == SessionId::kNone ? load_of(client).key() : std::string();
    const auto is_it = [&](const CountedClient& one) {
        return key.empty() ? one.load.session == client.session : one.load.key() == key;
    };
    const auto hash = key.empty() ? std::hash<SessionId>{}(client.session) : std::hash<std::string>{}(key);
    auto& counted = clients_.weigh(hash, static_cast<std::uint64_t>(usage.cost), is_it,
                                   [&] { return CountedClient{load_of(client)}; });
    counted.load.usage += usage;
    return counted;
}

void Loads::count_path(CountedClient& client, std::string_view path, bool write, std::size_t bytes,
                       std::uint64_t times) {
    if (path.empty()) return;
    auto& space = namespaces_.of(path, core_.machine().state().tree);
    (write ? space.writes : space.reads) += times;
    (write ? space.written_bytes : space.read_bytes) += bytes * times;
    if (path.size() > kPathBytesMax) return;
    const PathLoad use{{}, write ? 0 : times, write ? times : 0, bytes * times};
    paths_.add(path, use);
    client.paths.add(path, use);
}

void Loads::count_for_tenant(const Client& client, std::string_view path, std::size_t bytes, std::uint64_t times) {
    const auto& tenants = core_.machine().state().tenants;
    if (tenants.empty()) return;
    znode::Permissions permissions(client.identities);
    const auto standing = client.gate.at(tenants, path, permissions);
    if (standing.place != znode::Standing::Place::kSubtree || !standing.allows()) return;
    tenants_[standing.tenant->name] +=
        {.requests = static_cast<std::int64_t>(times), .bytes = static_cast<std::int64_t>(bytes * times)};
}

void Loads::note_unsampled(const Client& client, const Request& request) {
    client.used.spend_credit(credit_clock_);
    for (const auto& [op, path, written] : operations_of(request.header.op, request.body))
        client.used.note(path, is_write(request.header.op) && op != wire::OpCode::kCheck, core_.now.monotonic);
}

Usage Loads::rate_of(const std::string& tenant) const {
    Usage sum;
    for (const auto* period : {&tenants_before_, &tenants_})
        if (const auto found = period->find(tenant); found != period->end()) sum += found->second;
    const auto elapsed_ms = std::to_underlying(core_.now.wall) - std::to_underlying(begin_);
    const auto span_ms = kLoadPeriodMs + std::clamp<std::int64_t>(elapsed_ms, 0, kLoadPeriodMs);
    const auto per_second = [&](std::int64_t amount) { return (amount * 1000 + span_ms - 1) / span_ms; };
    return {.requests = per_second(sum.requests), .bytes = per_second(sum.bytes)};
}

PathLoads Loads::paths() const {
    auto sum = earlier_paths_;
    sum.add(paths_.all());
    auto all = sum.all();
    std::ranges::sort(all.paths, [](const PathLoad& left, const PathLoad& right) {
        const auto uses = [](const PathLoad& load) { return load.reads + load.writes; };
        return uses(left) != uses(right) ? uses(left) > uses(right) : left.path < right.path;
    });
    return all;
}

PeriodLoads Loads::this_period() const {
    PeriodLoads period{.begin = begin_, .total = total_, .used = paths_.all()};
    period.clients.reserve(clients_.entries().size());
    for (const auto& [load, paths] : clients_.entries()) period.clients.emplace_back(load).used = paths.all();
    return period;
}

std::array<PeriodLoads, 2> Loads::periods() const { return {before_, this_period()}; }

// --- namespaces ------------------------------------------------------------------------------------------------------

NamespaceLoad& NamespaceCounter::of(std::string_view path, const znode::Tree& tree) {
    if (!path.starts_with('/')) return others_;
    const auto top = path.substr(0, path.find('/', 1));
    const auto name = top.substr(1);
    if (const auto found = named_.find(name); found != named_.end()) return found->second;
    if (named_.size() == kNamesMax && std::exchange(may_sweep_, false)) {
        std::erase_if(named_, [&](const auto& entry) {
            const bool deleted = tree.find("/" + entry.first) == nullptr;
            if (deleted) swept_ += entry.second;
            return deleted;
        });
    }
    if (named_.size() == kNamesMax || !fits_label(name) || tree.find(top) == nullptr) return others_;
    return named_[std::string(name)];
}

NamespaceLoads NamespaceCounter::all(bool named) const {
    auto loads = named ? named_ : NamespaceLoads{};
    auto& others = loads[std::string(kOtherNamespaces)] = others_;
    if (named) return loads;
    others += swept_;
    for (const auto& [name, load] : named_) others += load;
    return loads;
}

}  // namespace zabd::core
