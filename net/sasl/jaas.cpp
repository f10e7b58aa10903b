#include "net/sasl/jaas.hpp"

#include "base/number.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

namespace zabd::sasl {
namespace {

/// Remembers its first failure, and is at the end from then on.
class JaasReader {
public:
    explicit JaasReader(std::string_view text) : text_(text), rest_(without_byte_order_mark(text)) {}

    /// "12: expected ;". Empty: all is well so far.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    [[nodiscard]] bool at_end() {
        skip_blanks();
        return rest_.empty();
    }
    [[nodiscard]] std::size_t line() {
        const auto read = text_.size() - rest_.size();
        line_ += static_cast<std::size_t>(std::ranges::count(text_.substr(counted_, read - counted_), '\n'));
        counted_ = read;
        return line_;
    }
    /// Whether another list element follows. If not, consumes the terminator `sign`.
    bool before(char sign) {
        if (!at_end() && rest_.front() != sign) return true;
        expect(sign);
        return false;
    }
    void expect(char sign) {
        if (at_end() || rest_.front() != sign) return fail(std::string("expected ") + sign);
        rest_.remove_prefix(1);
    }
    std::string word() {
        if (!at_end() && (rest_.front() == '"' || rest_.front() == '\'')) return quoted();
        std::string text(rest_.substr(0, rest_.find_first_of(" \t\r\n{};=\"")));
        rest_.remove_prefix(text.size());
        if (text.empty()) fail("expected a word, or a ; is missing");
        return text;
    }

private:
    void fail(const std::string& why) {
        if (failure_.empty()) failure_ = std::to_string(line()) + ": " + why;
        rest_ = {};
    }
    void skip_past(std::string_view end) {
        const auto at = rest_.find(end, 2);
        rest_.remove_prefix(at == rest_.npos ? rest_.size() : at + end.size());
    }
    void skip_blanks() {
        for (;;) {
            rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n\f"), rest_.size()));
            if (!rest_.starts_with("//") && !rest_.starts_with("/*")) return;
            skip_past(rest_.starts_with("//") ? "\n" : "*/");
        }
    }
    std::string quoted() {
        std::string text;
        for (std::size_t at = 1; at < rest_.size() && rest_[at] != '\n'; ++at) {
            if (rest_[at] == rest_.front()) {
                rest_.remove_prefix(at + 1);
                return text;
            }
            text += rest_[at] == '\\' && at + 1 < rest_.size() ? unescaped(++at) : rest_[at];
        }
        fail("a quote is not closed");
        return {};
    }
    /// Decodes the escape sequence that begins at `at`, after its backslash. Leaves `at` on its last character.
    char unescaped(std::size_t& at) const {
        constexpr std::string_view kEscaped = "abfnrtv", kMeant = "\a\b\f\n\r\t\v";
        const auto digits = rest_.substr(at, rest_[at] <= '3' ? 3 : 2);
        auto after = digits;
        if (const auto code = take_number<unsigned>(after, 8)) {
            at += digits.size() - after.size() - 1;
            return static_cast<char>(*code);
        }
        return kEscaped.contains(rest_[at]) ? kMeant[kEscaped.find(rest_[at])] : rest_[at];
    }

    std::string_view text_;
    std::string_view rest_;
    std::string failure_;
    std::size_t counted_ = 0;  // bytes whose line breaks are in line_
    std::size_t line_ = 1;
};

void read_module(JaasReader& in, const std::string& name, JaasSection& section) {
    if (in.word().ends_with("Krb5LoginModule")) section.kerberos = true;
    in.word();  // required, sufficient and so on
    while (in.before(';')) {
        const auto key = in.word();
        in.expect('=');
        section.options[key] = in.word();
        section.places[key] = name + ':' + std::to_string(in.line());
    }
}

/// Returns nullopt if the property is not set. Also provides those built-in JVM properties that JAAS files use.
std::optional<std::string> property_of(const std::string& name, const JavaProperties& properties) {
    if (const auto given = properties.find(name); given != properties.end()) return given->second;
    if (name == "/" || name == "file.separator") return "/";
    std::error_code ignored;
    if (name == "user.dir") return std::filesystem::current_path(ignored).string();
    const auto* user = name == "user.home" || name == "user.name" ? ::getpwuid(::getuid()) : nullptr;
    if (user == nullptr) return std::nullopt;
    return name == "user.home" ? user->pw_dir : user->pw_name;
}

/// As in Java, ${{...}} and a ${ that is not closed are text.
Result<std::string> with_properties(std::string_view value, const JavaProperties& properties) {
    std::string text;
    for (auto begin = value.find("${"); begin != value.npos; begin = value.find("${")) {
        const std::string_view closer = value.substr(begin).starts_with("${{") ? "}}" : "}";
        const auto end = value.find(closer, begin);
        if (end == value.npos) break;
        if (closer == "}}") {
            text += value.substr(0, end + closer.size());
        } else if (const auto found = property_of(std::string(value.substr(begin + 2, end - begin - 2)), properties)) {
            text.append(value.substr(0, begin)).append(*found);
        } else {
            return failure(ErrorKind::kBadConfig, "has a ${name} that is not set. Set it with the flag -Dname=value");
        }
        value.remove_prefix(end + closer.size());
    }
    return text.append(value);
}

std::string option_of(const JaasSection& section, const std::string& key) {
    const auto found = section.options.find(key);
    return found == section.options.end() ? "" : found->second;
}

std::optional<Kerberos> kerberos_of(const JaasSection& section) {
    if (!section.kerberos) return std::nullopt;
    Kerberos own{option_of(section, "principal"), option_of(section, "keyTab"), option_of(section, "ticketCache")};
    if (own.principal == "*") own.principal.clear();
    if (equal_but_for_case(option_of(section, "useKeyTab"), "false")) own.keytab.clear();
    return own;
}

}  // namespace

Result<JaasSection> JaasSection::expanded(const JavaProperties& properties) const {
    auto section = *this;
    for (auto& [key, value] : section.options) {
        auto text = with_properties(value, properties);
        if (text && text->empty() && !value.empty())
            text = failure(ErrorKind::kBadConfig, "has a ${name} that is empty");
        if (!text)
            return failure(ErrorKind::kBadConfig, places.at(key) + ": " + printable(key) + ' ' + text.error().where);
        value = std::move(*text);
    }
    return section;
}

ServerOptions JaasSection::for_server() const {
    constexpr std::string_view kUser = "user_";
    ServerOptions server{.kerberos = kerberos_of(*this)};
    if (kerberos) return server;  // then ZooKeeper accepts no password, whatever else the section has
    for (const auto& [key, password] : options)
        if (key.starts_with(kUser)) server.passwords[key.substr(kUser.size())] = password;
    return server;
}

ClientOptions JaasSection::for_client() const {
    return {
        .user = option_of(*this, "username"), .password = option_of(*this, "password"), .kerberos = kerberos_of(*this)};
}

Result<Jaas> parse_jaas(std::string_view text, const std::string& name) {
    Jaas sections;
    JaasReader in(text);
    while (!in.at_end()) {
        auto& section = sections[in.word()];
        in.expect('{');
        while (in.before('}')) read_module(in, name, section);
        in.expect(';');
    }
    if (!in.failure().empty()) return failure(ErrorKind::kBadConfig, name + ':' + in.failure());
    return sections;
}

std::string file_named_by(std::string flag_value) {
    for (const std::string_view prefix : {"=", "file:"})
        if (flag_value.starts_with(prefix)) flag_value.erase(0, prefix.size());
    return flag_value;
}

Result<Jaas> read_jaas(std::string file) {
    file = file_named_by(std::move(file));
    const auto text = read_text(file);
    if (!text) return failure(ErrorKind::kBadConfig, printable(file) + ": " + text.error().where);
    return parse_jaas(*text, printable(file));
}

}  // namespace zabd::sasl
