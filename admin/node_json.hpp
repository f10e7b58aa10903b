// Nodes as the JSON text of the API. It is written directly, because building a document took half of a read's time.
//
// Format    Members are in alphabetical order, as in all other responses. What the caller may not read is null.
// Effects   none. Threads: any.
#pragma once

#include "admin/node_values.hpp"
#include "core/inspect/tree_query.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::admin {

struct DataShown {
    Format format = Format::kAuto;
    std::size_t bytes_max = 0;
};

[[nodiscard]] std::string stat_text(const wire::Stat& stat);
[[nodiscard]] std::string acl_text(const wire::AclList& acl);
[[nodiscard]] std::string data_text(std::string_view data, DataShown shown);
/// The answer to a write.
[[nodiscard]] std::string written_text(std::string_view path, const wire::Stat& stat);
/// Appends one line of an export, with its end.
void append_export_line(std::string& text, std::string_view root, const wire::SubtreeNode& node,
                        std::optional<DataShown> data, bool with_acl, std::string_view tenant = {});
[[nodiscard]] std::string node_event_text(std::string_view path, std::string_view type);
[[nodiscard]] std::string change_text(std::string_view root, const wire::FeedChange& change, Format format);
/// `changes`: the texts of `first` and the others of its zxid, with commas between them.
[[nodiscard]] std::string transaction_text(const wire::FeedChange& first, std::string_view position,
                                           std::string_view changes);

/// A page of children or of search results.
class ItemPage {
public:
    void add(const core::NodeView& node);
    [[nodiscard]] std::size_t size() const { return size_; }

    struct Children {
        std::size_t total = 0;
        std::optional<std::size_t> matching{};
        std::string_view cursor{};  // of the next page; empty: there is none
    };
    /// The whole answer to a read of `node`.
    [[nodiscard]] std::string as_children_of(const core::NodeView& node, DataShown data,
                                             const Children& children) const;

    struct Search {
        std::string_view below;
        std::size_t scanned = 0;
        bool hidden_by_acls = false;
        std::string_view cursor{};
    };
    [[nodiscard]] std::string as_result_of(const Search& search) const;

private:
    std::string items_;
    std::size_t size_ = 0;
};

}  // namespace zabd::admin
