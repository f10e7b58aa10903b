#include "client/blocking.hpp"

#include "client/client_thread.hpp"
#include "client/first_session.hpp"
#include "client/watch.hpp"

#include <chrono>

namespace zabd::client {

BlockingClient::BlockingClient(std::string_view connection_string, const Options& options)
    : thread_(std::make_shared<ClientThread>(connection_string, options)) {
    run(first_session(async(), options.wait_for_session));
}

// end() throws only when memory is exhausted, and then the process may end.
BlockingClient::~BlockingClient() { thread_->end(); }  // NOLINT(bugprone-exception-escape)

void BlockingClient::close() {
    if (!thread_->inherited()) run(async().close());
}

Client& BlockingClient::async() { return thread_->client(); }

Created BlockingClient::create(std::string_view path, std::string_view data, const CreateOptions& options) {
    return run(async().create(path, data, options));
}

Stat BlockingClient::set(std::string_view path, std::string_view data, const VersionOptions& options) {
    return run(async().set(path, data, options));
}

void BlockingClient::remove(std::string_view path, const VersionOptions& options) {
    run(async().remove(path, options));
}

Stat BlockingClient::set_acl(std::string_view path, const AclList& acl, const VersionOptions& options) {
    return run(async().set_acl(path, acl, options));
}

std::vector<MultiResult> BlockingClient::multi(const Multi& multi, const CallOptions& options) {
    return run(async().multi(multi, options));
}

NodeData BlockingClient::get(std::string_view path, const ReadOptions& options) {
    return run(async().get(path, options));
}

std::optional<Stat> BlockingClient::exists(std::string_view path, const ReadOptions& options) {
    return run(async().exists(path, options));
}

Children BlockingClient::children(std::string_view path, const ReadOptions& options) {
    return run(async().children(path, options));
}

NodeAcl BlockingClient::get_acl(std::string_view path, const CallOptions& options) {
    return run(async().get_acl(path, options));
}

std::vector<MultiReadResult> BlockingClient::multi_read(const MultiRead& reads, const CallOptions& options) {
    return run(async().multi_read(reads, options));
}

std::int32_t BlockingClient::count_descendants(std::string_view path, const CallOptions& options) {
    return run(async().count_descendants(path, options));
}

std::vector<std::string> BlockingClient::ephemerals(std::string_view path, const CallOptions& options) {
    return run(async().ephemerals(path, options));
}

std::vector<Id> BlockingClient::who_am_i(const CallOptions& options) { return run(async().who_am_i(options)); }

void BlockingClient::sync(std::string_view path, const CallOptions& options) { run(async().sync(path, options)); }

void BlockingClient::add_auth(std::string_view scheme, std::string_view auth, const CallOptions& options) {
    run(async().add_auth(scheme, auth, options));
}

NodeData BlockingClient::reconfig(const Reconfig& change, const CallOptions& options) {
    return run(async().reconfig(change, options));
}

void BlockingClient::remove_watches(std::string_view path, WatcherType type, const CallOptions& options) {
    run(async().remove_watches(path, type, options));
}

void BlockingClient::ensure_path(std::string_view path) { run(async().ensure_path(std::string(path))); }

Created BlockingClient::create_protected(std::string_view path, std::string_view data, const CreateOptions& options) {
    return run(async().create_protected(std::string(path), std::string(data), options));
}

BlockingWatch BlockingClient::watch(std::string_view path, bool recursive, std::size_t capacity) {
    return {thread_, run(async().watch(std::string(path), recursive, capacity))};
}

// --- BlockingWatch ---------------------------------------------------------------------------------------------------

BlockingWatch::BlockingWatch(std::shared_ptr<ClientThread> thread, Watch watch)
    : watch_(std::move(thread), std::move(watch)) {}
BlockingWatch::BlockingWatch(BlockingWatch&&) noexcept = default;
BlockingWatch::~BlockingWatch() = default;

std::optional<Event> BlockingWatch::next(Millis timeout) {
    if (auto event = watch_.local().poll()) return event;
    return watch_.run(
        [timeout](Watch& watch) { return next_until(watch, std::chrono::steady_clock::now() + timeout); });
}

}  // namespace zabd::client
