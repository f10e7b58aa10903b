// Which four-letter word gets which answer. The texts themselves: four_letter_words.hpp.
#pragma once

#include "server/monitor/listings.hpp"
#include "server/queries.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace zabd::server {

class WordHandler {
public:
    using ResetStatistics = std::function<void(bool connections_only)>;
    /// All outlive this.
    WordHandler(const Config& config, const QueryContext& server, ResetStatistics reset);

    void set_admin_port(std::uint16_t port) { admin_port_ = port; }

    /// If this is not empty, it is the answer, and answer() must not be called.
    [[nodiscard]] Listing listing(ConnectionId asker, std::string_view word) const;
    /// `asker` marks its own connection in lists.
    [[nodiscard]] std::string answer(ConnectionId asker, std::string_view word, std::string_view argument);

private:
    const Config& config_;
    const QueryContext& server_;
    ResetStatistics reset_;
    std::uint16_t admin_port_ = 0;
    std::uint64_t trace_mask_;  // set by stmk, returned by gtmk; zabd has no traces
};

}  // namespace zabd::server
