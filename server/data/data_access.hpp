// Lets other threads read a running server's checkpoint and log: for backups, the archive and the scrubber.
//
// Threads   The calls block until the core thread has answered, so that thread must not make them. Exceptions are
//           marked.
// Use       After stop() every wait ends at once with ErrorKind::kInUse. Sources must not be used after this object is
//           destroyed, but may be destroyed later.
#pragma once

#include "base/hard_state.hpp"
#include "config/config.hpp"
#include "server/feed/queries.hpp"
#include "storage/backup/source.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>

namespace zabd::server {

class StorageShell;

class DataAccess {
public:
    /// A job that changes the data directory while the server has it closed.
    using Work = std::function<void()>;

    /// The references must outlive the object. `reopen` runs on the core thread; false: the server is already shutting
    /// down.
    DataAccess(const config::Config& config, Queries& queries, StorageShell& storage, std::function<bool(Work)> reopen)
        : queries_(queries),
          storage_(storage),
          reopen_(std::move(reopen)),
          self_(config.stays_standalone() ? ServerId{} : config.ensemble->self) {}

    /// Thread-safe. `mebibytes_per_second` is the rate limit; 0: none.
    [[nodiscard]] std::unique_ptr<backup::Source> source(std::uint64_t mebibytes_per_second);
    /// Returns when the checkpoint has all that was applied at the call.
    Result<void> await_checkpoint();
    Result<HardState> hard_state();
    /// Returns the archive's last zxid, when it has all that was applied at the call.
    Result<Zxid> archive_now();
    /// The server closes its connections and its data, does the work, and starts again in this process.
    Result<void> reopen(Work work);
    Result<void> sleep(std::chrono::microseconds time);

    /// Returns what `query(context, storage)` returns on the core thread.
    template <class Query, class Answer = std::invoke_result_t<Query&, CommandContext&, StorageShell&>>
    Result<Answer> ask(Query query) {
        return await<Answer>([this, query = std::move(query)](CommandContext& context, const auto& answer) {
            answer(query(context, storage_));
        });
    }

    /// On the core thread, which also calls `archive` for archive_now().
    using Archived = std::function<void(Result<Zxid>)>;
    void set_archive(std::function<void(Archived)> archive) { archive_ = std::move(archive); }

    /// Thread-safe.
    void stop();
    [[nodiscard]] const std::atomic<bool>& stopping() const { return stopping_; }

private:
    class LiveSource;

    /// Runs `begin(context, answer)` on the core thread, and waits until some thread calls `answer` or drops it.
    template <class Answer>
    Result<Answer> await(auto begin) {
        auto value = std::make_shared<std::optional<Answer>>();
        const auto ended = await_release([&](std::shared_ptr<void> held) {
            queries_.ask([begin = std::move(begin), value, held = std::move(held)](CommandContext& context) {
                begin(context, [value, held](Answer answer) { *value = std::move(answer); });
            });
        });
        if (!ended || !*value) return failure(ErrorKind::kInUse, "the server stops, or replaces its data");
        return std::move(**value);
    }
    /// Waits until all copies of what `pass` gets are destroyed. False: stop() came first.
    bool await_release(const std::function<void(std::shared_ptr<void>)>& pass);

    struct Wakeup {
        std::mutex mutex;
        std::condition_variable changed;
    };

    Queries& queries_;
    StorageShell& storage_;
    std::function<bool(Work)> reopen_;
    std::function<void(Archived)> archive_;
    ServerId self_;
    std::shared_ptr<Wakeup> wakeup_ = std::make_shared<Wakeup>();  // answers may be dropped after this object's end
    std::atomic<bool> stopping_ = false;
};

/// The text of /zookeeper/config.
[[nodiscard]] std::string members_of(const core::Core& core);

}  // namespace zabd::server
