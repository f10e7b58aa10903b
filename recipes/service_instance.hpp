// A service instance as JSON, in the format of Curator's service discovery.
//
//     {"name":"web","id":"6f..","address":"10.0.0.1","port":8080,"sslPort":null,"payload":null,
//      "registrationTimeUTC":1700000000000,"serviceType":"DYNAMIC","uriSpec":null}
//
// Effects   none.
// Format    The payload is any JSON. Curator's Java code expects an object to name its class in "@class"; strings and
//           numbers need no class.
//           "enabled" is written only if it is false, because old versions of Curator refuse that member.
//           Unknown members are ignored. Missing members get the defaults below.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::recipes {

struct ServiceInstance {
    std::string name{};     // the service's name
    std::string id{};       // the instance's id, unique in the service
    std::string address{};  // host name or IP address
    std::optional<std::int32_t> port{};
    std::optional<std::int32_t> ssl_port{};
    std::string payload = "null";          // JSON
    std::int64_t registered_ms = 0;        // time of registration, in ms since 1970
    std::string service_type = "DYNAMIC";  // Curator's STATIC and PERMANENT instances belong to no session
    std::string uri_spec = "null";         // JSON; Curator's description of a URI
    bool enabled = true;                   // false: it is drained, and consumers leave it out

    friend bool operator==(const ServiceInstance&, const ServiceInstance&) = default;
};

/// Throws nlohmann::json::exception if payload or uri_spec is not JSON, or if a text is not UTF-8.
[[nodiscard]] std::string to_json(const ServiceInstance& instance);
/// nullopt: the text is not JSON, or not a service instance.
[[nodiscard]] std::optional<ServiceInstance> parse_service_instance(std::string_view text);

}  // namespace zabd::recipes
