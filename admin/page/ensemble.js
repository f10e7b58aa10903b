// The view of the ensemble: role, lag and reachability of its servers, and the last elections.

import { post } from './api.js';
import { confirmAction, note } from './dialog.js';
import { badge, empty, errorBox, flash, h, loading, panel, patch } from './dom.js';
import { ago, count, duration, latency, micros, time, zxidParts } from './format.js';
import { changeMembers } from './members.js';
import { roleBadge } from './shell.js';
import { Table } from './table.js';

export function open(shell, route, who) {
    const { refresh } = shell.health;
    const body = h('div.stack', loading('Loading the state of the ensemble'));
    const trouble = h('div.polling-error');
    const state = h('span');
    const step = h(
        'button.danger-quiet',
        { type: 'button', hidden: true, on: { click: () => stepDown(leader).then((done) => done && refresh()) } },
        'Step down',
    );
    let members = [];
    let leader = null;
    const change = h(
        'button',
        { type: 'button', hidden: true, on: { click: () => changeMembers(members).then(refresh) } },
        'Change members',
    );
    const servers = h('div.servers');
    const elections = electionTable();
    const quorum = h('div.quorum');
    const warnings = h('ul.warnings', { 'aria-label': 'Warnings' });
    let drawn = false;
    const close = shell.health.follow(({ ensemble, error }) => {
        patch(trouble, error && errorBox(error, refresh));
        if (!ensemble) return;
        if (!drawn) {
            const history = panel('Elections and role changes', null, elections.element);
            body.replaceChildren(quorum, warnings, servers, history);
        }
        drawn = true;
        step.hidden = !(who.operator && ensemble.leader !== null && ensemble.servers.length > 1);
        change.hidden = !(who.operator && ensemble.reconfigurable);
        ({ servers: members, leader } = ensemble);
        state.replaceChildren(ensemble.serving ? badge('serving', 'good') : badge('not serving', 'bad'));
        drawQuorum(quorum, ensemble);
        drawWarnings(warnings, ensemble.warnings);
        drawServers(servers, ensemble);
        elections.update(ensemble.elections);
    });
    shell.setAddress('/api/v1/ensemble');
    shell.view.replaceChildren(
        h('div.page', h('div.page-head', h('h1', 'Ensemble'), state, h('span.grow'), change, step), trouble, body),
    );
    return { close };
}

async function stepDown(leader) {
    const done = await confirmAction(
        'Step down',
        h('p', `Server ${leader} stops leading, and the ensemble elects a new leader. Clients wait during the election.`),
        {
            button: 'Step down',
            act: async () => {
                await post(`/api/v1/step-down?leader=${leader}`);
                return true;
            },
        },
    );
    if (done) note(`Server ${leader} is stepping down`);
    return done;
}

function drawQuorum(element, { quorum, role, epoch, zxid, uptime_ms, version, leader, servers }) {
    const fact = (name, value) => h('div.figure', h('span.fact-name', name), h('span.figure-value', value));
    // Only the leader knows which servers follow it. The others know which servers they can reach.
    const reached = servers.filter((server) => !server.observer && server.reachable).length;
    const there = quorum.in_touch ?? reached;
    const seats = Array.from({ length: quorum.voters }, (_, i) => h('span.seat', { class: i < there ? 'taken' : '' }));
    const how = quorum.in_touch === null ? 'reachable' : 'connected';
    const words = `${there} of ${quorum.voters} voters ${how}, ${quorum.needed} needed`;
    element.replaceChildren(
        h(
            'div.figure',
            h('span.fact-name', 'Quorum'),
            h('span.figure-value', quorum.has ? 'yes' : 'lost', h('span.seats', seats)),
            h('span.quiet.small', words),
        ),
        fact('This server', roleBadge(role)),
        fact('Leader', leader === null ? 'none' : `server ${leader}`),
        fact('Epoch', count(epoch)),
        fact('Zxid', h('code', zxid)),
        fact('Uptime', duration(uptime_ms)),
        fact('Version', h('span', { title: version }, version.split(' (')[0])),
    );
    element.classList.toggle('bad', !quorum.has);
}

/// Redraws only after a change, so that the user's text selection survives.
function drawWarnings(element, warnings) {
    element.hidden = warnings.length === 0;
    if (element.textContent !== warnings.join('')) element.replaceChildren(...warnings.map((text) => h('li', text)));
}

function drawServers(element, ensemble) {
    const { servers } = ensemble;
    const before = new Map([...element.children].map((card) => [card.dataset.id, card]));
    const cards = servers.map((server) => {
        const old = before.get(String(server.id));
        const fresh = drawServer(server);
        const state = fresh.textContent;
        const card = old?.dataset.state === state ? old : fresh;
        card.dataset.state = state;
        card.querySelector('.age').textContent = ageOf(server, server.checked_ms_ago);
        if (old && old.dataset.role !== card.dataset.role) flash(card);
        return card;
    });
    const same = cards.length === before.size && cards.every((card, i) => card === element.children[i]);
    if (!same) element.replaceChildren(...cards);
}

/// `age_ms` is the time since the last probe, whether or not the server answered it.
function ageOf(server, age_ms) {
    if (server.problem === 'no answer') return 'no answer';
    return server.self || server.problem !== null ? '' : `answered ${age_ms < 1000 ? 'just now' : `${duration(age_ms)} ago`}`;
}

/// This server could not probe the member, so the member may well be up.
const unheard = (server) => server.problem !== null && server.problem !== 'no answer';

export function stateOf(server) {
    if (server.reachable) return server.role ?? 'not serving';
    return unheard(server) ? 'unknown' : 'unreachable';
}

export const stateBadge = (server) =>
    server.reachable ? roleBadge(stateOf(server)) : badge(stateOf(server), unheard(server) ? 'warn' : 'bad');

export function lagOf({ role, lag_txns, lag_ms }) {
    if (role === 'leader') return 'leads';
    if (lag_txns === null) return '–';
    return lag_txns === 0 ? 'none' : `${count(lag_txns)} txns${lag_ms === null ? '' : `, ${duration(lag_ms)}`}`;
}

export const downSince = ({ down_since_ms: since }) => `since ${since === null ? 'an unknown time' : time(since)}`;

export const unknown = () => h('span.quiet', 'unknown');

export function fsyncOf({ vitals }) {
    if (!vitals) return unknown();
    return vitals.disk_slow ? badge(micros(vitals.fsync_us), 'warn') : micros(vitals.fsync_us);
}

/// ZooKeeper reports only the average since its start, which hides an incident.
export function latencyOf({ vitals, latency_avg_ms }) {
    if (vitals) return latency(vitals.latency_us === null ? null : vitals.latency_us / 1000);
    return latency_avg_ms === null ? unknown() : `${latency(latency_avg_ms)} since start`;
}

export const addressOf = ({ host, client_port }) => (client_port ? `${host}:${client_port}` : host);

function drawServer(server) {
    const fact = (name, value, title = '') => [h('dt', { title }, name), h('dd', value)];
    const state = stateOf(server);
    const lag = lagOf(server);
    const { epoch, counter } = server.zxid ? zxidParts(server.zxid) : {};
    const card = h(
        'section.server-card',
        {
            class: `${state === 'unreachable' ? state : ''} ${server.role === 'leader' ? 'leads' : ''}`,
            'aria-label': `Server ${server.id}`,
            data: { id: String(server.id), role: state },
        },
        h(
            'header',
            h('span.server-id', server.id || null),
            stateBadge(server),
            server.self ? badge('this server', 'plain') : null,
            server.observer ? badge('non-voting', 'plain') : null,
            h('span.grow'),
            h('span.quiet.small.age'),
        ),
        h('p.mono.address-line', addressOf(server)),
        unheard(server) ? h('p.small.unheard', server.problem) : null,
        server.refusal ? h('p.small.unheard', `No writes: ${server.refusal}`) : null,
        h('div.lag', { title: `Lag behind the leader: ${lag}` }, lagBar(server)),
        h(
            'dl.stat',
            state === 'unreachable' && fact('down', downSince(server)),
            fact('lag', lag),
            fact(
                'zxid',
                server.zxid ? h('span', { title: `epoch ${epoch}, ${counter}` }, h('code', server.zxid)) : '–',
            ),
            fact('clients', count(server.connections)),
            fact('queued', count(server.outstanding)),
            fact('latency', latencyOf(server), 'Of recent requests'),
            fact('fsync', fsyncOf(server), 'Of recent writes to the transaction log'),
            fact('ports', `${server.quorum_port ?? '–'} · ${server.election_port ?? '–'}`, 'quorum · election'),
            fact('version', server.version ?? '–'),
        ),
    );
    return card;
}

/// A full bar means no lag; each power of ten of missing transactions removes a fifth.
function lagBar(server) {
    const bar = h('span.lag-bar');
    const behind = server.lag_txns ?? (server.reachable && server.role === 'leader' ? 0 : null);
    const share = !server.reachable || behind === null ? 0 : Math.max(0.05, 1 - Math.log10(1 + behind) / 5);
    bar.style.width = `${100 * share}%`;
    if (behind > 0) bar.classList.add('behind');
    return bar;
}

function electionTable() {
    const table = new Table(
        [
            { title: 'When', cell: (row) => h('span', { title: ago(row.at_ms) }, time(row.at_ms, true)) },
            { title: 'This server became', cell: (row) => roleBadge(row.role) },
            { title: 'Leader', right: true, cell: (row) => (row.leader === null ? '–' : String(row.leader)) },
            { title: 'Epoch', right: true, cell: (row) => (row.epoch ? count(row.epoch) : '–') },
            { title: 'Detail', wide: true, cell: (row) => row.detail ?? '' },
        ],
        { key: (row) => `${row.at_ms} ${row.role} ${row.leader} ${row.epoch}`, label: 'Elections' },
    );
    const nothing = empty('No elections since this server started');
    const element = h('div', table.element, nothing);
    return {
        element,
        update(rows) {
            table.update(rows);
            table.element.hidden = rows.length === 0;
            nothing.hidden = rows.length > 0;
        },
    };
}
