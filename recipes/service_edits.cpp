#include "recipes/service_edits.hpp"

#include "recipes/service_instance.hpp"

#include <nlohmann/json.hpp>

#include <tuple>
#include <utility>

namespace zabd::recipes {
namespace {

/// It need not be an instance: an operator may have written the flag alone.
bool says_disabled(const std::string& data) {
    const auto json = nlohmann::ordered_json::parse(data, nullptr, false);
    return json.contains("enabled") && json.at("enabled") == false;
}

std::string as_disabled(const std::string& data) {
    auto json = nlohmann::ordered_json::parse(data, nullptr, false);
    if (!json.is_object()) return data;
    json["enabled"] = false;
    return json.dump();
}

auto endpoint_of(const std::string& data) {
    const auto instance = parse_service_instance(data).value_or(ServiceInstance());
    return std::tuple(instance.name, instance.id, instance.address, instance.port, instance.ssl_port);
}

}  // namespace

std::string ServiceEdits::outgoing(const std::string& wanted) {
    return in_doubt_.emplace(drained_ ? as_disabled(wanted) : wanted);
}

void ServiceEdits::applied() {
    if (auto sent = std::exchange(in_doubt_, std::nullopt)) known_ = *std::move(sent);
}

bool ServiceEdits::observe(std::string data) {
    const bool ours = std::exchange(in_doubt_, std::nullopt) == data;
    const auto before = std::exchange(known_, std::move(data));
    if (ours) return true;
    if (const bool disabled = says_disabled(known_); disabled != says_disabled(before)) drained_ = disabled;
    return endpoint_of(known_) == endpoint_of(before);
}

}  // namespace zabd::recipes
