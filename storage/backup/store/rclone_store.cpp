// The store of open_rclone_store().
//
// Each run of rclone costs a tenth of a second and several round trips. So files that were announced with expect() are
// fetched in batches, of which the last two stay in memory. Any other file is streamed.
#include "base/number.hpp"
#include "base/text.hpp"
#include "storage/backup/store/download.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/backup/store/upload.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <map>
#include <optional>
#include <random>
#include <ranges>
#include <utility>

namespace zabd::backup {
namespace {

constexpr std::string_view kProbePrefix = "zabd-probe-";

/// Empty unless the address is that of one backup, as zabctl has printed it.
std::string backup_named_in(const std::string& address) {
    std::string name;
    RE2::PartialMatch(address, R"([^/][/:]([^/:]+\.base(?:\.gz)?)$)", &name);
    return name;
}

Error error_of(const std::string& subject, const Diagnosis& found) {
    const auto kind = found.cause == Cause::kSetup           ? ErrorKind::kBadConfig
                      : found.cause == Cause::kUndecryptable ? ErrorKind::kCorrupt
                                                             : ErrorKind::kIo;
    return {kind, subject + ": " + found.text};
}

/// A folder counts as one name.
std::map<std::string, ObjectInfo> parse_listing(std::string_view lines) {
    std::map<std::string, ObjectInfo> objects;
    while (!lines.empty()) {
        auto line = take_until("\n", lines);
        ObjectInfo info{parse_number<std::uint64_t>(take_until(";", line)).value_or(0)};
        const std::string time(take_until(";", line));
        if (std::tm parts{}; ::strptime(time.c_str(), "%F %T", &parts) != nullptr)
            info.written_ms = std::int64_t{::timegm(&parts)} * 1000;
        const auto tier = take_until(";", line);
        info.is_cold = tier == "GLACIER" || tier == "DEEP_ARCHIVE" || tier == "Archive";
        if (!line.starts_with(kProbePrefix)) objects.emplace(take_until("/", line), info);
    }
    return objects;
}

class RcloneStore final : public Store {
public:
    RcloneStore(const std::string& address, const StoreOptions& options)
        : Store({.place = address, .staging = options.staging, .compressed = true, .only = backup_named_in(address)}),
          rclone_(Rclone::open(address.substr(0, address.size() - traits().only.size()), options)),
          has_new_names_(options.has_new_names) {
        if (!rclone_) state_ = std::unexpected(rclone_.error());
    }

    Result<void> put(const std::string& name) override {
        std::error_code ignored;
        const auto file = std::filesystem::absolute(traits().staging / name, ignored);
        ZABD_TRY(storage::real_file_system().open_to_read(file));
        return write({.name = name, .file = file, .has_new_name = has_new_names_});
    }

    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part part) override {
        ZABD_TRY(check());
        if (const auto batch = batch_of_.find(name); fetched(name) == nullptr && batch != batch_of_.end())
            ZABD_TRY(fetch(std::exchange(batches_[batch->second], {})));
        const auto* known = fetched(name);
        if (known != nullptr && !*known) return fail(name, known->error());
        auto input = known != nullptr ? accept(name, **known, nullptr) : stream(name, part);
        if (input || obstacle_of(name) != Obstacle::kUndecryptable || listed_.contains(name)) return input;
        auto spare = stream(spare_name_of(name), part);  // the object may be a fragment that could not be replaced
        return spare ? std::move(spare) : std::move(input);
    }

    Result<std::vector<std::string>> list() override {
        ZABD_TRY(check());
        if (const auto listed = read_listing(); !listed) {
            const auto error = std::unexpected(error_of(traits().place, listed.error()));
            if (listed.error().cause != Cause::kMissing) state_ = error;
            return error;
        }
        const auto names = listed_ | std::views::keys;
        return std::vector(names.begin(), names.end());
    }

    [[nodiscard]] std::optional<ObjectInfo> info_of(const std::string& name) const override {
        const auto found = listed_.find(name);
        return found == listed_.end() ? std::nullopt : std::optional(found->second);
    }

    Result<void> remove(std::span<const std::string> names) override {
        ZABD_TRY(check());
        if (names.empty()) return {};
        if (const auto removed = with_retries(*rclone_, [&] { return erase(names); }); !removed)
            return std::unexpected(error_of(traits().place, removed.error()));
        return {};
    }

    void expect(std::span<const std::string> names) override {
        batches_.assign(1, {});
        batch_of_.clear();
        std::size_t bytes = 0;
        for (const auto& name : names) {
            const auto info = info_of(name);
            if (!info || info->bytes >= kBatchBytes / 4) continue;
            bytes += info->bytes;
            if (bytes > kBatchBytes || batches_.back().size() == kBatchFiles) {
                batches_.emplace_back();
                bytes = info->bytes;
            }
            batches_.back().emplace(name, info->bytes);
            batch_of_[name] = batches_.size() - 1;
        }
    }

    [[nodiscard]] Obstacle obstacle_of(const std::string& name) const override {
        const auto found = causes_.find(name);
        switch (found == causes_.end() || !state_ ? Cause::kUnknown : found->second) {
            case Cause::kMissing: return Obstacle::kMissing;
            case Cause::kCold: return Obstacle::kCold;
            case Cause::kForbidden: return Obstacle::kForbidden;
            case Cause::kUndecryptable: return Obstacle::kUndecryptable;
            default: return Obstacle::kUnknown;
        }
    }

    [[nodiscard]] Result<void> check() const override { return state_; }

    Result<void> prove() {
        ZABD_TRY(check());
        // The first upload creates a folder, or shows that a bucket is missing.
        if (const auto listed = read_listing(); !listed && listed.error().cause != Cause::kMissing)
            return std::unexpected(error_of(traits().place, listed.error()));
        ZABD_TRY(check_password());
        std::random_device random;
        const auto name = fmt::format("{}{:08x}{:08x}", kProbePrefix, random(), random());
        ZABD_TRY(write({.name = name, .bytes = "zabd has written this to test the store. You may delete it.\n"}));
        (void)erase({&name, 1});
        return {};
    }

private:
    static constexpr std::size_t kBatchFiles = 16'384;
    static constexpr std::size_t kBatchBytes = 16 << 20;

    class Rest final : public storage::Input {
    public:
        Rest(RcloneStore& store, const std::string& name, std::optional<std::uint64_t> bytes_max)
            : store_(store), name_(name), download_(*store.rclone_, name, bytes_max) {}

        Result<std::size_t> read(std::span<char> into) override {
            if (const auto outcome = download_.read(into.size(), piece_); !outcome)
                return store_.blame(name_, outcome.error());
            return piece_.copy(into.data(), into.size());
        }

    private:
        RcloneStore& store_;
        std::string name_;
        Download download_;
        std::string piece_;
    };

    Result<void> write(const Upload& what) {
        ZABD_TRY(check());
        const auto stored = upload(*rclone_, what);
        if (!stored && (stored.error().cause == Cause::kCold || stored.error().cause == Cause::kForbidden))
            return blame(what.name, stored.error());
        if (!stored) return std::unexpected(error_of(address_of(what.name), stored.error()));
        if (*stored) return {};
        return failure(ErrorKind::kInUse,
                       address_of(what.name) + ": differs from what was uploaded, and zabd replaces no object");
    }

    Diagnosed<std::string> erase(std::span<const std::string> names) {
        return rclone_->run({.arguments = {"delete", rclone_->remote()},
                             .names = {names.begin(), names.end()},
                             .variables = {{"RCLONE_S3_NO_HEAD_OBJECT", "true"}}});
    }

    /// Only with --recursive does rclone stream a listing. Without the server's times, it would ask for each object.
    Diagnosed<void> read_listing() {
        const auto lines = ZABD_TRY(with_retries(*rclone_, [&] {
            return rclone_->run(
                {{"lsf", "--recursive", "--files-only", "--use-server-modtime", "--format=stTp", rclone_->remote()}});
        }));
        listed_ = parse_listing(lines);
        for (auto& batch : fetched_)  // a new listing begins a new attempt
            std::erase_if(batch, [&](const auto& file) {
                const auto info = info_of(file.first);
                return !file.second || !info || info->bytes != (*file.second)->size();
            });
        return {};
    }

    /// Of the newest files, one may be corrupt or unfinished.
    Result<void> check_password() {
        constexpr int kTriedMax = 3;
        const RE2 archived(R"(.*-\d+\.(?:base|log)(?:\.gz)?(\.bin)?)");
        Result<void> verdict;
        int tried = 0;
        for (const auto& name : listed_ | std::views::keys | std::views::reverse) {
            std::string suffix;
            if (!RE2::FullMatch(name, archived, &suffix)) continue;
            if (!suffix.empty())
                return failure(
                    ErrorKind::kBadConfig,
                    traits().place + ": has an encrypted archive. Put crypt+ before it, or use a new prefix");
            if (!rclone_->encrypted() || stream(name, Part::kHead)) return {};
            ZABD_TRY(check());
            if (obstacle_of(name) == Obstacle::kUndecryptable)
                verdict = failure(ErrorKind::kBadConfig,
                                  traits().place +
                                      ": its archive has another password. Set ZABD_CRYPT_PASSWORD to that one, or use "
                                      "a new prefix");
            if (++tried == kTriedMax) break;
        }
        return verdict;
    }

    /// Reads the head at once, so that a missing file is an error here.
    Result<std::unique_ptr<storage::Input>> stream(const std::string& name, Part part) {
        const auto info = info_of(name);
        const bool is_large = info ? info->bytes > kHeadBytes : name.contains(".base");
        auto rest = std::make_unique<Rest>(*this, name,
                                           part == Part::kHead && is_large ? std::optional(kHeadBytes) : std::nullopt);
        auto head = std::make_shared<std::string>();
        ZABD_TRY(rest->read_up_to(kHeadBytes, *head));
        return accept(name, std::move(head), std::move(rest));
    }

    /// On most remotes, rclone gives nothing and no error for an object that is missing.
    Result<std::unique_ptr<storage::Input>> accept(const std::string& name, std::shared_ptr<const std::string> head,
                                                   std::unique_ptr<storage::Input> rest) {
        if (head->empty() && info_of(name).value_or(ObjectInfo{1}).bytes > 0)
            return fail(name, {Cause::kMissing, "is missing or empty"});
        has_read_ = true;
        failures_in_row_ = 0;
        causes_.erase(name);
        return storage::input_of(std::move(head), std::move(rest));
    }

    [[nodiscard]] const Downloads::mapped_type* fetched(const std::string& name) const {
        for (const auto& batch : fetched_)
            if (const auto found = batch.find(name); found != batch.end()) return &found->second;
        return nullptr;
    }

    Result<void> fetch(const ObjectSizes& batch) {
        if (batch.size() < 2) return {};
        fetched_[1] = std::exchange(fetched_[0], {});
        fetched_[0] = download_all(*rclone_, batch);
        const auto is_in_doubt = [](const auto& file) { return !file.second && file.second.error().may_pass(); };
        if (fetched_[0].size() == batch.size() && std::ranges::none_of(fetched_[0], is_in_doubt)) return {};
        if (const auto answered = with_retries(*rclone_, [&] { return check_answers(*rclone_); }); !answered)
            state_ = std::unexpected(error_of(traits().place, answered.error()));
        return state_;
    }

    /// Decides whether an error, which has outlasted the retries, concerns the whole store.
    std::unexpected<Error> blame(const std::string& name, const Diagnosis& found) {
        constexpr int kFailuresMax = 16;  // else a wrong password, or a slow failure, would be tried on every file
        const bool may_be_either = found.cause == Cause::kForbidden || found.cause == Cause::kUnknown;
        const bool counts = found.cause == Cause::kUnknown || (found.cause == Cause::kUndecryptable && !has_read_);
        if (found.cause >= Cause::kStore || (counts && ++failures_in_row_ == kFailuresMax) ||
            (may_be_either && !check_answers(*rclone_)))
            state_ = fail(name, found);
        return fail(name, found);
    }

    std::unexpected<Error> fail(const std::string& name, const Diagnosis& found) {
        causes_[name] = found.cause;
        return std::unexpected(error_of(address_of(name), found));
    }

    Result<Rclone> rclone_;  // if it has an error, then so has state_
    bool has_new_names_;
    Result<void> state_;
    std::map<std::string, ObjectInfo> listed_;
    std::vector<ObjectSizes> batches_;  // each is emptied when it is fetched
    std::map<std::string, std::size_t> batch_of_;
    std::array<Downloads, 2> fetched_;
    std::map<std::string, Cause> causes_;
    bool has_read_ = false;
    int failures_in_row_ = 0;
};

}  // namespace

std::unique_ptr<Store> open_rclone_store(const std::string& address, const StoreOptions& options) {
    return std::make_unique<RcloneStore>(address, options);
}

Result<void> check_rclone(const std::string& address, const StoreOptions& options) {
    constexpr int kPodIdentitySince = 66;  // its AWS SDK is the first that takes the agent's address and the token file
    constexpr int kConditionalWritesSince = 73;
    auto rclone = ZABD_TRY(Rclone::open(address, options));
    const auto minor = rclone.minor_version();
    if (!minor) return std::unexpected(error_of(address, minor.error()));
    if (!rclone.address().is_s3()) return {};
    const auto too_old = [&](int since, std::string_view ability, std::string_view alternative) {
        return failure(ErrorKind::kBadConfig, fmt::format("{}: rclone 1.{} cannot {}. Install rclone 1.{} or later{}",
                                                          address, *minor, ability, since, alternative));
    };
    if (*minor < kConditionalWritesSince && lowered(rclone.value_of("RCLONE_HEADER_UPLOAD")).contains("if-none-match"))
        return too_old(kConditionalWritesSince, "write with If-None-Match", "");
    const bool has_other = std::ranges::any_of(
        std::array{"AWS_ACCESS_KEY_ID", "RCLONE_S3_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_PROFILE"},
        [&](const char* variable) { return rclone.has(variable); });
    if (*minor < kPodIdentitySince && rclone.has("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") && !has_other)
        return too_old(kPodIdentitySince, "use EKS Pod Identity",
                       ", or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    return {};
}

Result<void> prove_store(const std::string& address, const StoreOptions& options) {
    ZABD_TRY(check_rclone(address, options));
    return RcloneStore(address, options).prove();
}

}  // namespace zabd::backup
