#include "session/table.hpp"

#include "base/assert.hpp"

#include <cstdint>

namespace zabd::session {
namespace {

std::uint64_t as_unsigned(SessionId session) { return static_cast<std::uint64_t>(session); }

std::uint8_t top_byte(SessionId session) { return static_cast<std::uint8_t>(as_unsigned(session) >> 56); }

}  // namespace

void Table::open(SessionId session, Millis timeout, bool zookeeper_password) {
    ZABD_ASSERT(session != SessionId::kNone);
    const bool added = timeouts_.emplace(session, timeout).second;
    ZABD_ASSERT(added);
    open_.insert(session);
    if (zookeeper_password) zookeeper_.insert(session);
    restore_highest(session);
}

void Table::accept_zookeeper_passwords() {
    for (const auto& [session, timeout] : timeouts_) zookeeper_.insert(zookeeper_.end(), session);
}

void Table::restore_highest(SessionId session) {
    auto& highest = highest_[top_byte(session)];
    if (as_unsigned(session) > as_unsigned(highest)) highest = session;
}

SessionId Table::highest_of(ServerId server) const {
    const auto found = highest_.find(session_byte(server));
    return found == highest_.end() ? SessionId::kNone : found->second;
}

void Table::close(SessionId session) {
    timeouts_.erase(session);
    open_.erase(session);
    zookeeper_.erase(session);
}

}  // namespace zabd::session
