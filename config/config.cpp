#include "config/config.hpp"

#include "base/properties.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/checks/ensemble_checks.hpp"
#include "config/checks/mistakes.hpp"
#include "config/checks/monitoring_checks.hpp"
#include "config/checks/restrictions.hpp"
#include "config/checks/sasl_checks.hpp"
#include "config/checks/tls_checks.hpp"
#include "config/config_file.hpp"
#include "config/dynamic_files.hpp"
#include "config/key_sources.hpp"
#include "config/key_values.hpp"
#include "config/keys.hpp"
#include "config/listeners.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::config {
namespace {

constexpr milliseconds kTickDefault{3000};  // ZooKeeper's default. Without a file, Config's default applies
constexpr int kTicksPerSessionMin = 2;
constexpr int kTicksPerSessionMax = 20;

// --- single lines ----------------------------------------------------------------------------------------------------

std::string_view key_suffix(const ConfigKey& key, std::string_view name) {
    return name.substr(key.name.substr(0, key.name.find('*')).size());
}

/// ZooKeeper adds its prefix again (zookeeper.zookeeper.x) and never reads the result.
std::string prefixed_key(const ConfigLine& line) {
    return fmt::format(
        "{}: {} has no effect, as in ZooKeeper: the prefix zookeeper. is only for JVM flags. Write {} or remove the "
        "line",
        line.place, line.key_shown(), printable(line.key.substr(kPropertyPrefix.size())));
}

std::string unknown_key(const ConfigLine& line) {
    const auto similar = config_keys().similar_to(line.key);
    return fmt::format("{}: {} is not a known key and has no effect{}", line.place, line.key_shown(),
                       similar.empty() ? "" : fmt::format(". Did you mean {}?", similar));
}

/// `line` is one of `lines`.
Result<void> apply(const ConfigLine& line, std::span<const ConfigLine> lines, const KeyTable& keys,
                   ConfigDraft& draft) {
    auto& warnings = draft.config.warnings;
    const auto ignore = [&](std::string warning) {
        auto harmless = check_no_restriction_is_lost(line, Addressee::kThisServer, lines);
        if (harmless) warnings.push_back(std::move(warning));
        return harmless;
    };
    if (line.before.empty() && line.key.starts_with(kPropertyPrefix)) return ignore(prefixed_key(line));
    const auto* key = keys.find(line.key);
    const auto is_misspelt = [&] { return key->name.ends_with('*') && !keys.similar_to(line.key).empty(); };
    if (key == nullptr || (!key->has_effect() && is_misspelt())) return ignore(unknown_key(line));
    if (!key->has_effect())
        return ignore(fmt::format("{}: {} has no effect: {}", line.place, line.key_shown(), key->reason));
    const auto intended = intended_restriction(line);
    const auto outcome =
        key->value.parse({.value = intended ? *intended : line.value, .suffix = key_suffix(*key, line.key)});
    if (outcome.unknown_key && is_misspelt()) return ignore(unknown_key(line));
    if (outcome.unknown_key) ZABD_TRY(check_no_restriction_is_lost(line, Addressee::kThisServer, lines));
    ZABD_TRY(check_restricting_value(line, outcome.secret));
    const auto value = outcome.secret ? "***" : line.value;
    const auto shown = fmt::format("{}: {}={} ", line.place, line.key_shown(), printable(value));
    const bool comment = line.value.contains(" #") || line.value.contains("\t#");
    const auto mistake = comment ? "Put the comment on a line of its own" : likely_mistake(line.value, outcome.secret);
    const auto advice = mistake.empty() ? "" : ". " + mistake;
    if (outcome.kind == KeyOutcome::Kind::kError) return failure(ErrorKind::kBadConfig, shown + outcome.text + advice);
    if (outcome.kind == KeyOutcome::Kind::kWarning) warnings.push_back(shown + outcome.text + advice);
    if (intended) {
        draft.reinterpreted.insert(line.key);
        warnings.push_back(fmt::format("{}is read as '{}', so that the restriction holds{}", shown,
                                       printable(*intended), comment ? advice : ". Write it that way"));
    } else if (comment && !outcome.secret && outcome.kind == KeyOutcome::Kind::kAccepted) {
        warnings.push_back(shown + "includes the text after #. If that is a comment, put it on a line of its own");
    } else if (!comment && !mistake.empty() && outcome.kind == KeyOutcome::Kind::kAccepted) {
        warnings.push_back(shown + "is taken literally" + advice);
    }
    draft.given.insert_or_assign(line.key, GivenValue{.value = intended.value_or(value), .place = line.place});
    return {};
}

// --- all lines together ----------------------------------------------------------------------------------------------

void fill_in_derived(ConfigDraft& draft) {
    auto& config = draft.config;
    if (config.core.zab.serves_read_only) config.words.insert("isro");
    config.checkpoint.bytes_max = config.checkpoint.bytes / 2 * 5;  // one batch being written, and the next one
    config.core.holds_half_timeout = !draft.given.contains("zabd.holdMs");
    if (config.core.holds_half_timeout) config.core.hold_max = config.core.zab.tick;
    if (!draft.has_txn_bytes_extra) config.txn_bytes_extra = config.net.frame_bytes_max;
    // ZooKeeper takes jute.maxbuffer only from a flag, and its extrasize from the file too.
    auto& zookeeper = config.core.zab.zookeeper;
    if (draft.java_properties.contains("jute.maxbuffer")) zookeeper.request_bytes_max = config.net.frame_bytes_max;
    const auto extra = draft.has_txn_bytes_extra ? config.txn_bytes_extra : zookeeper.request_bytes_max;
    zookeeper.txn_bytes_max = zookeeper.request_bytes_max + extra;
}

Result<void> fill_in_timeouts(const std::string& name, ConfigDraft& draft) {
    auto& sessions = draft.config.core.sessions;
    const auto in_force = [&](std::string_view key, milliseconds timeout, int default_ticks) {
        if (!draft.given.contains(key) || timeout.count() < 0) timeout = draft.config.core.zab.tick * default_ticks;
        // The protocol's range. minSessionTimeout=0 means no lower bound.
        return std::clamp(timeout, milliseconds{1}, milliseconds{kIntMax});
    };
    sessions.timeout_min = in_force("minSessionTimeout", sessions.timeout_min, kTicksPerSessionMin);
    sessions.timeout_max = in_force("maxSessionTimeout", sessions.timeout_max, kTicksPerSessionMax);
    if (sessions.timeout_min <= sessions.timeout_max) return {};
    return failure(
        ErrorKind::kBadConfig,
        fmt::format(
            "{}: minSessionTimeout={} is greater than maxSessionTimeout={}. Lower the first or raise the second",
            draft.place("minSessionTimeout", draft.place("maxSessionTimeout", name)), sessions.timeout_min.count(),
            sessions.timeout_max.count()));
}

Result<void> complete_enforced_schemes(const std::string& name, ConfigDraft& draft) {
    auto& schemes = draft.config.core.authentication.enforced_schemes;
    if (!draft.enforce_auth) schemes.clear();
    if (!draft.enforce_auth || !schemes.empty()) return {};
    const auto text = draft.place("enforce.auth.enabled", name) +
                      ": enforce.auth.enabled=true also needs a line such as enforce.auth.schemes=digest";
    if (!draft.reinterpreted.contains("enforce.auth.enabled")) return failure(ErrorKind::kBadConfig, text);
    schemes = {"digest", "sasl", "x509"};
    draft.config.warnings.push_back(text + ". Until then, clients need an identity of digest, sasl or x509");
    return {};
}

Result<void> finish(const std::string& name, ConfigDraft& draft, const Overrides& overrides) {
    auto& config = draft.config;
    const auto refuse = [](std::string text) { return failure(ErrorKind::kBadConfig, std::move(text)); };
    if (overrides.data_dir) {
        config.data_dir = config.log_dir = *overrides.data_dir;
    } else if (!draft.given.contains("dataDir")) {
        return refuse(name + ": dataDir is missing. Set the directory for the data, such as dataDir=/var/lib/zabd");
    } else if (!draft.given.contains("dataLogDir")) {
        config.log_dir = config.data_dir;
    }
    fill_in_derived(draft);
    ZABD_TRY(complete_ensemble(name, draft));
    if (draft.port || overrides.client_port) {
        close_unusable_secure_port(name, draft);
    } else if (!config.secure_port) {
        return refuse(name + ": clientPort is missing. Set the port for clients, usually clientPort=2181");
    }
    // As in ZooKeeper, clientPort=0 is a way to serve TLS alone.
    config.has_plain_port = overrides.client_port || !config.secure_port || draft.port.value_or(0) != 0;
    config.client_port = overrides.client_port ? *overrides.client_port : draft.port.value_or(0);
    if (overrides.client_address) config.client_address = *overrides.client_address;
    ZABD_TRY(fill_in_timeouts(name, draft));
    ZABD_TRY(complete_enforced_schemes(name, draft));
    ZABD_TRY(complete_tls(name, draft));
    ZABD_TRY(complete_sasl(name, draft));
    complete_metrics(name, draft);
    ZABD_TRY(complete_admin(name, draft));
    config.settings = settings_of(config, draft.given, overrides);
    return {};
}

/// Returns the first error. The warnings are in draft.config.warnings, also after an error.
Result<void> read_into(ConfigDraft& draft, std::string_view text, const std::string& name, const Overrides& overrides,
                       std::span<const JvmFlag> flags) {
    const auto properties = ZABD_TRY(parse_properties(text, name));
    draft.java_properties = java_properties(properties, flags);
    warn_of_repeated_servers(properties, name, draft.config.warnings);
    const auto keys = keys_of(draft);
    Result<void> outcome;
    const auto [lines, strays] = merge_settings(properties, name, flags, draft.config.warnings);
    for (const auto& line : lines) {
        auto applied = apply(line, lines, keys, draft);
        if (!applied && outcome) outcome = std::move(applied);  // later lines may give warnings that explain it
    }
    for (const auto& stray : strays)
        if (outcome) outcome = check_no_restriction_is_lost(stray, Addressee::kAnybody, lines);
    return outcome ? finish(name, draft, overrides) : outcome;
}

/// If this server listens on a wildcard address, it moves only when a reconfig changes its ports, not its host.
void follow_own_ports(const EnsembleLines& next, Ensemble& ensemble) {
    const auto before = wire::parse_server_lines(ensemble.config_text).value().servers;
    if (!before.contains(ensemble.self) || !next.servers.contains(ensemble.self)) return;
    const auto& from = before.at(ensemble.self);
    const auto& to = next.servers.at(ensemble.self);
    auto& own = ensemble.servers.at(ensemble.self);
    if (wire::is_wildcard(from.host)) return;
    if (from.quorum_port != to.quorum_port) own.quorum_port = to.quorum_port;
    if (from.election_port != to.election_port) own.election_port = to.election_port;
}

}  // namespace

core::Options core_defaults() {
    core::Options options;
    options.slow_request = milliseconds{1000};
    return options;
}

bool Config::requires_authentication() const {
    const auto& schemes = core.authentication.enforced_schemes;
    const bool anybody = schemes.empty() || std::ranges::count(schemes, "ip") != 0;
    return !anybody || (serves_only_tls() && client_tls.client_certificate == tls::ClientCertificate::kNeed);
}

void Config::set_members(const zab::Configuration& members) {
    auto listeners = listening_addresses(*this);
    ensemble->own_former = ensemble->own();
    ensemble->servers = ensemble->localized(members.lines).servers;
    follow_own_ports(members.lines, *ensemble);
    ensemble->membership = members.membership;
    ensemble->config_text = members.text;
    listeners.follow(ensemble->own());
    has_plain_port = listeners.client.wanted;
    client_port = listeners.client.port;
    client_address = listeners.client.address;
    secure_port = listeners.secure_client.wanted ? std::optional(listeners.secure_client.port) : std::nullopt;
    secure_address = listeners.secure_client.address;
}

ConfigReading parse_with_flags(std::string_view text, const std::string& name, const Overrides& overrides,
                               std::span<const JvmFlag> flags) {
    ConfigDraft draft;
    draft.config.client_address.clear();
    draft.config.core.zab.tick = kTickDefault;
    auto read = read_into(draft, text, name, overrides, flags);
    if (read) return {.config = std::move(draft.config), .warnings_before_error = {}};
    return {.config = std::unexpected(std::move(read.error())),
            .warnings_before_error = std::move(draft.config.warnings)};
}

ConfigReading read_with_flags(const std::filesystem::path& file, const Overrides& overrides,
                              const GetEnvironment& environment, Scripts scripts) {
    const auto text = config_file_text(file);
    if (!text) return {.config = std::unexpected(text.error()), .warnings_before_error = {}};
    const auto flags = read_jvm_flags(file, environment, scripts);
    if (!flags) return {.config = std::unexpected(flags.error()), .warnings_before_error = {}};
    const auto parse = [file, overrides, flags](std::string_view lines) {
        auto parsed = parse_with_flags(lines, file.filename().string(), overrides, *flags);
        if (parsed.config) parsed.config->file = file;
        return parsed;
    };
    auto reading = parse(*text);
    if (!std::filesystem::is_regular_file(file)) return reading;
    reading.reread = [file, parse]() -> Result<Config> {
        const auto now = config_file_text(file);
        return now ? parse(*now).config : std::unexpected(now.error());
    };
    return reading;
}

Result<Config> parse_config(std::string_view text, const std::string& name, const Overrides& overrides) {
    return parse_with_flags(text, name, overrides, {}).config;
}

Result<Config> read_config(const std::filesystem::path& file, const Overrides& overrides, Scripts scripts) {
    return read_with_flags(file, overrides, [](const char*) { return nullptr; }, scripts).config;
}

}  // namespace zabd::config
