#include "admin/wanted_members.hpp"

#include "admin/ask.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/client_endpoints.hpp"
#include "admin/member_queries.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/background.hpp"
#include "config/dynamic_files.hpp"
#include "core/inspect/inspect.hpp"
#include "ops/scaling/membership_change.hpp"
#include "server/system/server_log.hpp"
#include "znode/path.hpp"
#include "znode/wanted_path.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include <memory>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

constexpr Millis kWantedMembersInterval{1000};
constexpr Millis kJoinerTimeout{5000};  // short, because the file is not read meanwhile

/// It also has an identity of each scheme that the server demands of its clients.
Caller server_itself(const config::Config& config) {
    constexpr const char* kName = "zabd.wantedMembersFile";
    Caller caller;
    caller.address = "127.0.0.1";
    caller.identities = {{"ip", caller.address}, {"super", kName}};
    for (const auto& scheme : config.core.authentication.enforced_schemes) caller.identities.push_back({scheme, kName});
    return caller;
}

struct WantedFileRequest {
    static constexpr Topic kTopic = Topic::kWantedMembers;
    struct Answer {
        std::string lines;

        static void fields(auto& self, auto&& visit) { visit(self.lines); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

asio::awaitable<WantedFileRequest::Answer> answer_wanted_file(const wire::EnsembleLines& wanted) {
    WantedFileRequest::Answer answer{lines_text_of(wanted)};
    co_return answer;
}

ops::scaling::MemberChange member_change_of(const core::WantedChange& change) {
    if (!change.line) return {std::nullopt, change.server};
    return {ops::scaling::JoiningServer{change.server, *change.line}, std::nullopt};
}

}  // namespace

/// The ensemble at one moment, as this server knows it.
struct WantedMembers::View {
    bool leads = false;
    bool mixed = false;
    wire::EnsembleLines members;
    wire::AclList members_acl;
    std::optional<core::NodeView> record{};
};

WantedMembers::WantedMembers(Services& services) : services_(services), timer_(services.io) {
    if (is_configured())
        services.members.serve<WantedFileRequest>([this](WantedFileRequest) { return answer_wanted_file(wanted_); });
}

void WantedMembers::start() {
    if (is_configured()) asio::co_spawn(timer_.get_executor(), run(), asio::detached);
}

void WantedMembers::stop() {
    stopped_ = true;
    timer_.cancel();
}

std::string WantedMembers::objection() const {
    const std::scoped_lock lock(mutex_);
    return objection_;
}

void WantedMembers::set_objection(std::string text) {
    const std::scoped_lock lock(mutex_);
    objection_ = std::move(text);
}

asio::awaitable<void> WantedMembers::run() {
    while (!stopped_) {
        const auto file = co_await read();
        const auto previous = std::exchange(last_read_, file.value_or(wire::EnsembleLines{}));
        wanted_ = last_read_ == previous ? previous : wire::EnsembleLines{};
        if (last_read_ != previous) logged_.clear();
        if (stopped_) break;
        const auto view = co_await look();
        const auto record = record_in(view);
        bool changed = false;
        if (view.leads) {
            if (!file) warn_once(file.error().where);
            changed = co_await approach(view, record);
        } else {
            set_objection(record.why_superseded(wanted_));
        }
        if (changed || stopped_) continue;
        timer_.expires_after(kWantedMembersInterval);
        co_await timer_.async_wait(client::kAsValue);
    }
}

asio::awaitable<Result<wire::EnsembleLines>> WantedMembers::read() {
    const auto lines = std::make_shared<Result<wire::EnsembleLines>>();
    auto reading = client::run_in_background(
        [lines, file = services_.config.wanted_members_file] { *lines = config::read_wanted_members(file); },
        [this] { return stopped_; });
    const bool finished = co_await std::move(reading);
    if (!finished) co_return wire::EnsembleLines();
    co_return std::move(*lines);
}

asio::awaitable<WantedMembers::View> WantedMembers::look() {
    const auto caller = server_itself(services_.config);
    auto query = [&caller, self = services_.config.ensemble->self](server::QueryContext& context) {
        const auto& core = context.core().inspect();
        View view{.leads = core.status().leader == self,
                  .mixed = core.has_zookeeper_member(),
                  .members = core.members().committed().lines,
                  .members_acl = core.node(znode::kConfigPath, caller.identities).node.acl};
        if (auto found = core.node(znode::kWantedRecordPath, caller.identities); found.error == wire::ErrorCode::kOk)
            view.record = std::move(found.node);
        return view;
    };
    auto view = co_await ask(services_.queries, query);
    co_return view;
}

asio::awaitable<bool> WantedMembers::leads() {
    if (stopped_) co_return false;
    const auto view = co_await look();
    co_return view.leads;
}

/// A reconfig may come before any leader has stored a record. Then this server's memory stands in.
core::WantedRecord WantedMembers::record_in(const View& view) {
    if (view.members.servers == last_read_.servers) fulfilled_ = view.members;
    if (view.record || (fulfilled_ && fulfilled_->servers != last_read_.servers)) fulfilled_.reset();
    auto record = core::WantedRecord::parse(view.record ? view.record->data.view() : "")
                      .value_or(core::WantedRecord(fulfilled_.value_or(view.members)));
    record.follow(view.members);
    return record;
}

/// Fails if another leader has written since `view`.
asio::awaitable<bool> WantedMembers::store(const View& view, std::string text) {
    const auto refusal = "cannot write " + std::string(znode::kWantedRecordPath) + " yet: ";
    const auto caller = server_itself(services_.config);
    try {
        const auto session = co_await services_.sessions.shared(caller, CallerSessions::Hold::kBriefly);
        if (view.record) {
            const client::VersionOptions options{.version = view.record->stat.version};
            co_await session->set(znode::kWantedRecordPath, text, options);
        } else {
            const client::CreateOptions options{.acl = &view.members_acl};
            co_await session->create(znode::kWantedRecordPath, text, options);
        }
        co_return true;
    } catch (const RequestFailed&) {
        warn_once(refusal + "this server accepts no writes");
    } catch (const std::exception& obstacle) {
        warn_once(refusal + obstacle.what());
    }
    co_return false;
}

/// A refusal has no code. If it is for a voter that follows and has an election link, that voter does not know the
/// question: it lacks the key, or is ZooKeeper.
asio::awaitable<core::WantedFiles> WantedMembers::poll(std::set<ServerId> voters) {
    auto asking = services_.members.ask({voters.begin(), voters.end()}, WantedFileRequest());
    const auto gathered = co_await std::move(asking);
    auto query = [](server::QueryContext& context) { return context.core().inspect().health(false); };
    const auto health = co_await ask(services_.queries, query);
    core::WantedFiles found{.voters = std::move(voters)};
    for (const auto& [voter, answer] : gathered.answers) found.files[voter] = wire::readable_server_lines(answer.lines);
    for (const auto& [voter, reason] : gathered.missing)
        if (health.learner(voter) && !health.unheard.contains(voter) && !gathered.timed_out.contains(voter))
            found.abstaining.insert(voter);
    co_return found;
}

asio::awaitable<bool> WantedMembers::approach(const View& view, core::WantedRecord record) {
    auto polling = poll(view.members.voters());
    const auto files = co_await std::move(polling);
    if (stopped_) co_return false;
    const auto step = core::next_wanted_step(view.members, std::move(record), files, wanted_);
    if (const auto text = step.record.text();
        view.record ? view.record->data.view() != text : !wanted_.servers.empty()) {
        const bool stored = co_await store(view, text);
        if (!stored) co_return false;
        fulfilled_.reset();
    }
    const auto objection = step.superseded.empty() ? step.outvoted : step.superseded;
    if (!objection.empty()) warn_once((step.superseded.empty() ? "" : "the leader ") + objection);
    set_objection(objection);
    for (const auto& change : step.changes) {
        const bool applied = co_await apply(view, change);
        if (applied || stopped_) co_return applied;
    }
    co_return false;
}

/// To the record, a rejoin or the late step of a former leader would look like an operator's reconfig.
asio::awaitable<bool> WantedMembers::apply(const View& view, const core::WantedChange& change) {
    const auto& config = services_.config;
    const auto caller = server_itself(config);
    const ops::scaling::Options options{
        .sync_timeout = kJoinerTimeout,
        .report = [](const std::string& line) { server::log_debug("wanted members: {}", line); },
        .tls = own_client_tls(config),
        .secure_port = config.secure_port.value_or(0),
        .plain_ports_are_local = has_local_plain_port(config),
        .attended = false,
        .may_rejoin = view.mixed,
        .version = view.members.version,
        .still_wanted = [this] { return leads(); }};
    try {
        const auto session = co_await services_.sessions.shared(caller, CallerSessions::Hold::kBriefly);
        auto work = apply_membership_change(*session, member_change_of(change), options);
        co_await std::move(work);
        server::log_info("wanted members: {} {}", change.line ? "added" : "removed", wire::server_key(change.server));
        co_return true;
    } catch (const RequestFailed&) {
        warn_once(change.refusal("this server accepts no writes"));
    } catch (const std::exception& obstacle) {
        warn_once(change.refusal(obstacle.what()));
    }
    co_return false;
}

void WantedMembers::warn_once(const std::string& obstacle) {
    if (!stopped_ && logged_.insert(obstacle).second) server::log_warning("wanted members: {}", obstacle);
}

}  // namespace zabd::admin
