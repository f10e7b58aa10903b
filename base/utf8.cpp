#include "base/utf8.hpp"

#include <boost/locale/utf.hpp>

#include <iterator>

namespace zabd {

Character first_character(std::string_view text) {
    const char* end = text.data();
    const auto code_point = boost::locale::utf::utf_traits<char>::decode(end, text.data() + text.size());
    if (!boost::locale::utf::is_valid_codepoint(code_point)) return {};
    return {code_point, static_cast<std::size_t>(end - text.data())};
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const auto character = first_character(text);
        if (character.bytes == 0) return false;
        text.remove_prefix(character.bytes);
    }
    return true;
}

void append_utf8(std::string& text, char32_t code_point) {
    boost::locale::utf::utf_traits<char>::encode(code_point, std::back_inserter(text));
}

}  // namespace zabd
