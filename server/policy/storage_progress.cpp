#include "server/policy/storage_progress.hpp"

#include <utility>

namespace zabd::server {

static_assert(storage::kUnlimitedSpace == core::kUnlimitedSpace);

void StorageProgress::update(const storage::LogProgress& log) {
    const auto age = [](const storage::LogProgress& one) { return std::pair(one.truncations, one.zxid_durable); };
    if (age(log) >= age(log_)) log_ = log;
}

std::optional<StorageProgress::Report> StorageProgress::report() const {
    const bool stuck = checkpoint_.behind && checkpoint_.out_of_space;
    if (checkpoint_.behind && !stuck) return std::nullopt;
    return Report{{stuck ? 0 : log_.free_bytes, log_.segment_bytes, log_.allocated_bytes, log_.has_next_segment},
                  {log_.zxid_durable}};
}

bool StorageProgress::out_of_space() const {
    return log_.free_bytes != storage::kUnlimitedSpace || checkpoint_.out_of_space;
}

}  // namespace zabd::server
