// Where backups and archives are kept: a directory, a command, or whatever rclone reaches. open.hpp opens one.
//
// Use       An object is cheap, and serves one job on one thread. A writer creates a file in `staging`, and calls put().
// Rules     An object is written once and never replaced. An upload gets its name only when it is complete. Other
//           programs, such as cp or zabd 0.6.0 with an old rclone, may leave the beginning of a file under its name.
// Errors    A store retries for some seconds before it returns an error. An error of get() or of its Input concerns only
//           that object, unless check() fails afterwards. It has the cause and the remedy, and no credential.
#pragma once

#include "base/result.hpp"
#include "storage/disk/input.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace zabd::backup {

struct StoreTraits {
    std::string place;                // for messages
    std::filesystem::path staging{};  // a local directory
    bool in_place = false;            // `staging` is the store itself, so a file stays there after put()
    bool compressed = false;          // new files are gzip, and their names say so
    bool write_only = false;          // nothing can be read or removed
    std::string only{};               // if set, the user has named this one file, and `place` is its address
};

struct ObjectInfo {
    std::uint64_t bytes = 0;
    std::optional<std::int64_t> written_ms{};  // since 1970, by the store's clock
    bool is_cold = false;                      // by its storage class, which does not always tell
};

/// Why one object cannot be read from a store that works. Only kMissing says that its content is gone.
enum class Obstacle : std::uint8_t { kUnknown, kMissing, kCold, kForbidden, kUndecryptable };
/// The object may well be intact, but a retry will not bring it.
[[nodiscard]] constexpr bool withholds(Obstacle obstacle) {
    return obstacle == Obstacle::kCold || obstacle == Obstacle::kForbidden;
}

class Store {
public:
    static constexpr std::size_t kHeadBytes = 64 << 10;
    /// With kHead, the input may end after kHeadBytes.
    enum class Part : std::uint8_t { kHead, kWhole };

    explicit Store(StoreTraits traits) : traits_(std::move(traits)) {}
    virtual ~Store() = default;

    [[nodiscard]] const StoreTraits& traits() const { return traits_; }
    /// For messages.
    [[nodiscard]] std::string address_of(const std::string& name) const {
        return traits_.only.empty() ? (std::filesystem::path(traits_.place) / name).string() : traits_.place;
    }

    /// On success the file is stored, as far as this kind of store can check. If the store has these bytes already,
    /// nothing is uploaded. ErrorKind::kInUse: it has other bytes under this name, so a retry cannot help.
    virtual Result<void> put(const std::string& /*name*/) { return cannot("written"); }
    /// ErrorKind::kCorrupt: the object cannot be decrypted.
    virtual Result<std::unique_ptr<storage::Input>> get(const std::string& /*name*/, Part) { return cannot("read"); }
    /// All names in ascending order, or an error: never only some.
    virtual Result<std::vector<std::string>> list() { return cannot("read"); }
    /// Of a name of the last list(). It costs no request.
    [[nodiscard]] virtual std::optional<ObjectInfo> info_of(const std::string& /*name*/) const { return {}; }
    /// In any order. A missing object is no error.
    virtual Result<void> remove(std::span<const std::string> /*names*/) { return cannot("changed"); }

    /// A hint, which replaces the last one: these listed files are read next, roughly in this order.
    virtual void expect(std::span<const std::string> /*names*/) {}
    /// Whether another program may still be copying the file.
    [[nodiscard]] virtual bool was_just_written(const std::string& /*name*/) const { return false; }
    /// After get() or its Input has failed for this name, or put() could not read the object to compare it.
    [[nodiscard]] virtual Obstacle obstacle_of(const std::string& /*name*/) const { return Obstacle::kUnknown; }
    /// Fails for good once the whole store has failed. Then conclude nothing from files that could not be read.
    [[nodiscard]] virtual Result<void> check() const { return {}; }

private:
    [[nodiscard]] std::unexpected<Error> cannot(const char* verb) const {
        return failure(ErrorKind::kBadConfig, traits_.place + ": cannot be " + verb);
    }

    StoreTraits traits_;
};

}  // namespace zabd::backup
