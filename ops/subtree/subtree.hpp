// Copy, move, import and recursive delete. They write only what ZooKeeper understands too.
//
// - What fits into one request is one transaction. More is written in parts.
// - Each transaction that deletes a part of a subtree first checks its root. That groups them (ops/past).
//
// Errors    Failure is thrown, and says how much was written. What a Tree throws passes through.
//           The references must outlive the coroutines.
#pragma once

#include "ops/subtree/node_steps.hpp"

#include <map>

namespace zabd::ops::subtree {

struct FoundNode : ExportedNode {  // with an absolute path
    wire::Stat stat{};
    std::error_code error{};  // if set, only the path is valid
};

/// The tree as the caller sees it. zabctl reads over the client protocol, and the admin API from its server's core.
class Tree {
public:
    virtual ~Tree() = default;
    /// One result for each path, without data and kind. A failed read is that node's error.
    virtual boost::asio::awaitable<std::vector<FoundNode>> look_up(std::vector<std::string> paths) = 0;
    /// `root` and all nodes below it. A parent is read and listed before its children.
    virtual boost::asio::awaitable<std::vector<FoundNode>> read(std::string root) = 0;
    /// The same, but only the paths.
    virtual boost::asio::awaitable<std::vector<std::string>> list(std::string root) = 0;
    virtual client::Client& writer() = 0;
    [[nodiscard]] virtual Bounds bounds() const = 0;
};

struct Written {
    std::size_t nodes = 0;
    std::size_t skipped = 0;                        // because they existed
    std::size_t ephemerals = 0;                     // left out
    std::size_t opened = 0;                         // by an import, to everybody, because their lines had no ACL
    std::optional<std::string> counters_warning{};  // of a CounterAdvancer

    [[nodiscard]] std::optional<std::string> warning() const;
};

struct Relocation {
    std::string from, to;  // valid paths; `to` is not inside `from`
    bool moves = false;    // the rest is for a move
    bool in_parts = false;
    std::optional<Zxid> czxid{};  // of `from`
    std::string pin{};            // if set, the name for a temporary ephemeral child of `from`: see subtree.cpp
};
boost::asio::awaitable<Written> relocate(Tree& tree, const Relocation& wanted);

enum class Existing : std::uint8_t { kFail, kSkip, kOverwrite };
inline const std::map<std::string, Existing> kExistingNames{
    {"fail", Existing::kFail}, {"skip", Existing::kSkip}, {"overwrite", Existing::kOverwrite}};
/// `nodes` have absolute paths, parents first. Adds to `written`, so a large import may take several calls.
boost::asio::awaitable<void> import_nodes(Tree& tree, std::vector<ExportedNode> nodes, Existing existing,
                                          Written& written);

/// Lists the subtree, and deletes it as recipes/subtree/removal.hpp describes.
boost::asio::awaitable<std::size_t> remove_all(Tree& tree, std::string root, Condition condition);

}  // namespace zabd::ops::subtree
