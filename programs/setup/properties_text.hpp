// A properties file that people edit, and in which a program changes some keys. All other lines and comments stay.
#pragma once

#include "base/properties.hpp"
#include "base/result.hpp"
#include "wire/server_lines.hpp"

#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::setup {

inline constexpr auto kSuperDigestKey = "DigestAuthenticationProvider.superDigest";

class PropertiesText {
public:
    /// `name` is for errors.
    static Result<PropertiesText> parse(std::string text, const std::string& name);
    static Result<PropertiesText> read(const std::filesystem::path& file);

    [[nodiscard]] const std::string& text() const { return text_; }
    [[nodiscard]] const std::vector<Property>& properties() const { return properties_; }
    [[nodiscard]] const wire::EnsembleLines& members() const { return members_; }
    /// Empty if it is not set.
    [[nodiscard]] std::string get(std::string_view key) const;
    /// Ignores order, comments, members and the first tenants.
    [[nodiscard]] std::set<std::string> keys_differing_from(const PropertiesText& other) const;
    [[nodiscard]] bool has_settings_of(const PropertiesText& other) const { return keys_differing_from(other).empty(); }

    /// The text with `lines` in place of all keys that match the regular expression. Without such keys, they go last.
    [[nodiscard]] std::string with(const char* keys, std::string_view lines) const;
    [[nodiscard]] std::string with_members(const wire::EnsembleLines& members) const;
    [[nodiscard]] std::string with_first_tenants(const std::set<std::string>& names) const;
    [[nodiscard]] std::string with_super_digest(const std::string& digest) const;

private:
    std::string text_;
    std::vector<Property> properties_;
    wire::EnsembleLines members_;
};

}  // namespace zabd::setup
