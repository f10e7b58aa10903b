// Holds the table of docs/configuration.md to the keys that the program knows: each key stands there once, with what
// becomes of it, its default, and, if it has no effect, beside those that have none for the same reason.
#include "server/config/config.hpp"
#include "server/config/effective_keys.hpp"
#include "server/config/keys.hpp"
#include "tests/catch.hpp"

#include <fstream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

using namespace zabd;
using namespace zabd::server;

namespace {

struct PageRow {
    std::vector<std::string> keys;
    std::string verdict;
    std::string default_shown;
};

std::vector<std::string> cells_of(std::string_view line) {
    std::vector<std::string> cells;
    for (line.remove_prefix(1); !line.empty();) {
        const auto cell = line.substr(0, line.find('|'));
        line.remove_prefix(std::min(line.size(), cell.size() + 1));
        const auto first = cell.find_first_not_of(' ');
        cells.emplace_back(first == cell.npos ? "" : cell.substr(first, cell.find_last_not_of(' ') + 1 - first));
    }
    return cells;
}

/// What stands between backticks.
std::vector<std::string> code_in(std::string_view cell) {
    std::vector<std::string> found;
    for (auto begin = cell.find('`'); begin != cell.npos; begin = cell.find('`')) {
        cell.remove_prefix(begin + 1);
        found.emplace_back(cell.substr(0, cell.find('`')));
        cell.remove_prefix(std::min(cell.size(), found.back().size() + 1));
    }
    return found;
}

/// The rows that name keys, in the section "Keys". Other rows are headings.
std::vector<PageRow> rows_of_page() {
    std::ifstream page{ZABD_SOURCE_DIR "/docs/configuration.md"};
    std::vector<PageRow> rows;
    bool in_section = false;
    for (std::string line; std::getline(page, line);) {
        if (line.starts_with("## ")) in_section = line == "## Keys";
        if (!in_section || !line.starts_with("| `")) continue;
        const auto cells = cells_of(line);
        CAPTURE(line);
        REQUIRE(cells.size() == 4);
        rows.push_back({.keys = code_in(cells[0]), .verdict = cells[1], .default_shown = cells[2]});
    }
    return rows;
}

/// Keys whose value is shown among the settings in force: others are read only to be judged.
std::set<std::string> keys_in_force() {
    GivenValues given;
    for (const auto& key : config_keys()) {
        if (key.apply == nullptr) continue;
        const bool pattern = key.name.ends_with('*');
        given[pattern ? std::string(key.name.substr(0, key.name.size() - 1)) + "1" : std::string(key.name)] = {};
    }
    std::set<std::string> names;
    for (const auto& setting : settings_of({}, given, {})) {
        const auto* key = find_config_key(setting.key);
        REQUIRE(key != nullptr);
        names.emplace(key->name);
    }
    return names;
}

}  // namespace

TEST_CASE("docs/configuration.md has each key once, with its verdict", "[server][config]") {
    const auto in_force = keys_in_force();
    std::set<std::string> on_page;
    for (const auto& row : rows_of_page()) {
        std::set<std::string_view> reasons;
        for (const auto& name : row.keys) {
            CAPTURE(name);
            CHECK(on_page.insert(name).second);
            const auto* key = find_config_key(name);
            REQUIRE(key != nullptr);
            CHECK(key->name == name);
            CHECK(row.verdict == (key->apply == nullptr ? "ignored" : in_force.contains(name) ? "acts" : "checked"));
            if (key->reason != nullptr) reasons.insert(key->reason);
        }
        CAPTURE(row.keys);
        CHECK(reasons.size() == (row.verdict == "ignored" ? 1 : 0));
    }
    for (const auto& key : config_keys()) {
        CAPTURE(key.name);
        CHECK(on_page.contains(std::string(key.name)));
    }
}

TEST_CASE("docs/configuration.md has the defaults that count", "[server][config]") {
    std::map<std::string, std::string> shown;
    for (const auto& row : rows_of_page())
        for (const auto& name : row.keys) shown[name] = row.default_shown;
    const auto config = parse_config("dataDir=/d\nclientPort=2181\n", "zoo.cfg");
    REQUIRE(config);
    for (const auto& setting : config->settings) {
        CAPTURE(setting.key, setting.value, shown[setting.key]);
        if (setting.source != "default") continue;  // words say of what it is derived
        const bool nothing = setting.value.empty() || (setting.value == "0" && shown[setting.key] == "none");
        CHECK((nothing ? shown[setting.key].find('`') == std::string::npos
                       : shown[setting.key] == "`" + setting.value + "`"));
    }
}
