// Counts which paths are used most and which clients cost most, in limited memory and time.
//
// Rules     The first kExactPerSecond operations of each second are counted exactly, and so is every large request,
//           except for the paths of a large multi's small operations. Of the rest, one in kSampleInterval is counted,
//           and stands for so many. The intervals vary by a fixed sequence, so that a regular client cannot hide.
//           Client::used also gets a client's first requests, and then one a second, so that a quiet one is not missed.
// Bounds    kPathsMax paths of at most kPathBytesMax bytes; longer paths are not counted. kClientsMax clients in each
//           period, with kClientPathsMax paths each. The lightest are evicted (heavy_hitters.hpp).
#pragma once

#include "core/clients/client_state.hpp"
#include "core/context.hpp"
#include "core/inspect/heavy_hitters.hpp"
#include "core/inspect/load_stats.hpp"
#include "core/request.hpp"
#include "znode/tree.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace zabd::core {

/// The traffic of each namespace, which is ZooKeeper's word for a child of the root with all below it.
///
/// Bounds    kNamesMax namespaces have an entry. They must exist, and have a short name of letters, digits and "-_.".
///           All other traffic counts as kOtherNamespaces. A deleted namespace loses its entry when the table is full.
class NamespaceCounter {
public:
    static constexpr std::size_t kNamesMax = 64;
    static constexpr std::size_t kNameBytesMax = 64;

    /// The entry that counts this path, which may be any text.
    [[nodiscard]] NamespaceLoad& of(std::string_view path, const znode::Tree& tree);
    /// Allows one more search for deleted namespaces.
    void allow_sweep() { may_sweep_ = true; }
    /// Without `named`, all traffic is in kOtherNamespaces.
    [[nodiscard]] NamespaceLoads all(bool named) const;

private:
    NamespaceLoads named_;
    NamespaceLoad others_;
    NamespaceLoad swept_;  // keeps the sum from falling
    bool may_sweep_ = true;
};

/// The paths that are used most.
template <std::size_t kPathsMax>
class PathCounter {
public:
    /// `use` has no path.
    void add(std::string_view path, const PathLoad& use) {
        const auto is_it = [&](const PathLoad& load) { return load.path == path; };
        paths_.weigh(std::hash<std::string_view>{}(path), use.weight(), is_it,
                     [&] { return PathLoad{std::string(path)}; }) += use;
    }
    void add(const PathLoads& loads) {
        for (const auto& load : loads.paths) add(load.path, load);
        complete_ = complete_ && loads.complete;
    }
    /// In no order.
    [[nodiscard]] PathLoads all() const { return {paths_.entries(), complete_ && !paths_.dropped_some()}; }

private:
    HeavyHitters<PathLoad, kPathsMax> paths_;
    bool complete_ = true;
};

class Loads {
public:
    static constexpr std::size_t kExactPerSecond = 2000;
    static constexpr std::size_t kLargeBytes = 16 << 10;
    static constexpr std::uint32_t kSampleInterval = 64;
    static constexpr std::size_t kPathsMax = 256;
    static constexpr std::size_t kPathBytesMax = 1024;
    static constexpr std::size_t kClientsMax = 128;
    static constexpr std::size_t kClientPathsMax = 8;

    explicit Loads(const CoreView& core) : core_(core) {}

    /// The cost of a read. It is empty for a write: its cost is estimated from its operations.
    struct Answered {
        std::size_t reply_bytes;
        std::uint64_t work;
    };
    /// Call it once for each read when it is answered, and for each write when it arrives.
    void note(const Client& client, const Request& request, Answered answered = {}) {
        const bool large = request.frame.size() + answered.reply_bytes >= kLargeBytes;
        if (exact_left_ != 0 || large) {
            count(client, request, answered, 1);
        } else if (sample_next()) {
            count(client, request, answered, kSampleInterval);
        } else if (client.used.has_credit(credit_clock_)) {
            note_unsampled(client, request);
        }
    }
    void time_passed();
    void reset_paths() { paths_ = earlier_paths_ = {}; }

    /// Since the start or the last reset. Those used most come first.
    [[nodiscard]] PathLoads paths() const;
    [[nodiscard]] const NamespaceCounter& namespaces() const { return namespaces_; }
    /// The period before this one, and this one so far.
    [[nodiscard]] std::array<PeriodLoads, 2> periods() const;
    /// The requests and bytes per second of the callers that the tenant admits, in those two periods.
    [[nodiscard]] Usage rate_of(const std::string& tenant) const;

private:
    struct CountedClient {
        ClientLoad load;
        PathCounter<kClientPathsMax> paths{};
    };

    [[nodiscard]] PeriodLoads this_period() const;
    [[nodiscard]] CountedClient& count_client(const Client& client, const Usage& usage);
    [[nodiscard]] bool sample_next() {
        if (--until_next_ != 0) return false;
        random_ = random_ * 1664525 + 1013904223;  // Numerical Recipes' generator: the high bits are good enough
        until_next_ = 1 + (random_ >> 16) % (2 * kSampleInterval - 1);
        return true;
    }
    /// `times`: how many requests it stands for.
    void count(const Client& client, const Request& request, Answered answered, std::uint64_t times);
    void count_path(CountedClient& client, std::string_view path, bool write, std::size_t bytes, std::uint64_t times);
    void count_for_tenant(const Client& client, std::string_view path, std::size_t bytes, std::uint64_t times);
    void note_unsampled(const Client& client, const Request& request);

    CoreView core_;
    PathCounter<kPathsMax> earlier_paths_;
    NamespaceCounter namespaces_;
    HeavyHitters<CountedClient, kClientsMax> clients_;  // of this period, as the next three
    PathCounter<kPathsMax> paths_;
    Usage total_;
    WallTime begin_{};
    PeriodLoads before_;
    std::map<std::string, Usage> tenants_, tenants_before_;
    Instant second_ends_{};
    std::size_t exact_left_ = kExactPerSecond;
    std::uint32_t until_next_ = kSampleInterval;
    std::uint32_t credit_clock_ = UsedPaths::kCreditMax;
    std::uint32_t random_ = 1;
};

}  // namespace zabd::core
