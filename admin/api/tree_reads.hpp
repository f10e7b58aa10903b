// Shared by the handlers of /api/v1/tree.
//
// Reads are lookups of the caller (core/clients/lookups.hpp), in slices.
//
// Threads   Used on the admin thread only.
#pragma once

#include "admin/body.hpp"
#include "admin/node_json.hpp"
#include "admin/router.hpp"
#include "admin/services.hpp"
#include "core/inspect/inspect.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <string>
#include <string_view>

namespace zabd::admin {

inline constexpr std::size_t kSliceNodes = 256;  // nodes per query

/// Reads nodes as a client of the core, subject to the caller's permissions and rate limits. Only the first read can be
/// rejected by a rate limit (kThrottledOp). Later reads wait, and fail with that code only if the caller disconnects.
class TreeReader {
public:
    TreeReader(server::Queries& queries, const Call& call)
        : queries_(queries), caller_(call.caller), exchange_(call.request.exchange) {}

    [[nodiscard]] boost::asio::awaitable<core::NodeAnswer> node(std::string path,
                                                                std::size_t data_bytes_used = SIZE_MAX) const;
    /// Reads one slice of a walk.
    [[nodiscard]] boost::asio::awaitable<core::WalkAnswer> walk(core::WalkQuery query) const;

private:
    friend class SnapshotReader;
    [[nodiscard]] boost::asio::awaitable<core::TreeAnswer> look_up(core::TreeQuery query) const;

    server::Queries& queries_;
    Caller caller_;
    http::Exchange* exchange_;
    mutable bool begun_ = false;
};

inline constexpr const char* kPositionHeader = "X-Zabd-Position";

/// Reads a subtree as of one position (wire/feed.hpp). The core keeps an unfinished snapshot as long as this exists.
class SnapshotReader {
public:
    SnapshotReader(const TreeReader& reader, std::string root, wire::Scope scope);
    ~SnapshotReader();
    SnapshotReader(const SnapshotReader&) = delete;
    SnapshotReader& operator=(const SnapshotReader&) = delete;

    /// Its status is kMore or kComplete, and `memory` has room for it as JSON. Throws RequestFailed and NoMemory.
    [[nodiscard]] boost::asio::awaitable<core::SubtreeAnswer> next_page(http::Reservation& memory);

private:
    TreeReader reader_;
    core::SubtreeQuery query_;
    bool is_open_ = false;
};

inline constexpr std::size_t kSliceBytes = 256 << 10;  // memory for a slice of typical nodes
inline constexpr std::size_t kItemBytes = 1536;        // memory for a typical item of a page

/// Estimates the memory for the node's path, ACL and up to `data_max` bytes of data, as JSON and then as text.
[[nodiscard]] std::size_t json_bytes(const core::NodeView& node, std::size_t data_max = 0);

/// Returns the result of `read()` with `cost(answer)` bytes reserved. If it must wait for memory, it drops the result
/// first and reads again afterwards.
template <class Read, class Cost>
std::invoke_result_t<Read> read_reserving(http::Reservation& memory, const Read& read, const Cost& cost) {
    for (;;) {
        auto task = read();
        auto answer = co_await std::move(task);
        const std::size_t bytes = cost(answer);
        if (memory.try_reserve(bytes)) co_return answer;
        answer = {};
        co_await memory.reserve(bytes);
    }
}

/// The node's path from the URL; "" and "/" are the root. The core checks whether it is valid.
[[nodiscard]] std::string znode_path(const Call& call);

/// Reads the parameter format. Throws BadRequest.
[[nodiscard]] Format format_parameter(Parameters& parameters);

/// A walk's cursor from the `next` of an ItemPage; "" is the start. Throws BadRequest.
[[nodiscard]] std::string decode_cursor(std::string_view shown);

// GET /api/v1/tree/PATH with the parameters search, size and recursive.
[[nodiscard]] boost::asio::awaitable<http::Response> search_tree(TreeReader reader, Call call);   // tree_search.cpp
[[nodiscard]] boost::asio::awaitable<http::Response> size_of_tree(TreeReader reader, Call call);  // tree_search.cpp
[[nodiscard]] boost::asio::awaitable<http::Response> stream_tree(server::Queries& queries, TreeReader reader,
                                                                 Call call);  // tree_stream.cpp

}  // namespace zabd::admin
