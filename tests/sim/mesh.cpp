#include "tests/sim/mesh.hpp"

#include "wire/alive.hpp"

#include <algorithm>

namespace zabd::sim {

namespace {

constexpr Duration kPeerDelayMin{50};
constexpr Duration kPeerDelayMax = milliseconds(3);
// As in net/peer_links.hpp, and as TCP repeats a SYN.
constexpr Duration kElectionDialMax = seconds(5);
constexpr Duration kLeaderDialMax = seconds(2);
constexpr Duration kStandbyLifetime = seconds(3);
constexpr Duration kStandbyRenewal = seconds(8);
constexpr Duration kMistakenPause = seconds(10);
constexpr Duration kDialAgain = seconds(1);
constexpr Duration kRefusedAgain = milliseconds(50);
constexpr Duration kSentAgain = milliseconds(200);
constexpr std::uint64_t kSplit = 100;              // of a thousand sends
constexpr std::uint64_t kLost = 150;               // of a thousand pieces, while the path loses
constexpr std::uint64_t kHalfDone = 100;           // of a thousand dials into a path that is cut on the way back
constexpr std::uint64_t kSegmentsPerSecond = 100;  // on a saturated path

}  // namespace

bool Mesh::passes(ServerId from, ServerId to) { return !path(from, to).cut && machines_[to].powered; }

bool Mesh::is_cut(ServerId from, ServerId to) const {
    const auto found = paths_.find({from, to});
    return found != paths_.end() && found->second.cut;
}

bool Mesh::clear_since(ServerId from, ServerId to, Time time) const {
    const auto found = paths_.find({from, to});
    if (found == paths_.end()) return blocked_until_ < time;
    const auto& way = found->second;
    return !way.cut &&
           std::max({blocked_until_, way.troubled_until, way.delayed_until, way.lossy_until, way.narrow_until}) < time;
}

void Mesh::trouble(ServerId from, ServerId to, Duration time) {
    auto& until = path(from, to).troubled_until;
    until = std::max(until, stage_.queue.now() + time);
}

Duration Mesh::latency(ServerId from, ServerId to, std::uint64_t bytes) {
    auto& way = path(from, to);
    const auto now = stage_.queue.now();
    auto time = stage_.random.mostly_short(kPeerDelayMin, kPeerDelayMax);
    if (now < way.delayed_until) time += stage_.random.between(Duration(0), way.delay);
    if (now < way.narrow_until) time += milliseconds(bytes / way.bytes_per_ms);
    if (now < way.lossy_until && stage_.random.per_mille(kLost)) {
        stage_.faults.add(Fault::kLoss);
        time += kSentAgain * (1 << stage_.random.below(4));
    }
    if (time > kPeerDelayMax) trouble(from, to, time + way.distance);
    return time + way.distance;
}

// --- dialling --------------------------------------------------------------------------------------------------------

void Mesh::dial(ServerId from, ServerId to) {
    Dialling dialling{.from = from, .to = to, .number = ++machines_[from].dials, .begun = stage_.queue.now()};
    dialling.until = stage_.queue.now() + kLeaderDialMax;
    const auto standby = std::exchange(machines_[from].standbys[to], {});
    if (is_open(standby.id) && standby.ready <= dialling.begun && dialling.begun < standby.until) {
        stage_.queue.after(Duration(1), [this, dialling, id = standby.id] {
            is_open(id) ? announce(dialling, id) : try_dial(dialling);
        });
        return;
    }
    close(standby.id);
    stage_.queue.after(latency(from, to, 0), [this, dialling] { try_dial(dialling); });
}

void Mesh::keep_standby(ServerId from, ServerId to) {
    const auto now = stage_.queue.now();
    auto& standby = machines_[from].standbys[to];
    standby.until = now + kStandbyLifetime;
    if (is_open(standby.id) && now < standby.ready + kStandbyRenewal) return;
    close(standby.id);
    const auto& machine = machines_[to];
    if (now < blocked_until_ || machine.firewall != Firewall::kOpen || machine.address_leads_to.value_or(to) != to)
        return;
    if (!passes(from, to) || !passes(to, from) || !machine.end->takes_learners()) return;
    const auto& ends = links_.at(make_link(from, to, false)).ends;
    const auto there = latency(from, to, 0);
    standby.id = ends[0].id;
    standby.ready = now + there + latency(to, from, 0);
    stage_.queue.after(there, [this, from, to, id = ends[1].id] {
        if (is_open(id)) machines_[to].end->on_peer_opened(id, false, from);
    });
}

bool Mesh::is_open(LinkId id) const {
    const auto found = ends_.find(id);
    return found != ends_.end() && links_.at(found->second.first).ends[found->second.second].open;
}

bool Mesh::given_up(const Dialling& dialling) {
    const auto& machine = machines_[dialling.from];
    if (!machine.end->listens()) return true;
    if (dialling.election) return !elections_[pair_of(dialling.from, dialling.to)].dialling[dialling.from];
    return machine.dials != dialling.number;
}

/// An election link is kept only if it goes from a larger id to a smaller one.
ServerId Mesh::reached_by(const Dialling& dialling) {
    const auto reached = machines_[dialling.to].address_leads_to.value_or(dialling.to);
    const bool kept = dialling.election ? dialling.from > std::max(reached, dialling.to) : dialling.from != reached;
    return kept ? reached : dialling.to;
}

bool Mesh::dropped(const Dialling& dialling) {
    const auto rule = machines_[dialling.to].firewall;
    if (!dialling.election) return stage_.queue.now() < blocked_until_ || rule == Firewall::kDropsQuorum;
    return rule == Firewall::kDropsElection ||
           machines_[std::min(dialling.from, dialling.to)].firewall == Firewall::kDropsElection;
}

void Mesh::try_dial(const Dialling& dialling) {
    if (given_up(dialling)) return;
    if (stage_.queue.now() >= dialling.until) return fail(dialling);
    const auto to = reached_by(dialling);
    if (to != dialling.to && stage_.queue.now() < path(dialling.from, dialling.to).mistaken_until)
        return fail(dialling);
    if (!dialling.election && machines_[to].firewall == Firewall::kRejectsQuorum) return fail(dialling);
    const bool there = !dropped(dialling) && passes(dialling.from, to);
    const bool back = passes(to, dialling.from);
    const auto& end = *machines_[to].end;
    const bool listens = dialling.election ? end.listens() : end.takes_learners();
    if (there && back) {
        if (listens) return dialling.election ? connect_election(dialling) : connect(dialling);
        const auto patience = machines_[dialling.from].end->patience();
        if (end.listens() && stage_.queue.now() - dialling.begun < patience) {
            stage_.queue.after(kRefusedAgain, [this, dialling] { try_dial(dialling); });
            return;
        }
        stage_.queue.after(latency(dialling.to, dialling.from, 0), [this, dialling] {
            if (!given_up(dialling)) fail(dialling);
        });
        return;
    }
    if (there && listens && !dialling.election && stage_.random.per_mille(kHalfDone)) {
        const auto number = make_link(dialling.from, to, false);
        links_.at(number).ends[0].open = false;  // the one that dialled never hears of it
        machines_[to].end->on_peer_opened(links_.at(number).ends[1].id, false, dialling.from);
    }
    stage_.queue.after(kDialAgain, [this, dialling] { try_dial(dialling); });
}

void Mesh::fail(const Dialling& dialling) {
    auto& end = *machines_[dialling.from].end;
    if (!dialling.election) return end.on_peer_unreachable();
    elections_[pair_of(dialling.from, dialling.to)].dialling[dialling.from] = false;
    end.on_election_link(dialling.to, false);
}

void Mesh::connect_election(const Dialling& dialling) {
    const auto from = dialling.from, to = reached_by(dialling);
    auto& meant = elections_[pair_of(from, dialling.to)];
    auto& election = elections_[pair_of(from, to)];
    meant.dialling[from] = false;
    for (const auto* replaced : {&meant, &election})
        if (replaced->link != 0) forget(replaced->link);
    meant.link = election.link = make_link(from, to, true);
    links_.at(election.link).ends[1].taken_for = dialling.to;
    stage_.trace.event("election link {} to {}", number(from), number(to));
    machines_[to].end->on_election_link(from, true);
    machines_[from].end->on_election_link(dialling.to, true);
    for (std::size_t n = 0; n < election.last.size(); ++n) stage_.faults.add(Fault::kDuplicate);
    say_again(from, dialling.to);
    say_again(to, from);
}

void Mesh::connect(const Dialling& dialling) {
    const auto to = reached_by(dialling);
    const auto back = latency(to, dialling.from, 0);
    const auto link = make_link(dialling.from, to, false);
    auto& ends = links_.at(link).ends;
    ends[1].sent.arrival = stage_.queue.now() + back;
    stage_.queue.after(back, [this, dialling, id = ends[0].id] {
        if (ends_.contains(id)) announce(dialling, id);
    });
    machines_[to].end->on_peer_opened(ends[1].id, false, dialling.from);
}

void Mesh::announce(const Dialling& dialling, LinkId id) {
    if (given_up(dialling)) return close(id);
    machines_[dialling.from].end->on_peer_opened(id, true, dialling.to);
}

Mesh::LinkNumber Mesh::make_link(ServerId from, ServerId to, bool election) {
    const auto number = ++link_last_;
    Link link;
    link.election = election;
    const std::array servers{from, to};
    for (std::size_t n = 0; n < 2; ++n) {
        auto& end = link.ends[n];
        end.server = end.taken_for = servers[n];
        end.id = LinkId{++id_last_};
        end.open = true;
        end.sent.arrival = stage_.queue.now();
        ends_[end.id] = {number, n};
    }
    links_.emplace(number, std::move(link));
    return number;
}

// --- streams ---------------------------------------------------------------------------------------------------------

void Mesh::send(LinkId id, std::string_view bytes) {
    const auto found = ends_.find(id);
    if (found == ends_.end()) return;
    const auto [number, from] = found->second;
    const auto& ends = links_.at(number).ends;
    const auto bytes_per_s = path(ends[from].server, ends[1 - from].server).bytes_per_s;
    const auto segment_bytes = bytes_per_s == 0 ? bytes.size() : 1 + bytes_per_s / kSegmentsPerSecond;
    while (!bytes.empty()) {
        const bool splits = !stage_.planted.makes_hear() && stage_.random.per_mille(kSplit);
        const auto size = std::min(segment_bytes, splits ? 1 + stage_.random.below(bytes.size()) : bytes.size());
        push(number, from, std::string(bytes.substr(0, size)), false);
        bytes.remove_prefix(size);
    }
}

void Mesh::close(LinkId id) {
    const auto found = ends_.find(id);
    if (found == ends_.end()) return;
    const auto [number, at] = found->second;
    auto& end = links_.at(number).ends[at];
    if (!std::exchange(end.open, false)) return;
    push(number, at, {}, true);
    drop_if_over(number);
}

void Mesh::push(LinkNumber number, std::size_t from, std::string bytes, bool last) {
    auto& link = links_.at(number);
    if (link.silent) return;
    auto& end = link.ends[from];
    auto& stream = end.sent;
    const auto ready = stage_.queue.now() + latency(end.server, link.ends[1 - from].server, bytes.size());
    stream.arrival = std::max(stream.arrival, ready);
    stream.bytes += bytes.size();
    const bool held = !link.election && !last && path(end.server, link.ends[1 - from].server).held;
    stream.pieces.push_back({std::move(bytes), stream.arrival, last, held});
    if (stream.pieces.size() == 1) pump(number, from);
}

/// Delivers what is due, and comes back when the next piece is; or is woken when the path passes again.
void Mesh::pump(LinkNumber number, std::size_t from) {
    for (;;) {
        const auto found = links_.find(number);
        if (found == links_.end() || found->second.silent) return;
        auto& link = found->second;
        auto& stream = link.ends[from].sent;
        if (stream.waits || stream.pieces.empty()) return;
        if (const auto ready = stream.pieces.front().ready; ready > stage_.queue.now()) {
            stream.waits = true;
            stage_.queue.at(ready, [this, number, from] {
                const auto again = links_.find(number);
                if (again == links_.end()) return;
                again->second.ends[from].sent.waits = false;
                pump(number, from);
            });
            return;
        }
        const auto sender = link.ends[from].server;
        const auto receiver = link.ends[1 - from].server;
        if (!passes(sender, receiver) || (stream.pieces.front().held && path(sender, receiver).held)) return;
        if (auto& way = path(sender, receiver); way.bytes_per_s != 0 && !stream.pieces.front().paced) {
            pace(way, stream.pieces.front());
            continue;
        }
        auto piece = std::move(stream.pieces.front());
        stream.pieces.pop_front();
        stream.bytes -= piece.bytes.size();
        if (stream.awaits_drained) report_drained(link.ends[from].id);
        deliver(number, from, std::move(piece));
    }
}

/// Only the first piece of a stream gets a turn, which makes the streams of a path alternate.
void Mesh::pace(Path& way, Piece& piece) {
    way.busy_until = std::max(way.busy_until, stage_.queue.now()) + transfer_time(piece.bytes.size(), way.bytes_per_s);
    piece.ready = way.busy_until;
    piece.paced = true;
}

void Mesh::deliver(LinkNumber number, std::size_t from, Piece piece) {
    auto& link = links_.at(number);
    auto& receiver = link.ends[1 - from];
    if (piece.last) return notify_closed(number, 1 - from);
    if (!receiver.open) {
        // Nobody knows of it there any more.
        if (link.ends[from].open) push(number, 1 - from, {}, true);
        return;
    }
    auto& end = *machines_[receiver.server].end;
    if (!link.election) return end.on_peer_bytes(receiver.id, std::move(piece.bytes));
    end.on_election(link.ends[from].taken_for, std::move(piece.bytes));
}

void Mesh::notify_closed(LinkNumber number, std::size_t at) {
    auto& link = links_.at(number);
    auto& end = link.ends[at];
    const bool was_open = std::exchange(end.open, false);
    const auto server = end.server;
    const auto peer = link.ends[1 - at].taken_for;
    const auto id = end.id;
    const bool election = link.election;
    drop_if_over(number);
    if (!was_open) return;
    auto& told = *machines_[server].end;
    election ? told.on_election_link(peer, false) : told.on_peer_closed(id);
}

void Mesh::await_drained(LinkId id) {
    const auto found = ends_.find(id);
    if (found == ends_.end()) return;
    links_.at(found->second.first).ends[found->second.second].sent.awaits_drained = true;
    report_drained(id);
}

/// Looks after the sender's present turn, in which it may send more.
void Mesh::report_drained(LinkId id) {
    stage_.queue.after(Duration(1), [this, id] {
        const auto found = ends_.find(id);
        if (found == ends_.end()) return;
        auto& end = links_.at(found->second.first).ends[found->second.second];
        if (!end.open || end.sent.bytes > buffers_.socket_bytes + buffers_.relieved_bytes) return;
        if (std::exchange(end.sent.awaits_drained, false)) machines_[end.server].end->on_peer_drained(id);
    });
}

void Mesh::drop_if_over(LinkNumber number) {
    const auto found = links_.find(number);
    if (found == links_.end()) return;
    const auto& ends = found->second.ends;
    if (!ends[0].open && !ends[1].open) forget(number);
}

void Mesh::forget(LinkNumber number) {
    const auto& link = links_.at(number);
    for (auto& [pair, election] : elections_)
        if (election.link == number) election.link = 0;
    for (const auto& end : link.ends) ends_.erase(end.id);
    links_.erase(number);
}

// --- election --------------------------------------------------------------------------------------------------------

std::optional<std::pair<Mesh::LinkNumber, std::size_t>> Mesh::election_end(ServerId from, ServerId to) {
    const auto number = elections_[pair_of(from, to)].link;
    if (number == 0) return std::nullopt;
    const auto& ends = links_.at(number).ends;
    for (const std::size_t at : {0U, 1U})
        if (ends[at].server == from && ends[at].open && ends[1 - at].taken_for == to) return {{number, at}};
    return std::nullopt;
}

void Mesh::send_election(ServerId from, ServerId to, std::string payload) {
    auto& election = elections_[pair_of(from, to)];
    election.last[from] = std::move(payload);
    if (election_end(from, to)) return say_again(from, to);
    if (std::exchange(election.dialling[from], true)) return;
    const Dialling dialling{.from = from, .to = to, .election = true, .until = stage_.queue.now() + kElectionDialMax};
    stage_.queue.after(latency(from, to, 0), [this, dialling] { try_dial(dialling); });
}

void Mesh::offer_election(ServerId from, ServerId to, std::string payload) {
    const auto end = election_end(from, to);
    if (!end) return;
    if (path(from, to).held && payload.starts_with(wire::kHeartbeatMark))
        return;  // it would carry a commit past hold()
    const auto [number, at] = *end;
    if (links_.at(number).ends[at].sent.bytes < buffers_.election_socket_bytes)
        push(number, at, std::move(payload), false);
}

void Mesh::disown(ServerId from, ServerId dialled) {
    path(from, dialled).mistaken_until = stage_.queue.now() + kMistakenPause;
    if (const auto end = election_end(from, dialled)) close(links_.at(end->first).ends[end->second].id);
}

/// The last message of that end, in the place of what waits.
void Mesh::say_again(ServerId from, ServerId to) {
    const auto& last = elections_[pair_of(from, to)].last;
    const auto end = election_end(from, to);
    if (!end || !last.contains(from)) return;
    const auto [number, at] = *end;
    auto& stream = links_.at(number).ends[at].sent;
    if (!stream.waits && !stream.pieces.empty()) {
        stream.pieces.clear();
        stream.bytes = 0;
    }
    push(number, at, last.at(from), false);
}

// --- lives -----------------------------------------------------------------------------------------------------------

void Mesh::server_up(ServerId server) {
    machines_[server].powered = true;
    wake();
}

void Mesh::server_down(ServerId server, bool power) {
    auto& machine = machines_[server];
    machine.powered = !power;
    ++machine.dials;
    for (auto& [pair, election] : elections_) {
        election.dialling[server] = false;
        election.last.erase(server);
    }
    std::vector<std::pair<LinkNumber, std::size_t>> lost;
    for (const auto& [number, link] : links_)
        for (std::size_t n = 0; n < 2; ++n)
            if (link.ends[n].server == server && link.ends[n].open) lost.emplace_back(number, n);
    for (const auto& [number, at] : lost) {
        auto& end = links_.at(number).ends[at];
        end.open = false;
        if (power || stage_.random.coin()) {
            end.sent.pieces.clear();
            end.sent.bytes = 0;
        }
        if (!power) push(number, at, {}, true);
        drop_if_over(number);
    }
}

// --- faults ----------------------------------------------------------------------------------------------------------

void Mesh::cut(ServerId from, ServerId to) { path(from, to).cut = true; }

void Mesh::mend(ServerId from, ServerId to) {
    path(from, to).cut = false;
    trouble(from, to, Duration(0));
    wake();
}

void Mesh::release(ServerId from, ServerId to) {
    path(from, to).held = false;
    wake();
}

void Mesh::delay(ServerId from, ServerId to, Duration time, Duration by) {
    auto& way = path(from, to);
    way.delayed_until = stage_.queue.now() + time;
    way.delay = by;
}

void Mesh::narrow(ServerId from, ServerId to, Duration time, std::uint64_t bytes_per_ms) {
    auto& way = path(from, to);
    way.narrow_until = stage_.queue.now() + time;
    way.bytes_per_ms = bytes_per_ms;
}

template <class Visit>
void Mesh::for_links(ServerId one, ServerId other, const Visit& visit) {
    std::vector<LinkNumber> numbers;
    for (const auto& [number, link] : links_)
        if (pair_of(link.ends[0].server, link.ends[1].server) == pair_of(one, other)) numbers.push_back(number);
    for (const auto number : numbers) visit(number);
}

void Mesh::silence(ServerId one, ServerId other) {
    trouble(one, other, Duration(0));
    for_links(one, other, [&](LinkNumber number) {
        auto& link = links_.at(number);
        if (!link.election) link.silent = true;
    });
}

void Mesh::reset(ServerId one, ServerId other) {
    trouble(one, other, Duration(0));
    for_links(one, other, [&](LinkNumber number) {
        for (std::size_t n = 0; n < 2; ++n) {
            const auto found = links_.find(number);
            if (found == links_.end()) return;
            auto& pieces = found->second.ends[n].sent.pieces;
            const bool part = !found->second.election && !pieces.empty() && pieces.front().bytes.size() > 1;
            if (part) {
                stage_.faults.add(Fault::kResetMidFrame);
                pieces.front().bytes.resize(1 + stage_.random.below(pieces.front().bytes.size() - 1));
            }
            pieces.resize(part ? 1 : 0);
            found->second.ends[n].sent.bytes = part ? pieces.front().bytes.size() : 0;
            push(number, n, {}, true);
        }
    });
}

/// What waited gets through with the next attempt to send it again.
void Mesh::wake() {
    std::vector<LinkNumber> numbers;
    for (const auto& [number, link] : links_) numbers.push_back(number);
    for (const auto number : numbers)
        for (const std::size_t from : {0U, 1U})
            stage_.queue.after(stage_.random.between(Duration(0), kSentAgain),
                               [this, number, from] { pump(number, from); });
}

void Mesh::heal() {
    const auto now = stage_.queue.now();
    for (auto& [ends, way] : paths_)
        way = {.distance = way.distance, .troubled_until = std::max(way.troubled_until, now)};
    blocked_until_ = std::min(blocked_until_, now);
    for (auto& [server, machine] : machines_) machine.powered = true;
    wake();
}

}  // namespace zabd::sim
