// The store of open_rclone_store().
//
// Each run of rclone costs a tenth of a second and several round trips. So files that were announced with expect() are
// fetched in batches, of which the last two stay in memory. Any other file is streamed.
#include "base/number.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/backup/store/rclone.hpp"
#include "storage/backup/store/temporary_directory.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <map>
#include <optional>
#include <ranges>
#include <sstream>
#include <utility>

namespace zabd::backup {
namespace {

/// Empty unless the address is that of one backup, as zabctl has printed it.
std::string backup_named_in(const std::string& address) {
    std::string name;
    RE2::PartialMatch(address, R"([^/][/:]([^/:]+\.base(?:\.gz)?)$)", &name);
    return name;
}

/// While it lives, a signal that would end the process waits, so that no decrypted file is left behind.
class DeferredSignals {
public:
    DeferredSignals() {
        for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
            struct sigaction former{};
            if (::sigaction(signal, nullptr, &former) != 0 || former.sa_handler != SIG_DFL) continue;
            (void)std::signal(signal, [](int number) { received_ = number; });
            deferred_.push_back(signal);
        }
    }
    ~DeferredSignals() {
        for (const int signal : deferred_) (void)std::signal(signal, SIG_DFL);
        if (received_ != 0) (void)std::raise(received_);
    }
    DeferredSignals(const DeferredSignals&) = delete;
    DeferredSignals& operator=(const DeferredSignals&) = delete;

private:
    static inline std::atomic<int> received_ = 0;
    std::vector<int> deferred_;
};

class RcloneStore final : public Store {
public:
    RcloneStore(const std::string& address, StoreOptions options)
        : Store({.place = address, .staging = options.staging, .compressed = true, .only = backup_named_in(address)}),
          rclone_(address.substr(0, address.size() - traits().only.size()), options),
          temporary_(std::move(options.temporary)) {}

    /// Reads the file back, because not every kind of remote has checksums.
    Result<void> put(const std::string& name) override {
        std::error_code ignored;
        const auto path = std::filesystem::absolute(traits().staging / name, ignored);
        const auto ours = ZABD_TRY(storage::open_input(storage::real_file_system(), path));
        ZABD_TRY(rclone_.run(address_of(name), {"copyto", "--no-check-dest", path, rclone_.remote(name)}));
        const auto stored = ZABD_TRY(get(name, Part::kWhole));
        for (std::string expected, found;;) {
            ZABD_TRY(ours->read_up_to(kHeadBytes, expected));
            ZABD_TRY(stored->read_up_to(kHeadBytes, found));
            if (found != expected)
                return failure(ErrorKind::kIo, address_of(name) + ": differs from what was uploaded");
            if (found.empty()) return {};
        }
    }

    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part part) override {
        constexpr int kUndecryptedMax = 16;  // else a wrong password would be tried on every file
        if (const auto batch = batch_of_.find(name); !fetched(name) && batch != batch_of_.end())
            fetch(std::exchange(batches_[batch->second], {}));
        auto input = fetched(name) ? storage::input_of(fetched(name)) : stream(name, part);
        if (!input && input.error().code == ErrorKind::kCorrupt) input = stream(name, part);  // or was it cut?
        has_read_ = has_read_ || input;
        if (!has_read_ && input.error().code == ErrorKind::kCorrupt && ++undecrypted_ == kUndecryptedMax)
            return rclone_.fail(input.error());
        return input;
    }

    Result<std::vector<std::string>> list() override {
        // Only with --recursive does rclone stream a listing, and not hold it in memory.
        auto listing = ZABD_TRY(
            rclone_.run(traits().place, {"lsf", "--recursive", "--files-only", "--format=sp", rclone_.remote()}));
        std::istringstream lines(std::move(listing));
        sizes_.clear();
        for (std::string size, path; std::getline(lines, size, ';') && std::getline(lines, path);)
            sizes_.emplace(path.substr(0, path.find('/')), parse_number<std::size_t>(size).value_or(kBatchBytes));
        const auto names = sizes_ | std::views::keys;
        return std::vector(names.begin(), names.end());
    }

    Result<void> remove(std::span<const std::string> names) override {
        if (!names.empty()) ZABD_TRY(rclone_.run(traits().place, {"delete", rclone_.remote()}, names));
        return {};
    }

    void expect(std::span<const std::string> names) override {
        batches_.assign(1, {});
        batch_of_.clear();
        std::size_t bytes = 0;
        for (const auto& name : names) {
            const auto size = sizes_.find(name);
            if (size == sizes_.end() || size->second >= kBatchBytes / 2) continue;
            bytes += size->second;
            if (bytes > kBatchBytes || batches_.back().size() == kBatchFiles) {
                batches_.emplace_back();
                bytes = size->second;
            }
            batches_.back().push_back(name);
            batch_of_[size->first] = batches_.size() - 1;
        }
    }

    [[nodiscard]] Result<void> check() const override { return rclone_.check(); }

private:
    static constexpr std::size_t kBatchFiles = 1000;
    static constexpr std::size_t kBatchBytes = 8 << 20;
    using Content = std::shared_ptr<const std::string>;

    /// Reads the head at once, so that a missing file is an error here.
    Result<std::unique_ptr<storage::Input>> stream(const std::string& name, Part part) {
        std::vector<std::string> arguments{"cat", rclone_.remote()};
        if (part == Part::kHead) arguments.push_back("--count=" + std::to_string(kHeadBytes));
        auto output = ZABD_TRY(rclone_.start(address_of(name), std::move(arguments), std::array{name}));
        auto head = std::make_shared<std::string>();
        ZABD_TRY(output->read_up_to(kHeadBytes, *head));
        if (head->empty()) return failure(ErrorKind::kIo, address_of(name) + ": is missing or empty");
        return storage::input_of(std::move(head), std::move(output));
    }

    [[nodiscard]] Content fetched(const std::string& name) const {
        for (const auto& batch : fetched_)
            if (const auto found = batch.find(name); found != batch.end()) return found->second;
        return nullptr;
    }

    /// A file that this does not bring is streamed, which also shows its error.
    void fetch(const std::vector<std::string>& names) {
        if (names.size() < 2) return;
        std::optional<DeferredSignals> deferred;
        if (temporary_.empty()) deferred.emplace();  // a server empties its own directory at the next start
        const auto directory = TemporaryDirectory::create(temporary_);
        if (!directory) return;
        (void)Rclone(rclone_).run({}, {"copy", rclone_.remote(), (*directory)->path()}, names);
        fetched_[1] = std::exchange(fetched_[0], {});
        for (const auto& name : names) {
            auto bytes = storage::read_file(storage::real_file_system(), (*directory)->path() / name);
            if (bytes && sizes_.contains(name) && bytes->size() == sizes_[name])
                fetched_[0][name] = std::make_shared<std::string>(std::move(*bytes));
        }
    }

    Rclone rclone_;
    std::filesystem::path temporary_;
    std::map<std::string, std::size_t> sizes_;       // of the last listing
    std::vector<std::vector<std::string>> batches_;  // each is emptied when it is fetched
    std::map<std::string, std::size_t> batch_of_;
    std::array<std::map<std::string, Content>, 2> fetched_;
    bool has_read_ = false;
    int undecrypted_ = 0;
};

}  // namespace

std::unique_ptr<Store> open_rclone_store(const std::string& address, StoreOptions options) {
    return std::make_unique<RcloneStore>(address, std::move(options));
}

Result<void> check_rclone(const std::string& address, const StoreOptions& options) {
    ZABD_TRY(Rclone(address, options).run(address, {"version"}));
    return {};
}

Result<void> prove_store(const std::string& address, const StoreOptions& options) {
    ZABD_TRY(RcloneStore(address, options).list());
    return {};
}

}  // namespace zabd::backup
