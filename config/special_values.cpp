#include "config/special_values.hpp"

#include "base/config_number.hpp"
#include "base/system/text_file.hpp"
#include "config/checks/mistakes.hpp"
#include "config/config.hpp"
#include "storage/backup/store/remote_address.hpp"
#include "wire/keeper.hpp"
#include "znode/acl_rules.hpp"
#include "znode/tenant.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <sstream>

namespace zabd::config {
namespace {

constexpr const char* kPrometheusProvider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
constexpr const char* kDefaultProvider = "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider";
constexpr const char* kNullProvider = "org.apache.zookeeper.metrics.impl.NullMetricsProvider";

bool is_host_byte(unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == ':' || c == '[' || c == ']';
}

/// nullopt: a name is unknown, or only some have a minus.
std::optional<std::uint16_t> parse_keeper_flags(std::string_view value) {
    if (const auto all = boolean(value)) return *all ? wire::kAllFeatures : std::uint16_t{0};
    const bool hides = value.starts_with('-');
    std::uint16_t named = 0;
    for (const auto& item : comma_list(lowered(value))) {
        const auto* name = std::ranges::find(wire::kFeatureNames, item.substr(hides ? 1 : 0));
        if (name == wire::kFeatureNames.end() || item.starts_with('-') != hides) return std::nullopt;
        named |= wire::feature_bit(static_cast<std::size_t>(name - wire::kFeatureNames.begin()));
    }
    if (named == 0) return std::nullopt;
    return hides ? static_cast<std::uint16_t>(wire::kAllFeatures & ~named) : named;
}

std::string keeper_flags_text(std::uint16_t flags) {
    if (flags == 0 || flags == wire::kAllFeatures) return boolean_text(flags != 0);
    std::vector<std::string_view> names;
    for (std::size_t flag = 0; flag < wire::kFeatureNames.size(); ++flag)
        if ((flags & wire::feature_bit(flag)) != 0) names.push_back(wire::kFeatureNames[flag]);
    return fmt::format("{}", fmt::join(names, ","));
}

}  // namespace

KeyValue as_client_address(std::string& field) {
    const auto parse = [&field](KeyInput input) {
        if (!input.value.empty()) return as_listening_address(field, "clientPort").parse(input);
        field = "127.0.0.1";
        return warning(
            "is empty, so only this machine can connect, as in ZooKeeper. Remove the line to listen on all addresses");
    };
    return {parse, as_text(field).show};
}

KeyValue as_io_threads(std::optional<std::size_t>& field) {
    const auto parse = [&field](KeyInput input) {
        field.reset();
        return input.value == "auto" ? accepted() : as_number(field, {.max = 64}).parse(input);
    };
    return {parse, [&field] { return field ? std::to_string(*field) : "auto"; }};
}

KeyValue as_four_letter_words(std::set<std::string>& field) {
    const auto parse = [&field](KeyInput input) {
        std::string unknown;
        for (auto& word : comma_list(input.value)) {
            if (word != "*" && !std::ranges::binary_search(kFourLetterWords, word))
                unknown += " '" + printable(word) + "'";
            field.insert(std::move(word));
        }
        return unknown.empty() ? accepted() : warning("has four-letter words that do not exist:" + unknown);
    };
    return {parse, [&field] { return fmt::format("{}", fmt::join(field, ",")); }};
}

KeyValue as_keeper_flags(std::uint16_t& field) {
    const auto parse = [&field](KeyInput input) {
        const auto flags = parse_keeper_flags(input.value);
        if (!flags)
            return error(fmt::format(
                "must be true, false, the flags to announce, or those to hide, each after a minus. The flags are {}",
                fmt::join(wire::kFeatureNames, ", ")));
        field = *flags;
        return accepted();
    };
    return {parse, [&field] { return keeper_flags_text(field); }};
}

KeyValue as_limit_rule(znode::LimitRules& field) {
    const auto parse = [&field](KeyInput input) {
        if (!znode::is_rule_name(input.suffix)) return error("needs a name of letters, digits, '-' and '_'");
        auto rule = znode::parse_limit_rule(input.value);
        if (!rule) return error("is no rule: " + rule.error().where);
        field.insert_or_assign(std::string(input.suffix), std::move(*rule));
        return field.size() > znode::kLimitRulesMax ? error("is one rule too many") : accepted();
    };
    return {parse};
}

KeyValue as_first_tenants(std::vector<std::string>& field) {
    const auto parse = [&field](KeyInput input) {
        field = comma_list(input.value);
        if (field.empty()) return error("names no tenant. Write the names with commas, or remove the line");
        if (field.size() > kFirstTenantsMax)
            return error(fmt::format("has over {} names. Add the others with zabctl tenant add", kFirstTenantsMax));
        for (const auto& name : field) {
            const auto fault = znode::parse_tenant(name, znode::text_of(znode::default_tenant(name))).fault;
            if (fault) return error("has a wrong name: " + *fault);
            if (std::ranges::count(field, name) > 1) return error("names " + name + " twice");
        }
        return accepted();
    };
    return {parse, as_list(field).show};
}

KeyValue as_skip_acl(bool& check_acls) {
    const auto parse = [&check_acls](KeyInput input) {
        auto flag = flag_of(input.value, "yes");
        check_acls = !flag.on;
        return flag.on ? warning("turns off ACLs: every client can read and change every node")
                       : std::move(flag.outcome);
    };
    return {parse, [&check_acls] { return check_acls ? "no" : "yes"; }};
}

KeyValue as_digest_algorithm(std::string& field) {
    const auto parse = [&field](KeyInput input) {
        field = input.value;
        return znode::is_digest_algorithm(field) ? accepted()
                                                 : error("is not a known hash, such as SHA1, SHA-256 or SHA3-256");
    };
    return {parse, as_text(field).show};
}

KeyValue as_auth_provider(std::set<std::string>& field) {
    const auto parse = [&field](KeyInput input) {
        static constexpr std::string_view kPackage = "org.apache.zookeeper.server.auth.";
        if (input.value.empty()) return accepted();
        if (!input.value.starts_with(kPackage))
            return error(
                "is a Java class, which zabd cannot load. Remove the line to serve without this authentication");
        const auto name = input.value.substr(kPackage.size());
        for (const std::string scheme : {"Digest", "IP", "SASL", "X509", "Ensemble"}) {
            if (name != scheme + "AuthenticationProvider") continue;
            field.insert(lowered(scheme));
            return accepted();
        }
        return warning(
            "has no effect: zabd does not support this scheme yet, so no client will match ACLs that use it");
    };
    return {parse};
}

KeyValue as_users_file(std::map<std::string, std::string>& passwords) {
    const auto parse = [&passwords](KeyInput input) {
        const auto content = read_text(input.value);
        if (!content) return error(content.error().where);
        std::istringstream file(*content);
        std::size_t count = 0;
        for (std::string text; std::getline(file, text);) {
            ++count;
            const auto line = trimmed(text, " \t\r");
            if (line.empty() || line.starts_with('#')) continue;
            const auto colon = line.find(':');
            if (colon == 0 || colon >= line.size() - 1)
                return error(fmt::format("has no user:password in line {}", count));
            if (has_placeholder(line.substr(colon + 1), true))
                return error(fmt::format("has a password in line {} that {}", count, kPlaceholderAdvice));
            passwords[std::string(line.substr(0, colon))] = line.substr(colon + 1);
        }
        return accepted();
    };
    return {parse};
}

KeyValue as_ensemble_line(EnsembleLines& field, const char* prefix) {
    const auto parse = [&field, prefix](KeyInput input) {
        auto added = field.add(prefix + std::string(input.suffix), input.value);
        return added ? accepted() : error(std::move(added.error().where));
    };
    return {parse};
}

KeyValue as_peer_type(std::optional<bool>& is_observer) {
    const auto parse = [&is_observer](KeyInput input) {
        const bool observer = equal_but_for_case("observer", input.value);
        if (!observer && !equal_but_for_case("participant", input.value))
            return error("is neither participant nor observer");
        is_observer = observer;
        return accepted();
    };
    return {parse};
}

/// No value stops the start.
KeyValue as_observer_master_port(std::uint16_t& field) {
    const auto parse = [&field](KeyInput input) {
        const auto port = config_number(input.value);
        if (!port || *port > 65535) return warning("is not a port, and has no effect");
        field = static_cast<std::uint16_t>(std::max<std::int64_t>(*port, 0));
        return accepted();
    };
    return {parse, as_port(field).show};
}

KeyValue as_host_names(std::vector<std::string>& field) {
    const auto parse = [&field](KeyInput input) {
        field = comma_list(input.value);
        for (auto& host : field) {
            if (!std::ranges::all_of(host, is_host_byte)) return error("is not a comma-separated list of host names");
            host = lowered(host);
        }
        return accepted();
    };
    return {parse, as_list(field).show};
}

KeyValue as_metrics_provider(bool& prometheus) {
    const auto parse = [&prometheus](KeyInput input) {
        prometheus = input.value == kPrometheusProvider;
        if (prometheus || input.value == kDefaultProvider) return accepted();
        if (input.value == kNullProvider) return warning("has no effect: zabd always counts metrics");
        return warning("has no effect: zabd cannot load Java classes");
    };
    return {parse, [&prometheus] { return prometheus ? kPrometheusProvider : kDefaultProvider; }};
}

KeyValue as_metrics_port(std::uint16_t& port, bool& open) {
    const auto parse = [&port, &open](KeyInput input) {
        open = input.value != "-1";
        return open ? as_port(port).parse(input) : accepted();
    };
    return {parse, [&port, &open] { return open ? std::to_string(port) : "-1"; }};
}

KeyValue as_metrics_port(std::optional<std::uint16_t>& port) {
    const auto parse = [&port](KeyInput input) {
        port.reset();
        return input.value == "-1" ? accepted() : as_port(port).parse(input);
    };
    return {parse, as_port(port).show};
}

KeyValue as_log_format(bool& is_json) {
    const auto parse = [&is_json](KeyInput input) {
        is_json = input.value == "json";
        return input.value == "json" || input.value == "text" ? accepted() : error("is neither text nor json");
    };
    return {parse, [&is_json] { return is_json ? "json" : "text"; }};
}

// --- checks ----------------------------------------------------------------------------------------------------------

KeyOutcome check_connection_factory(std::string_view value) {
    const bool known = value == "org.apache.zookeeper.server.NIOServerCnxnFactory" ||
                       value == "org.apache.zookeeper.server.NettyServerCnxnFactory";
    return known ? accepted() : warning("has no effect: zabd cannot load Java classes");
}

KeyOutcome check_force_sync(std::string_view value) {
    return boolean(value) == true ? accepted() : warning("has no effect: zabd always fsyncs a write before it answers");
}

KeyOutcome check_scheme(std::string_view value) {
    if (value == "digest" || value == "ip" || value == "sasl" || value == "token" || value == "x509") return accepted();
    return error("contains an unknown scheme: zabd supports only digest, ip, sasl, token and x509");
}

KeyOutcome check_election(std::string_view value) {
    return config_number(value) == 3 ? accepted() : error("is not supported. Write electionAlg=3 or remove the line");
}

KeyOutcome check_leader_serves(std::string_view value) {
    return boolean(value) == true ? accepted() : warning("has no effect: in zabd, the leader always serves clients");
}

KeyOutcome check_command_url(std::string_view value) {
    const bool valid = value.size() > 1 && value.starts_with('/') && !value.ends_with('/') &&
                       std::ranges::all_of(value, [](char c) { return c == '/' || (c != '%' && is_host_byte(c)); });
    if (!valid) return error("is not a path such as /commands");
    for (const std::string_view used : {"/api", "/ui", "/metrics", "/livez", "/readyz"}) {
        if (value == used || (value.starts_with(used) && value[used.size()] == '/')) {
            return error("is a path that zabd uses itself. Choose another one");
        }
    }
    return accepted();
}

KeyOutcome check_network(std::string_view value) {
    if (znode::normalized_acl(wire::AclList{{wire::kRead, {"ip", std::string(value)}}}, {})) return accepted();
    return error("is not a comma-separated list of IP addresses or networks, such as 10.0.0.0/24");
}

KeyOutcome check_subject(std::string_view value) {
    return value.contains('=') ? accepted() : error("is not the subject of a certificate, such as CN=ann,O=Example");
}

KeyOutcome check_archive_store(std::string_view value) {
    if (value.starts_with('/')) return error("is a path. Set zabd.archive.directory instead");
    const auto address = backup::RemoteAddress::parse(value);
    return address ? accepted() : with_secret_value(error(address.error().where));
}

KeyOutcome check_archive_directory(std::string_view value) {
    if (backup::RemoteAddress::is_meant(std::string(value)))
        return with_secret_value(warning("is not a directory. For a bucket, set zabd.archive.store instead"));
    return accepted();  // optional_files.hpp checks the directory itself
}

KeyOutcome check_archive_command(std::string_view value) {
    const bool names_file = value.contains("%p") || value.contains("%f");
    return names_file ? accepted() : error("has no %p, which stands for the file to archive");
}

}  // namespace zabd::config
