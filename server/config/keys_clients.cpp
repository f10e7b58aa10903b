#include "server/config/keys_clients.hpp"

#include "base/host_port.hpp"
#include "server/config/config.hpp"
#include "server/config/key_values.hpp"
#include "znode/acl_rules.hpp"

#include <algorithm>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::size_t kSegmentBytesMin = 1 << 20;
constexpr std::size_t kSegmentBytesMax = std::size_t{1} << 30;
constexpr std::size_t kExtraBytesMin = 1024;

KeyOutcome set_session_timeout(std::optional<milliseconds>& timeout, std::string_view value) {
    return with_number(value, {.min = -1, .unit = " of ms"}, [&](std::int64_t ms) {
        if (ms >= 0) timeout = milliseconds{ms};
    });
}

}  // namespace

// --- the client port -------------------------------------------------------------------------------------------------

KeyOutcome set_client_port(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.max = 65535}, [&](std::int64_t p) { draft.port = static_cast<std::uint16_t>(p); });
}

KeyOutcome set_client_address(ConfigDraft& draft, std::string_view value) {
    draft.has_address = true;
    if (value.empty()) {
        draft.config.client_address = "127.0.0.1";
        return warning(
            "is empty, so only this machine can connect, as in ZooKeeper. Remove the line to listen on all addresses");
    }
    auto host = parse_host(value);
    if (!host) return error("is not a host name or IP address. Set the port in clientPort");
    draft.config.client_address = listening_address(std::move(*host));
    return accepted();
}

KeyOutcome set_backlog(ConfigDraft& draft, std::string_view value) {
    return with_number(value, kAnyInt, [&](std::int64_t n) { draft.config.client_backlog = static_cast<int>(n); });
}

KeyOutcome set_io_threads(ConfigDraft& draft, std::string_view value) {
    draft.config.io_threads.reset();
    if (value == "auto") return accepted();
    return with_number(value, {.max = 64}, [&](std::int64_t threads) { draft.config.io_threads = threads; });
}

KeyOutcome set_io_batch_min(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .max = 128}, [&](std::int64_t n) { draft.config.io_batch_min = n; });
}

KeyOutcome set_words(ConfigDraft& draft, std::string_view value) {
    std::string unknown;
    for (auto& word : comma_list(value)) {
        if (word != "*" && !std::ranges::binary_search(kFourLetterWords, word)) unknown += " '" + printable(word) + "'";
        draft.config.words.insert(std::move(word));
    }
    return unknown.empty() ? accepted() : warning("has four-letter words that do not exist:" + unknown);
}

KeyOutcome set_read_only_mode(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) {
        draft.config.read_only_enabled = yes;
        if (yes) draft.config.words.insert("isro");
    });
}

KeyOutcome set_frame_bytes(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of bytes", .property = true},
                       [&](std::int64_t n) { draft.config.frame_bytes_max = static_cast<std::size_t>(n); });
}

KeyOutcome set_extra_bytes(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.unit = " of bytes", .property = true}, [&](std::int64_t n) {
        draft.txn_bytes_extra = std::max(static_cast<std::size_t>(n), kExtraBytesMin);
    });
}

KeyOutcome check_connection_factory(ConfigDraft&, std::string_view value) {
    const bool known = value == "org.apache.zookeeper.server.NIOServerCnxnFactory" ||
                       value == "org.apache.zookeeper.server.NettyServerCnxnFactory";
    return known ? accepted() : warning("has no effect: zabd cannot load Java classes");
}

// --- data ------------------------------------------------------------------------------------------------------------

KeyOutcome set_data_dir(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return error("is empty. Set the directory for the data, such as dataDir=/var/lib/zabd");
    draft.has_data_dir = true;
    draft.config.data_dir = value;
    return accepted();
}

KeyOutcome set_log_dir(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return error("is empty. Set a directory, or remove the line to keep the log in dataDir");
    draft.has_log_dir = true;
    draft.config.log_dir = value;
    return accepted();
}

KeyOutcome set_checkpoint_transactions(ConfigDraft& draft, std::string_view value) {
    const Range range{.min = kAnyInt.min, .unit = " of transactions", .property = true};
    return with_number(value, range, [&](std::int64_t n) {
        draft.config.checkpoint.transactions = static_cast<std::uint64_t>(std::max<std::int64_t>(n, 2));
    });
}

KeyOutcome set_checkpoint_memory(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of MiB"}, [&](std::int64_t mebibytes) {
        auto& triggers = draft.config.checkpoint;
        triggers.bytes = static_cast<std::uint64_t>(mebibytes) << 20;
        triggers.bytes_max = triggers.bytes / 2 * 5;  // one batch being written, and the next one
    });
}

KeyOutcome set_checkpoint_log(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of MiB"}, [&](std::int64_t mebibytes) {
        draft.config.checkpoint.log_bytes = static_cast<std::uint64_t>(mebibytes) << 20;
    });
}

KeyOutcome set_segment_bytes(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of KB", .property = true}, [&](std::int64_t kb) {
        draft.config.log_segment_bytes =
            std::clamp(static_cast<std::size_t>(kb) << 10, kSegmentBytesMin, kSegmentBytesMax);
    });
}

KeyOutcome check_force_sync(ConfigDraft&, std::string_view value) {
    return boolean(value) == true ? accepted() : warning("has no effect: zabd always fsyncs a write before it answers");
}

// --- sessions and requests -------------------------------------------------------------------------------------------

KeyOutcome set_session_timeout_min(ConfigDraft& draft, std::string_view value) {
    return set_session_timeout(draft.session_timeout_min, value);
}

KeyOutcome set_session_timeout_max(ConfigDraft& draft, std::string_view value) {
    return set_session_timeout(draft.session_timeout_max, value);
}

KeyOutcome set_outstanding(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of requests", .property = true},
                       [&](std::int64_t n) { draft.config.outstanding_max = static_cast<std::size_t>(n); });
}

KeyOutcome set_event_history(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.max = 1024, .unit = " of MiB"}, [&](std::int64_t mebibytes) {
        draft.config.event_history_bytes_max = static_cast<std::size_t>(mebibytes) << 20;
    });
}

KeyOutcome set_memory_max(ConfigDraft& draft, std::string_view value) {
    if (value == "0") return draft.config.memory_bytes_max = 0, accepted();
    return with_number(value, {.min = 64, .unit = " of MiB"}, [&](std::int64_t mebibytes) {
        draft.config.memory_bytes_max = static_cast<std::uint64_t>(mebibytes) << 20;
    });
}

KeyOutcome add_limit_rule(ConfigDraft& draft, std::string_view value) {
    auto& rules = draft.config.limit_rules;
    if (!znode::is_rule_name(draft.suffix)) return error("needs a name of letters, digits, '-' and '_'");
    auto rule = znode::parse_limit_rule(value);
    if (!rule) return error("is no rule: " + rule.error().where);
    rules.insert_or_assign(std::string(draft.suffix), std::move(*rule));
    return rules.size() > znode::kLimitRulesMax ? error("is one rule too many") : accepted();
}

KeyOutcome set_reconfig(ConfigDraft& draft, std::string_view value) {
    return with_bool(value, [&](bool yes) { return draft.config.reconfig_enabled = yes, accepted(); });
}

KeyOutcome set_container_interval(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of ms", .property = true}, [&](std::int64_t ms) {
        draft.config.container_check_interval = milliseconds{ms};
        draft.config.container_check_interval_given = true;
    });
}

KeyOutcome set_containers_per_minute(ConfigDraft& draft, std::string_view value) {
    return with_number(value, {.min = 1, .unit = " of nodes", .property = true}, [&](std::int64_t n) {
        draft.config.containers_per_minute_max = static_cast<std::uint32_t>(n);
        draft.config.containers_per_minute_given = true;
    });
}

// --- access control --------------------------------------------------------------------------------------------------

KeyOutcome set_skip_acl(ConfigDraft& draft, std::string_view value) {
    auto flag = flag_of(value, "yes");
    draft.config.skip_acl = flag.on;
    return flag.on ? warning("turns off ACLs: every client can read and change every node") : std::move(flag.outcome);
}

KeyOutcome set_super_digest(ConfigDraft& draft, std::string_view value) {
    draft.config.super_digest = value;
    const bool usable = value.empty() || value.find(':') != std::string_view::npos;
    return with_secret_value(usable ? accepted() : error("is not of the form user:base64(SHA-1(user:password))"));
}

KeyOutcome set_digest_algorithm(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return accepted();
    draft.config.digest_algorithm = value;
    return znode::is_digest_algorithm(draft.config.digest_algorithm)
               ? accepted()
               : error("is not a known hash, such as SHA1, SHA-256 or SHA3-256");
}

KeyOutcome set_enforce_auth(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.enforce_auth = yes; });
}

KeyOutcome set_enforced_schemes(ConfigDraft& draft, std::string_view value) {
    draft.config.enforced_schemes = comma_list(value);
    for (const auto& scheme : draft.config.enforced_schemes) {
        if (scheme != "digest" && scheme != "ip" && scheme != "sasl" && scheme != "x509") {
            return error("contains an unknown scheme: zabd supports only digest, ip, sasl and x509");
        }
    }
    return accepted();
}

KeyOutcome set_ensemble_names(ConfigDraft& draft, std::string_view value) {
    draft.config.ensemble_names = comma_list(value);
    return accepted();
}

KeyOutcome add_auth_provider(ConfigDraft& draft, std::string_view value) {
    static constexpr std::string_view kPackage = "org.apache.zookeeper.server.auth.";
    if (value.empty()) return warning("is empty and has no effect");
    if (!value.starts_with(kPackage))
        return error("is a Java class, which zabd cannot load. Remove the line to serve without this authentication");
    const auto name = value.substr(kPackage.size());
    for (const std::string scheme : {"Digest", "IP", "SASL", "X509", "Ensemble"})
        if (name == scheme + "AuthenticationProvider")
            return draft.config.auth_providers.insert(lowered(scheme)), accepted();
    return warning("has no effect: zabd does not support this scheme yet, so no client will match ACLs that use it");
}

}  // namespace zabd::server
