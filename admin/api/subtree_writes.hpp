// Turns the writes of a copy, a move or an import into transactions.
//
// Deletes   must hit exactly the node that was copied. Its version shows a write, and NotEmpty a new child. But a node
//           that was deleted and created again has version 0 again. Only its parent's count of creations shows that, and
//           no operation checks the count. So the transaction creates a sequential child of the parent, and deletes
//           it by the name that it gets if the count is still the same.
// Parts     If the writes take several transactions, each delete also checks that the node's copy still exists.
// Effects   none.
#pragma once

#include "client/multi.hpp"
#include "ops/past/export_reader.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace zabd::admin {

struct NodeWrite {
    enum class Action : std::uint8_t { kCreate, kSet, kDelete };
    Action action = Action::kCreate;
    ops::past::ExportedNode node;  // with an absolute path. Of kDelete only the path counts
    std::int32_t version = 0;      // for kSet and kDelete
    std::string copy{};            // for kDelete: the path of the node's copy
};

/// How many children each node has ever had, as of before its children were read.
using CreationCounts = std::map<std::string, std::int64_t, std::less<>>;

class SubtreeWrites {
public:
    struct Transaction {
        client::Multi multi;
        std::vector<std::string> paths;  // for each operation, the node that is at fault if it fails
        std::size_t writes = 0;
    };

    /// `counts` has the parent of every node that is deleted. `bytes_max`: of a request.
    SubtreeWrites(std::vector<NodeWrite> writes, CreationCounts counts, std::size_t bytes_max);

    [[nodiscard]] bool fit_one_transaction() const { return whole_; }
    [[nodiscard]] bool done() const { return next_ == writes_.size(); }
    /// Assumes that all earlier transactions have succeeded.
    [[nodiscard]] Transaction next();

private:
    [[nodiscard]] std::size_t request_bytes(const NodeWrite& write, bool with_count_check) const;
    void add(const NodeWrite& write, Transaction& transaction);
    void check_count(const std::string& parent, Transaction& transaction);

    std::vector<NodeWrite> writes_;
    CreationCounts counts_;  // including the creations of the transactions so far
    std::size_t bytes_max_;
    std::size_t next_ = 0;
    bool whole_ = true;
};

}  // namespace zabd::admin
