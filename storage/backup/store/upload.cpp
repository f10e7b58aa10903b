#include "storage/backup/store/upload.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "storage/backup/store/download.hpp"
#include "storage/disk/gzip.hpp"

#include <re2/re2.h>

#include <map>
#include <mutex>
#include <optional>
#include <utility>

namespace zabd::backup {
namespace {

/// What this process has learned about a remote. All of it stays harmless if rclone is upgraded meanwhile.
struct Quirks {
    bool is_s3 = false;
    bool crypt_compares = false;   // before 1.62, crypt ignores --ignore-checksum
    bool writes_in_place = false;  // before 1.63, an upload to a file system has its final name from the start
    bool needs_other_acl = false;
};

class KnownQuirks {
public:
    static Diagnosed<Quirks> of(Rclone& rclone) {
        if (const std::scoped_lock lock(mutex_); known_.contains(key_of(rclone))) return known_[key_of(rclone)];
        const int minor = ZABD_TRY(rclone.minor_version());
        Quirks quirks{.is_s3 = rclone.address().is_s3()};
        if (!quirks.is_s3 && minor < 63) {
            const auto features = ZABD_TRY(rclone.run({{"backend", "features", rclone.address().remote()}}));
            quirks.is_s3 = features.contains(R"("String": "S3 )");
            quirks.writes_in_place = features.contains(R"("Move": true)");
        }
        quirks.crypt_compares = quirks.is_s3 && rclone.encrypted() && minor >= 59 && minor < 62;
        set(rclone, quirks);
        return quirks;
    }

    static void set(const Rclone& rclone, const Quirks& quirks) {
        const std::scoped_lock lock(mutex_);
        known_[key_of(rclone)] = quirks;
    }

private:
    static std::string key_of(const Rclone& rclone) { return rclone.remote() + rclone.address().remote(); }

    static inline std::mutex mutex_;
    static inline std::map<std::string, Quirks> known_;
};

/// Puts rclone's `combine` between crypt and the bucket. It offers only the checksums that all its parts have, and the
/// second part, which is never used, has none. The upload still has its Content-MD5, which Object Lock demands.
void hide_checksums(const std::string& remote, Variables& variables) {
    auto quoted = remote;
    RE2::GlobalReplace(&quoted, "\"", "\"\"");
    variables["RCLONE_CRYPT_REMOTE"] = ":combine:store/";
    variables["RCLONE_COMBINE_UPSTREAMS"] = "\"store=" + quoted + "\" unused=:crypt,remote=':memory:':";
}

class Uploader {
public:
    Uploader(Rclone& rclone, Upload what, Quirks quirks) : rclone_(rclone), what_(std::move(what)), quirks_(quirks) {
        std::error_code ignored;
        size_ = what_.file.empty() ? what_.bytes.size() : std::filesystem::file_size(what_.file, ignored);
    }

    Diagnosed<bool> run() {
        auto stored = attempts();
        if (!stored && was_refused_ && quirks_.is_s3 && !rclone_.has("RCLONE_S3_ACL")) {
            quirks_.needs_other_acl = !quirks_.needs_other_acl;  // not every provider or policy allows it
            if (const auto otherwise = attempt()) {
                KnownQuirks::set(rclone_, quirks_);
                stored = otherwise;
            }
        }
        if (stored == Stored::kFragment) stored = replace_fragment();
        if (!stored && was_refused_) stored.error().cause = Cause::kStore;  // no object is in the way
        if (!stored) return std::unexpected(std::move(stored.error()));
        return *stored == Stored::kSame;
    }

private:
    enum class Stored : std::uint8_t { kNothing, kSame, kFragment, kOther };

    /// Reading has its own retries, so only a failed upload is repeated.
    Diagnosed<Stored> attempts() {
        for (Patience patience;;) {
            auto stored = attempt();
            if (stored || !was_absent_ || !patience.outwaits(stored.error(), rclone_)) return stored;
        }
    }

    Diagnosed<Stored> attempt() {
        has_sent_ = was_absent_ = was_refused_ = false;
        if (quirks_.writes_in_place) {
            if (auto stored = compare(); stored != Stored::kNothing) return stored;
        }
        auto sent = send();
        has_sent_ = true;
        if (!sent && sent.error().cause == Cause::kForbidden && what_.has_new_name) sent = copy(what_.name, kReplace);
        if (auto stored = compare(); stored != Stored::kNothing)
            return stored;  // also a failure may have had its effect
        was_absent_ = true;
        was_refused_ = !sent && sent.error().cause == Cause::kForbidden;
        return std::unexpected(sent ? Diagnosis{Cause::kUnknown, "is missing after its upload"} : sent.error());
    }

    Diagnosed<std::string> send() {
        if (quirks_.writes_in_place) {
            const auto partial = what_.name + ".partial";
            auto sent = copy(partial, kReplace);
            if (sent)
                sent = rclone_.run({{"moveto", kReplace, rclone_.remote() + partial, rclone_.remote() + what_.name}});
            if (sent || sent.error().cause != Cause::kForbidden) return sent;
        }
        return copy(what_.name, kKeep);
    }

    Diagnosed<Stored> replace_fragment() {
        const auto sent = copy(what_.name, kReplace);
        if (sent) return compare();
        const auto spare = spare_name_of(what_.name);
        if (spare == what_.name || sent.error().cause != Cause::kForbidden) return std::unexpected(sent.error());
        what_.name = spare;
        return attempts();
    }

    Diagnosed<std::string> copy(const std::string& name, const char* if_it_exists) {
        constexpr std::uint64_t kQuickBytes = 64 << 20;
        const auto source = what_.file.empty() ? "/dev/stdin" : what_.file.string();
        RcloneCall call{
            .arguments = {"copyto", "--copy-links", "--ignore-checksum", if_it_exists, source, rclone_.remote() + name},
            .input = what_.bytes,
            .variables = {{"RCLONE_S3_NO_HEAD", "true"},
                          {"RCLONE_S3_NO_HEAD_OBJECT", "false"},
                          {"RCLONE_S3_USE_MULTIPART_ETAG", "false"}}};
        // rclone would send the file again without looking whether it has arrived. The parts of a large one need retries.
        if (size_ < kQuickBytes) call.variables["RCLONE_LOW_LEVEL_RETRIES"] = "1";
        // A bucket of another account needs this ACL, and in one's own it means the same as "private".
        if (rclone_.address().is_s3() != quirks_.needs_other_acl && !rclone_.has("RCLONE_S3_ACL"))
            call.variables["RCLONE_S3_ACL"] = "bucket-owner-full-control";
        if (quirks_.crypt_compares) hide_checksums(rclone_.address().remote(), call.variables);
        return rclone_.run(std::move(call));
    }

    Diagnosed<Stored> compare() {
        auto ours = what_.file.empty() ? storage::input_of(std::make_shared<std::string>(what_.bytes))
                                       : storage::open_input(storage::real_file_system(), what_.file);
        Download theirs(rclone_, what_.name);
        bool has_content = false;
        for (std::string expected, found;;) {
            const auto local = ours ? (*ours)->read_up_to(Store::kHeadBytes, expected) : std::unexpected(ours.error());
            if (!local) return std::unexpected(Diagnosis{Cause::kUnknown, local.error().where});
            const auto read = theirs.read(Store::kHeadBytes, found);
            if (!read && read.error().cause == Cause::kMissing) return Stored::kNothing;
            if (!read && read.error().cause != Cause::kUndecryptable) return std::unexpected(read.error());
            if (!expected.starts_with(found)) return Stored::kOther;
            if (read && found.empty() && !has_sent_ && !has_content) return Stored::kNothing;  // or empty
            has_content = true;
            if (!read || found != expected) return judge_beginning(read);
            if (found.empty()) return Stored::kSame;
        }
    }

    /// All that could be read is the beginning of our file.
    Diagnosed<Stored> judge_beginning(const Diagnosed<void>& read) {
        const auto line = ZABD_TRY(rclone_.run({{"lsf", "--format=s", rclone_.remote()}, {what_.name}}));
        if (line.empty()) return Stored::kNothing;
        if (parse_number<std::uint64_t>(trimmed(line, "\n")).value_or(0) < size_) return Stored::kFragment;
        return std::unexpected(read ? Diagnosis{Cause::kUnknown, "has changed while it was read"} : read.error());
    }

    static constexpr const char* kKeep = "--ignore-existing";
    static constexpr const char* kReplace = "--no-check-dest";

    Rclone& rclone_;
    Upload what_;
    Quirks quirks_;
    std::uint64_t size_ = 0;
    bool has_sent_ = false;  // these three describe the last attempt
    bool was_absent_ = false;
    bool was_refused_ = false;
};

}  // namespace

Diagnosed<bool> upload(Rclone& rclone, const Upload& what) {
    const auto quirks = ZABD_TRY(with_retries(rclone, [&] { return KnownQuirks::of(rclone); }));
    return Uploader(rclone, what, quirks).run();
}

std::string spare_name_of(const std::string& name) {
    return name.ends_with(storage::kGzipSuffix) ? name.substr(0, name.rfind('.')) : name;
}

}  // namespace zabd::backup
