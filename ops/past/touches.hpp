// The nodes that a logged transaction has changed.
#pragma once

#include "storage/backup/file_reader.hpp"

#include <string_view>
#include <vector>

namespace zabd::ops::past {

/// Points into the transaction.
struct Touch {
    std::string_view operation;  // as in PastChange
    std::string_view path;
    std::string_view body{};  // of its operation
    wire::OpCode type = wire::OpCode::kDelete;
};

struct Touches {
    std::vector<Touch> list;     // empty if the transaction has failed
    std::string_view checked{};  // the first path that it checks
    bool unlisted = false;       // it ends a session, and does not list the ephemerals that go with it
};

[[nodiscard]] Touches touches_of(const backup::Transaction& transaction);

}  // namespace zabd::ops::past
