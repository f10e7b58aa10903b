#include "recipes/fence.hpp"

#include "client/answers.hpp"
#include "recipes/lock_queue.hpp"
#include "recipes/waiting.hpp"

#include <string>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

/// Counts from the first of the caller's writes, which follows the check.
std::string which_failed(const std::vector<client::MultiResult>& results) {
    const auto failed = client::failed_operation(results);
    if (failed == 0 || failed == results.size()) return {};
    return ", operation " + std::to_string(failed) + " of " + std::to_string(results.size() - 1);
}

}  // namespace

client::Multi fenced(const Grant& grant) {
    client::Multi multi;
    multi.check(grant.path());  // any version, because no other contender ever gets the same name
    return multi;
}

asio::awaitable<std::vector<client::MultiResult>> fenced_multi(client::Handle client, const Grant& grant,
                                                               client::Multi writes, client::CallOptions options) {
    return fenced_multi(std::move(client), grant.path(), std::move(writes), options);
}

asio::awaitable<std::vector<client::MultiResult>> fenced_multi(client::Handle client, std::string grant_path,
                                                               client::Multi writes, client::CallOptions options) {
    if (grant_path.empty()) fail(LockErrc::kFenced);
    client::Multi multi;
    multi.check(grant_path).append(writes);
    auto [error, results] = co_await client.multi(multi, options, as_value);
    const bool fenced_off = !results.empty() && results.front().error == client::Errc::kNoNode;
    if (fenced_off) fail(LockErrc::kFenced, grant_path);
    if (error) fail(error, "write under " + grant_path + which_failed(results));
    results.erase(results.begin());
    co_return std::move(results);
}

asio::awaitable<client::Stat> fenced_set(client::Handle client, const Grant& grant, std::string path, std::string data,
                                         client::VersionOptions options) {
    client::Multi write;
    write.set(path, data, options.version);
    const auto results = co_await fenced_multi(client, grant, write, {.timeout = options.timeout});
    co_return results.front().stat;
}

}  // namespace zabd::recipes
