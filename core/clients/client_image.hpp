// The state of a connected client that has no request in flight. A hot restart passes it to the new process, so the
// client notices nothing.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace zabd::core {

struct ClientImage {
    struct Watch {
        std::string path;
        std::int32_t kind = 0;  // znode::WatchKind
        static void fields(auto& self, auto&& visit) { visit(self.path, self.kind); }
    };
    /// As in Client.
    struct Keeper {
        bool wide_xids = false;
        bool expected = false;
        static void fields(auto& self, auto&& visit) { visit(self.wide_xids, self.expected); }
        friend bool operator==(const Keeper&, const Keeper&) = default;
    };
    std::string address;  // without the port
    std::int32_t port = 0;
    std::int64_t established_ms = 0;       // wall time
    SessionId session = SessionId::kNone;  // kNone: it has not sent its connect request
    std::int32_t timeout_ms = 0;           // negotiated
    bool has_read_only_flag = false;       // this and the next two as in Client
    bool accepts_read_only = false;
    bool keyed_password = false;
    std::vector<wire::Id> identities;
    std::vector<Watch> watches;
    Keeper keeper{};  // no field of this record, because the handover has it in an optional tail
    static void fields(auto& self, auto&& visit) {
        visit(self.address, self.port, self.established_ms, self.session, self.timeout_ms, self.has_read_only_flag,
              self.accepts_read_only, self.keyed_password, self.identities, self.watches);
    }
};

}  // namespace zabd::core
