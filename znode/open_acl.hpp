// The open ACL (world:anyone with all permissions), which most creates have. These functions read and write their
// records without building that list.
#pragma once

#include "wire/acl.hpp"
#include "wire/jute.hpp"

#include <string>
#include <string_view>
#include <type_traits>

namespace zabd::znode {

[[nodiscard]] inline const wire::AclList& open_list() {
    static const wire::AclList list{{wire::kAllPermissions, {"world", "anyone"}}};
    return list;
}

/// Reads past `bytes` if they come next.
[[nodiscard]] inline bool skip_if_next(wire::Decoder& in, std::string_view bytes) {
    if (!in.rest().starts_with(bytes)) return false;
    in = wire::Decoder(in.rest().substr(bytes.size()));
    return true;
}

[[nodiscard]] inline bool skip_open_acl(wire::Decoder& in) {
    static const std::string encoded = wire::encoded(open_list());
    return skip_if_next(in, encoded);
}

/// As wire::decode(). If `skip(in)` reads past the record's list and returns true, `record.acl` is left as it was.
template <class Record>
void decode_but_acl(wire::Decoder& in, Record& record, const auto& skip) {
    const auto decode_field = [&]<class Field>(Field& field) {
        if (!std::is_same_v<Field, decltype(Record::acl)> || !skip(in)) wire::decode(in, field);
    };
    Record::fields(record, [&](auto&... fields) { (decode_field(fields), ...); });
}

/// True: the record's list is the open one, and `record.acl` is left as it was.
template <class Record>
[[nodiscard]] bool decode_but_open_acl(wire::Decoder& in, Record& record) {
    bool open = false;
    decode_but_acl(in, record, [&](wire::Decoder& at_acl) {
        open = skip_open_acl(at_acl);
        return open;
    });
    return open;
}

/// Appends the record with `acl` in place of its own list.
template <class Record>
void encode_with_acl(const Record& record, const wire::AclList& acl, std::string& bytes) {
    const auto value_of = [&]<class Field>(const Field* field) -> const Field& {
        if constexpr (std::is_same_v<Field, wire::AclList>) {
            return acl;
        } else {
            return *field;
        }
    };
    wire::Encoder out(bytes);
    Record::fields(record, [&](const auto&... fields) { wire::encode_fields(out, value_of(&fields)...); });
}

}  // namespace zabd::znode
