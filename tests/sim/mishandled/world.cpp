#include "tests/sim/mishandled/world.hpp"

#include "tests/sim/client_protocol.hpp"
#include "tests/sim/operator.hpp"
#include "tests/sim/partitions.hpp"
#include "zab/branches.hpp"
#include "zab/configuration.hpp"
#include "zab/configuration_tracker.hpp"

#include <algorithm>

namespace zabd::sim::mishandled {

namespace {

constexpr Duration kBetweenLooks = milliseconds(100);
constexpr Duration kLossNoticed = seconds(2);  // by then nobody follows a server's former process
constexpr Duration kLeaderWaitMax = minutes(1);

wire::EnsembleLines lines_of(const std::set<ServerId>& voters) {
    wire::EnsembleLines lines;
    for (const auto id : voters) lines.servers[id] = line_of(id, false);
    return lines;
}

ClusterSecret drawn_secret(Random& random) {
    ClusterSecret secret;
    for (auto& byte : secret) byte = static_cast<unsigned char>(random.next());
    return secret;
}

Branch branch_of(const Server& server) {
    return {server.hard_state().timelines, server.zxid_durable(), server.status().zxid_logged};
}

}  // namespace

World::World(std::uint64_t seed, Planted planted, bool trace) : stage_(seed, planted, trace) {
    auto& random = stage_.random;
    history_.may_fork = true;
    make_members(random.per_mille(650) ? 3 : 5);
    if (random.per_mille(300)) archive_.emplace();

    const auto count = random.per_mille(600) ? members_.size() / 2 : random.between(1, members_.size());
    auto lasting = members_.front().usual.zab.membership.voters();
    if (grown_) touched_.push_back(&members_.front());
    while (touched_.size() < count)
        if (auto* member = &random.pick(std::span(members_)); std::ranges::count(touched_, member) == 0)
            touched_.push_back(member);
    for (const auto* member : touched_) {
        stage_.trace.event("operator: picks server {} of {}", number(member->server->id()), members_.size());
        if (replaces_disks_) lasting.erase(member->server->id());
    }
    judge_.emplace(members_.size(), std::move(lasting));
}

void World::make_members(std::size_t voters) {
    auto& random = stage_.random;
    std::set<ServerId> ids;
    for (std::size_t n = 1; n <= voters; ++n) ids.insert(static_cast<ServerId>(n));
    ServerOptions options;
    options.core.zab.tick = Millis(500);
    options.core.zab.membership = zab::Membership(ids);
    options.core.zab.reconfig_enabled = grown_;
    options.core.prepare.check_acls = false;  // for the reconfig
    options.core.zab.window_bytes_max = random.coin() ? 500 : 1 << 20;
    options.store.member = true;
    options.store.checkpoint.transactions = random.coin() ? 10 : 1000;
    options.sync_max = milliseconds(random.coin() ? 2 : 50);
    for (const auto id : ids) {
        options.core.zab.self = id;
        options.core.zab.config_text = file_of(id, lines_of(grown_ ? std::set{ServerId{1}} : ids));
        options.store.secret = drawn_secret(random);
        members_.push_back(
            {std::make_unique<Server>(stage_, options, static_cast<Network&>(*this), mesh_, history_, no_checkers_),
             options.core});
    }
    for (auto& member : members_)
        member.server->on_death = [this, &member](bool) {
            if (!member.disk_replaced) violated("I-STOP", "a server stops: " + member.server->reason().where);
            judge_->on_data_removed(member.server->id());  // an old copy goes into quarantine
            start(member);
        };
}

void World::run() {
    auto& random = stage_.random;
    form();
    for (auto actions = random.between(4, 30); actions > 0; --actions) {
        act();
        constexpr std::uint64_t kRates[] = {0, 50, 300};
        writes_per_mille_ = random.pick(kRates);
        run_for(random.coin() ? random.between(Duration(0), seconds(3)) : random.mostly_short(Duration(0), seconds(1)));
    }
    settle();
}

void World::form() {
    const auto all_serve = [&] {
        return std::ranges::all_of(members_, [](const Member& member) { return serves(*member.server); });
    };
    for (auto& member : members_) start(member);
    auto& first = *members_.front().server;
    if (!run_until(kLeaderWaitMax, [&] { return grown_ ? serves(first) : all_serve(); }))
        violated("I-LIVE", "the ensemble does not form");
    write(first);
    run_for(seconds(1));
    take_snapshots();
    if (!grown_) return;

    stage_.trace.event("operator: grows the ensemble");
    const auto text = lines_text_of(lines_of(first.options().zab.membership.voters()));
    wire::ReconfigRequest request;
    request.new_members = text;
    ask(first, wire::OpCode::kReconfig, wire::encoded(request));
    if (!run_until(kLeaderWaitMax, [&] { return all_serve() && leader() != nullptr; }))
        violated("I-LIVE", "the ensemble does not grow");
    for (auto& member : std::span(members_).subspan(1))
        member.usual.zab.config_text = first.core().inspect().members().committed().text;
    run_for(seconds(1));
}

// --- faults and the operator -----------------------------------------------------------------------------------------

void World::act() {
    auto& random = stage_.random;
    switch (random.below(10)) {
        case 0: take_snapshots(); break;
        case 1: partition(); break;
        case 2: mesh_.heal(); break;
        case 3: stop(random.pick(std::span(members_))); break;
        case 4:
            stage_.faults.add(Fault::kKillAll);
            for (auto& member : members_) stop(member);
            break;
        case 5:
        case 6:
            for (auto& member : members_)
                if (member.server->options().zab.membership.voters().size() == 1) stop(member);
            break;
        default: mishandle();
    }
    for (auto& member : members_)
        if (!member.server->up() && random.per_mille(750)) start(member);
}

/// The same mistake, on one or several members.
void World::mishandle() {
    enum Mistake : std::uint8_t { kStandalone, kSoleVoter, kRollBack, kCopy, kSwap, kEmpty };
    constexpr std::string_view kNames[] = {"standalone", "sole voter", "roll back", "copy", "swap", "empty"};
    auto& random = stage_.random;
    const auto mistake = static_cast<Mistake>(random.below(replaces_disks_ ? std::size(kNames) : number(kRollBack)));
    const auto moment = random.below(members_.front().snapshots.size());
    auto& other = mistake == kSwap ? *random.pick(std::span(touched_)) : random.pick(std::span(members_));
    const auto* only = random.coin() ? random.pick(std::span(touched_)) : nullptr;
    for (auto* member : touched_) {
        if (only != nullptr && member != only) continue;
        auto& store = member->server->store();
        stage_.trace.event("operator: {} on server {} (snapshot {}, other server {})", kNames[mistake],
                           number(member->server->id()), moment, number(other.server->id()));
        stop(*member);
        switch (mistake) {
            case kStandalone: start(*member, Setup::kStandalone); break;
            case kSoleVoter: start(*member, Setup::kSoleVoter); break;
            case kRollBack: replace_disk(*member, member->snapshots[moment]); break;
            case kCopy: replace_disk(*member, other.server->store().image()); break;
            case kSwap: {
                stop(other);
                const auto own = store.image();
                replace_disk(*member, other.server->store().image());
                replace_disk(other, own);
                break;
            }
            case kEmpty: replace_disk(*member, {}); break;
        }
    }
}

void World::partition() {
    auto& random = stage_.random;
    const auto& voters = members_.front().usual.zab.membership.voters();
    const auto shape = static_cast<Shape>(random.below(kShapes));
    const auto first = random.pick(std::span(members_)).server->id();
    stage_.faults.add(fault_of(shape));
    mesh_.heal();
    for (const auto& [from, to] : cuts_of(shape, {voters.begin(), voters.end()}, first, random)) {
        stage_.trace.event("the path from {} to {} is cut", number(from), number(to));
        mesh_.cut(from, to);
    }
}

void World::take_snapshots() {
    stage_.trace.event("operator: takes snapshot {}", members_.front().snapshots.size());
    for (auto& member : members_) member.snapshots.push_back(member.server->store().image());
}

void World::replace_disk(Member& member, const Store::Image& image) {
    stage_.faults.add(image.twins.empty() ? Fault::kAmnesia : Fault::kOldImage);
    member.server->store().become(image);
    member.server->store().set_secret_of_new_disk(drawn_secret(stage_.random));
    member.server->disk_was_lost(false);
    member.disk_replaced = true;
    judge_->on_data_removed(member.server->id());
}

void World::start(Member& member, Setup setup) {
    auto& server = *member.server;
    auto options = member.usual;
    if (setup != Setup::kMember) {
        options.zab.membership = zab::Membership({server.id()});
        options.zab.reconfig_enabled = false;
        options.zab.standalone_enabled = setup == Setup::kStandalone;
        options.zab.config_text = setup == Setup::kStandalone ? "" : config_text_of(lines_of({server.id()}));
    }
    auto archive = archive_.value_or(Archive{});
    if (!stage_.planted.is(Bug::kArchiveIgnored)) options.zab.evidence.archived = std::move(archive.ends);
    server.set_options(options);
    if (server.start() != Start::kServing) violated("I-STOP", "a server does not start: " + server.reason().where);
    if (member.disk_replaced) server.allow_distrust();  // also after a quarantine: it may join an older branch
    judge_->on_start(server, std::move(archive.writes));
}

void World::stop(Member& member) {
    auto& server = *member.server;
    if (!server.up()) return;
    judge_->check(server);
    stage_.faults.add(Fault::kKill);
    stage_.random.coin() ? server.kill() : server.cut_power();
}

// --- running ---------------------------------------------------------------------------------------------------------

void World::ask(Server& server, wire::OpCode op, const std::string& body) {
    const auto connection = server.accept();
    server.receive(connection, connect_frame(SessionId::kNone, {}, Zxid{}, 4000) +
                                   framed(wire::encoded(wire::RequestHeader{1, op}) + body) +
                                   framed(wire::encoded(wire::RequestHeader{2, wire::OpCode::kCloseSession})));
}

void World::write(Server& server) {
    const auto path = fmt::format("/{}", ++writes_);
    const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
    ask(server, wire::OpCode::kCreate,
        wire::encoded(wire::CreateRequest{path, std::nullopt, open, wire::CreateMode::kPersistent}));
}

void World::run_for(Duration time) {
    run_until(time, [] { return false; });
}

bool World::run_until(Duration time, const std::function<bool()>& done) {
    auto& queue = stage_.queue;
    for (const auto end = queue.now() + time; !done();) {
        if (queue.now() == end) return false;
        for (auto& member : members_)
            if (stage_.random.per_mille(writes_per_mille_) && serves(*member.server)) write(*member.server);
        stage_.run_to(std::min(end, queue.now() + kBetweenLooks));
        look();
    }
    return true;
}

void World::look() {
    for (const auto& member : members_) {
        const auto& server = *member.server;
        judge_->check(server);
        if (!serves(server)) continue;
        const auto status = server.status();
        const auto& leads = *members_[number(status.leader.value_or(server.id())) - 1].server;
        if (serves(leads) && leads.troubled_until() + kLossNoticed < virtual_time() &&
            leads.status().epoch == status.epoch)
            Judge::check_same_history(server, leads);
    }
    if (archive_ && stage_.random.per_mille(200)) extend_archive();
}

/// It stays on one branch.
void World::extend_archive() {
    const auto* source = leader();
    if (source == nullptr) return;
    auto writes = writes_of(*source);
    if (writes.size() == archive_->writes.size() || !std::ranges::includes(writes, archive_->writes)) return;
    const auto end = writes.rbegin()->first;
    stage_.trace.event("operator: archives server {} up to {:#x}", number(source->id()), end.value);
    archive_ = {{{source->hard_state().timelines, end, end}}, std::move(writes)};
}

Server* World::leader() const {
    const auto found = std::ranges::find_if(members_, [&](const Member& member) {
        const auto& server = *member.server;
        return serves(server) && server.status().state == core::ServerState::kLeading &&
               server.core().inspect().members().committed().membership.voters().size() == members_.size();
    });
    return found == members_.end() ? nullptr : found->server.get();
}

// --- the end ---------------------------------------------------------------------------------------------------------

/// Whether the untouched members are a majority, and the newest of them has all that they and the archive insist on.
bool World::has_untouched_majority() const {
    if (2 * touched_.size() > members_.size()) return false;
    // Two that ran alone and then swapped disks win the elections in turn, and each waits for the other's consent.
    const auto has_anothers_record = [](const auto* member) {
        const auto stored = zab::quorums_of(zab::recorded_members(member->server->hard_state().members));
        return stored && stored->voters().size() == 1 && !stored->votes(member->server->id());
    };
    if (std::ranges::count_if(touched_, has_anothers_record) > 1) return false;
    std::vector<const Server*> untouched;
    for (const auto& member : members_)
        if (std::ranges::count(touched_, &member) == 0) untouched.push_back(member.server.get());
    const auto newest = branch_of(*std::ranges::max(untouched, {}, [](const Server* server) {
        return std::pair(server->hard_state().current_epoch, server->zxid_durable());
    }));
    return std::ranges::all_of(untouched, [&](const Server* server) {
        return zab::includes(newest, branch_of(*server)) &&
               zab::why_behind_archive(newest, server->options().zab.evidence.archived).empty();
    });
}

void World::settle() {
    stage_.trace.event("operator: heals all");
    mesh_.heal();
    for (auto& member : members_) {
        if (member.server->options().zab.membership.voters().size() == 1) stop(member);
        if (!member.server->up()) start(member);
    }
    writes_per_mille_ = 20;
    run_for(seconds(5));

    const auto before = writes_;
    const auto commits = [&] {
        const auto is_new = [&](const auto& one) { return std::stoull(one.second) > before; };
        return leader() != nullptr ? std::ranges::any_of(writes_of(*leader()), is_new) : !has_untouched_majority();
    };
    writes_per_mille_ = 300;
    if (!run_until(kLeaderWaitMax, commits)) violated("I-LIVE", "the untouched majority commits no write");

    const auto one_leader = [&] {
        std::set<std::optional<ServerId>> leaders;
        for (const auto& member : members_)
            if (serves(*member.server)) leaders.insert(member.server->status().leader);
        return leaders.size() <= 1;
    };
    if (!run_until(seconds(5), one_leader)) violated("I-SPLIT", "two leaders serve though all is healed");
    for (const auto& member : members_)
        if (member.server->up()) member.server->check_invariants();
}

}  // namespace zabd::sim::mishandled
