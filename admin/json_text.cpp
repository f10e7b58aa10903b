#include "admin/json_text.hpp"

namespace zabd::admin {

using nlohmann::json;

std::string json_text(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

json parse_json(std::string_view text, const json::parser_callback_t& on_event) {
    return json::parse(text, on_event, /*allow_exceptions=*/false);
}

bool is_valid_json(std::string_view text) { return json::accept(text); }

}  // namespace zabd::admin
