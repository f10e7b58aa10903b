// Splits many writes into transactions. A step is a group of operations that must be in the same transaction.
#pragma once

#include "client/multi.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <set>

namespace zabd::client {
class Client;
}

namespace zabd::recipes::subtree {

struct Bounds {
    std::size_t request_bytes = 900'000;  // below the default jute.maxbuffer
    std::size_t steps = SIZE_MAX;         // of one transaction
    std::size_t chroot_bytes = 0;         // the client adds them to each path
    std::size_t parent_acl_bytes = 0;     // of the ACL that a create with client::parent_acl() gets, if known

    /// For work that cannot be one transaction anyway.
    [[nodiscard]] Bounds of_parts() const;
};

struct Condition {
    std::int32_t version = client::kAnyVersion;
    std::optional<Zxid> czxid{};
    std::optional<std::int32_t> aversion{};  // only with a czxid
};

class Transaction {
public:
    static constexpr std::size_t kOperationBytes = 40;  // besides path, data and ACL

    /// May be called several times for a step, and must add the same operations each time.
    using AddStep = std::function<void(std::size_t step, Transaction&)>;
    struct Outcome {
        std::error_code error;
        std::string path{};  // of the operation that failed; of the first one if the request failed as a whole
        std::size_t step = 0;

        /// `effect` describes the `done` steps that are certain. The failed transaction had `tried` more.
        [[nodiscard]] Failure failure(std::size_t done, std::size_t tried, std::string effect) const;
    };

    /// All steps, if `begin` is 0 and they fit. Otherwise a small part from `begin` on, of at least one step.
    [[nodiscard]] static Transaction cut(std::size_t begin, std::size_t end, Bounds bounds, const AddStep& add);

    /// `options` must have an ACL.
    void create(const std::string& path, std::string_view data, const client::CreateOptions& options);
    void set(const std::string& path, const std::optional<std::string>& data,
             std::int32_t version = client::kAnyVersion, std::optional<Zxid> czxid = {});
    void remove(const std::string& path, const Condition& condition = {});
    void check(const std::string& path, const Condition& condition = {});
    /// Fails with NoNode unless the next sequential child of `parent` gets `suffix`, which counts the children that
    /// were ever created. It creates such a child, and deletes it by the expected name.
    void check_creations(const std::string& parent, const std::string& suffix);

    [[nodiscard]] bool empty() const { return multi_.empty(); }
    [[nodiscard]] std::size_t size() const { return multi_.size(); }
    [[nodiscard]] std::size_t end() const { return end_; }  // the first step that it lacks
    [[nodiscard]] const std::set<std::string>& parents_checked() const { return parents_checked_; }
    [[nodiscard]] boost::asio::awaitable<Outcome> commit(client::Client& client) const;
    /// The same, but a lost connection is no error if the first and the last create or delete have taken effect.
    [[nodiscard]] boost::asio::awaitable<Outcome> commit_across_loss(client::Client& client) const;
    /// For a commit that lost its connection, as one above the server's jute.maxbuffer does. No client can ask for that
    /// limit. True: it had no effect, so continue from `begin` with the smaller `bounds`.
    [[nodiscard]] boost::asio::awaitable<bool> shrink_after_loss(client::Client& client, std::size_t begin,
                                                                 Bounds& bounds) const;

private:
    struct Probe {
        std::string path;  // empty: the transaction creates and deletes nothing
        bool existed = false;

        /// Whether the node has come or gone. nullopt: unknown.
        [[nodiscard]] boost::asio::awaitable<std::optional<bool>> has_changed(client::Client& client) const;
    };

    void note_probe(const std::string& path, bool exists);
    void note(const std::string& path, std::size_t bytes_more = 0);

    client::Multi multi_;
    std::vector<std::pair<std::string, std::size_t>> origins_;  // the path and the step of each operation
    Probe first_, last_;
    std::set<std::string> parents_checked_;
    std::size_t bytes_ = 0;
    std::size_t chroot_bytes_ = 0;
    std::size_t parent_acl_bytes_ = 0;
    std::size_t end_ = 0;
};

}  // namespace zabd::recipes::subtree
