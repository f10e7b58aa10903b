#include "admin/owned/session_turns.hpp"

#include <openssl/crypto.h>

#include <utility>

namespace zabd::admin {

bool same_credentials(std::string_view left, std::string_view right) {
    return left.size() == right.size() && ::CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

bool SessionTurns::Session::admits(const Wish& wish) const {
    if (running.empty()) return true;
    return !wish.credentials.empty() && same_credentials(wish.credentials, running.front().wish.credentials) &&
           !locks.contains(wish.lock);
}

void SessionTurns::Session::admit_waiting() {
    while (!waiting.empty() && admits(waiting.front().wish)) {
        running.splice(running.end(), waiting, waiting.begin());
        auto& request = running.back();
        if (!request.wish.lock.empty()) locks.insert(request.wish.lock);
        request.grant();
    }
}

TicketPtr SessionTurns::enter(Wish wish) {
    const auto found = sessions_.try_emplace(wish.session).first;
    auto& waiting = found->second.waiting;
    const auto request = waiting.insert(waiting.end(), Request{{}, std::move(wish)});
    found->second.admit_waiting();
    return {&*request, [self = shared_from_this(), found, request](Ticket*) {
                auto& session = found->second;
                if (request->granted) session.locks.erase(request->wish.lock);
                (request->granted ? session.running : session.waiting).erase(request);
                session.admit_waiting();
                if (session.running.empty()) self->sessions_.erase(found);
            }};
}

}  // namespace zabd::admin
