// Generates the table of keys in docs/reference/keys.md, and compares the page with it. With ZABD_REWRITE=1 in the
// environment, the test updates the page instead.
#include "config/keys.hpp"
#include "tests/catch.hpp"
#include "tests/source_root.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

using namespace zabd;
using namespace zabd::config;

namespace {

ConfigDraft draft_with_defaults() {
    ConfigDraft draft;
    draft.config = parse_config("dataDir=/d\nclientPort=2181\n", "zoo.cfg").value();
    return draft;
}

std::string_view verdict_on_page(const ConfigKey& key) {
    if (!key.has_effect()) return "ignored";
    return key.traits.checked ? "checked" : "acts";
}

std::string default_on_page(const ConfigKey& key) {
    if (verdict_on_page(key) != "acts") return {};
    if (key.traits.default_text != nullptr) return key.traits.default_text;
    const auto value = key.value.show ? key.value.show() : "";
    return value.empty() ? "none" : fmt::format("`{}`", value);
}

std::string line_on_page(std::span<const ConfigKey> keys) {
    const auto& first = keys.front();
    std::vector<std::string_view> names;
    auto defaults = default_on_page(first);
    for (const auto& key : keys) {
        CAPTURE(key.name);
        CHECK(verdict_on_page(key) == verdict_on_page(first));
        CHECK(key.reason == first.reason);
        names.push_back(key.name);
        if (const auto own = default_on_page(key); own != defaults) defaults.append(", ").append(own);
    }
    if (!defaults.empty()) defaults += ' ';
    return fmt::format("| `{}` | {}| {} |\n", fmt::join(names, "` `"), defaults, first.meaning);
}

std::string table_on_page(std::span<const ConfigKey> keys) {
    std::string table;
    std::string_view section;
    while (!keys.empty()) {
        if (section != keys.front().section) table += fmt::format("| **{}** | | |\n", keys.front().section);
        section = keys.front().section;
        std::size_t count = 1;
        while (count < keys.size() && keys[count].meaning.empty()) ++count;
        table += line_on_page(keys.first(count));
        keys = keys.subspan(count);
    }
    return boost::replace_all_copy(table, "](", "](../");
}

}  // namespace

TEST_CASE("docs/reference/keys.md has the table that the keys generate", "[config]") {
    const auto file = source_root() + "/docs/reference/keys.md";
    const std::string_view head = "| key | default | meaning |\n| --- | --- | --- |\n";
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    auto page = text.str();
    REQUIRE(page.contains(head));
    const auto begin = page.find(head) + head.size();
    const auto size = page.find("\n\n", begin) + 1 - begin;

    auto draft = draft_with_defaults();
    const auto table = table_on_page(keys_of(draft).rows());
    if (std::getenv("ZABD_REWRITE") != nullptr) {
        std::ofstream(file) << page.replace(begin, size, table);
        return;
    }
    INFO("Edit config/keys.cpp, and run this test with ZABD_REWRITE=1");
    CHECK(page.substr(begin, size) == table);
}

TEST_CASE("docs/reference/keys.md has the defaults that count", "[config]") {
    auto draft = draft_with_defaults();
    const auto keys = keys_of(draft);
    for (const auto& setting : draft.config.settings) {
        if (setting.source != "default") continue;  // words say of what it is derived
        const auto shown = default_on_page(*keys.find(setting.key));
        CAPTURE(setting.key, setting.value, shown);
        const bool nothing = setting.value.empty() || (setting.value == "0" && shown == "none");
        CHECK((nothing ? !shown.contains('`') : shown == "`" + setting.value + "`"));
    }
}

TEST_CASE("exactly the keys that act are shown among the settings", "[config]") {
    GivenValues given;
    for (const auto& key : config_keys().rows())
        if (key.has_effect()) given[std::string(key.name)] = {};
    std::set<std::string, std::less<>> shown;
    for (const auto& setting : settings_of({}, given, {})) shown.insert(setting.key);
    for (const auto& key : config_keys().rows()) {
        CAPTURE(key.name);
        CHECK(shown.contains(key.name) == (verdict_on_page(key) == "acts"));
    }
}
