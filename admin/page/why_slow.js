// The part of the Load view that explains latency in a time range: the slowest stage and server, the heaviest clients,
// the slow requests and the busiest nodes, of all members.

import { get } from './api.js';
import { closeSession, logins, namedSession } from './clients.js';
import { dialog } from './dialog.js';
import { breakable, empty, errorBox, h, loading, panel } from './dom.js';
import { bytes, count, latency, micros, time } from './format.js';
import { limitClient } from './limits.js';
import { poll } from './poll.js';
import { ALL, NO_SESSION, pathAnchor, segments, serverColumn, sessionAnchor } from './servers.js';
import { Table } from './table.js';

const ROWS = 15;
const STAGES = {
    queue: 'waiting in the queue',
    prepare: 'on the way to the leader’s log',
    fsync: 'writing the log to disk',
    quorum: 'waiting for other servers',
    apply: 'being applied',
    reply: 'being answered',
};
const hasSession = (row) => Boolean(row.session) && row.session !== NO_SESSION;
const clientKey = (row) => (hasSession(row) ? row.session : JSON.stringify([row.address, row.identities, row.server]));
const choices = (...names) => names.map((name) => [name, name]);

/// `chosen`: {seconds, at, by, clients, group}; go(change) shows the view with other choices.
/// showMissing(members) gets the members that have not answered.
export function whySlow(chosen, go, who, showMissing) {
    const verdict = h('p.verdict');
    const again = () => reading.now();
    const clients = new Listing('Heaviest clients', clientColumns(who, again, showPathsOf), clientKey);
    const stages = new Listing('Stages', STAGE_COLUMNS, (row) => row.server);
    const slow = new Listing('Slow requests', SLOW_COLUMNS, (row) => row.key);
    const nodes = new Listing('Busiest nodes', NODE_COLUMNS, (row) => row.path);

    async function readSpan(signal) {
        const { seconds, at, group } = chosen;
        const load = await get('/api/v1/load', { ...ALL, seconds, at, group, by: chosen.clients, limit: ROWS }, signal);
        showMissing(load.missing);
        const known_from = Math.max(...load.servers.map((server) => server.known_from_ms));
        const gap = `Requests, stages, clients and nodes are complete only from ${time(known_from)} on: a server keeps them for a week, or until it restarts.`;
        verdict.replaceChildren(verdictOf(load), known_from > load.from_ms ? h('span.quiet', ` ${gap}`) : '');
        const servers = load.servers.map((row) => (row.known_from_ms > (at ?? Infinity) ? { ...row, requests: null } : row));
        stages.show(servers, servers.length, 'Average / maximum. The latency is that of reads and writes.');
        const rows = load.clients.map((row) => ({ ...row, share: Math.round((100 * row.cost_us) / (load.cost_us || 1)) }));
        clients.show(rows, load.clients_total);
        return load;
    }
    async function readSlow(signal) {
        const since_ms = Math.max(0, (chosen.at ?? Date.now()) - chosen.seconds * 1000);
        const answer = await get('/api/v1/slow-requests', { ...ALL, since_ms, at: chosen.at, limit: ROWS }, signal);
        slow.show(answer.requests.map((row, key) => ({ ...row, key })), answer.total);
    }
    async function readNodes(signal, listing = nodes, client = {}) {
        const { seconds, at, by } = chosen;
        const top = await get('/api/v1/top', { ...ALL, seconds, at, by, limit: ROWS, ...client }, signal);
        listing.show(top.paths, top.total, top.complete ? '' : 'Nodes with little use are not counted.');
    }
    function showPathsOf(row) {
        const listing = new Listing('Nodes of this client', NODE_COLUMNS, (one) => one.path);
        const session = hasSession(row) ? row.session : null;
        const client = session ? { session } : { address: row.address };
        readNodes(undefined, listing, { ...client, by: 'bytes' }).catch((error) => listing.fail(error));
        const name = session ? namedSession(session, row) : `All clients at ${row.address}`;
        dialog('Busiest nodes of a client', () => h('form.stack', h('p', name), listing.element), 'wide');
    }
    const reading = poll(3000, (signal) => {
        const into = (...listings) => (error) => signal.aborted || listings.forEach((one) => one.fail(error));
        return Promise.all([
            readSpan(signal).catch(into(clients, stages)),
            readSlow(signal).catch(into(slow)),
            readNodes(signal).catch(into(nodes)),
        ]);
    });

    const element = h(
        'div.stack',
        panel(
            'Heaviest clients',
            [
                segments('Clients by', choices('cost', 'requests', 'bytes'), chosen.clients, (one) => go({ clients: one })),
                segments('Group', choices('session', 'address'), chosen.group, (one) => go({ group: one })),
            ],
            clients.element,
        ),
        panel('Time per stage of a write', null, stages.element),
        panel('Slow requests', null, slow.element),
        panel('Busiest nodes', segments('By', choices('reads', 'writes', 'bytes'), chosen.by, (by) => go({ by })), nodes.element),
    );
    return { summary: verdict, element, stop: () => reading.stop() };
}

/// A table of the first rows of a list, which says how many there are.
class Listing {
    constructor(label, columns, key) {
        this.table = new Table(columns, { key, label });
        this.remark = h('p.hint');
        this.element = h('div', loading());
    }

    show(rows, total, remark = '') {
        this.table.update(rows);
        const cut = rows.length < total ? `The first ${count(rows.length)} of ${count(total)}. ` : '';
        this.remark.textContent = cut + remark;
        if (!rows.length) this.element.replaceChildren(empty('None known'), this.remark);
        else if (!this.element.contains(this.table.element)) this.element.replaceChildren(this.table.element, this.remark);
    }

    fail(error) {
        this.element.replaceChildren(errorBox(error));
    }
}

function verdictOf({ slowest, servers }) {
    if (!slowest) return 'No write is known in this time range.';
    const where = slowest.server ? ` on server ${slowest.server}` : '';
    // The average of a long range hides an incident that has just begun.
    const { stages, sync_max_us } = servers.find(({ server }) => server === slowest.server);
    const max_us = Math.max(stages.find(({ stage }) => stage === slowest.stage).max_us, slowest.stage === 'fsync' ? sync_max_us : 0);
    const spent = `${micros(slowest.avg_us)} on average ${STAGES[slowest.stage]}, and up to ${micros(max_us)}`;
    return h('span', 'Slowest: ', h('b', `${slowest.stage}${where}`), `. Writes spent ${spent}.`);
}

const timed = (average, highest, title, show = micros) =>
    average === null ? '–' : h('span.pair', { title }, h('span', show(average)), ' ', h('span.quiet', `/ ${show(highest)}`));

const STAGE_COLUMNS = [
    serverColumn,
    { title: 'Requests', right: true, cell: (row) => (row.requests === null ? 'unknown' : count(row.requests)) },
    {
        title: 'Latency',
        right: true,
        cell: (row) => timed(row.latency_avg_us, row.latency_max_us, null, (us) => latency(us / 1000)),
    },
    ...Object.keys(STAGES).map((name) => ({
        title: name,
        right: true,
        cell(row) {
            const stage = row.stages.find((one) => one.stage === name);
            if (!stage.count) return name === 'fsync' ? timed(row.sync_avg_us, row.sync_max_us, 'of the whole log') : '–';
            return timed(stage.avg_us, stage.max_us, `99% within ${micros(stage.p99_us)}, of ${count(stage.count)} writes`);
        },
    })),
];

const SLOW_COLUMNS = [
    { title: 'When', cell: (row) => time(row.at_ms) },
    serverColumn,
    { title: 'Session', cell: (row) => sessionAnchor(row.session) },
    { title: 'Request', wide: true, cell: (row) => h('code', breakable(row.detail)) },
];

const NODE_COLUMNS = [
    { title: 'Path', wide: true, cell: (row) => pathAnchor(row.path) },
    { title: 'Reads', right: true, cell: (row) => count(row.reads) },
    { title: 'Writes', right: true, cell: (row) => count(row.writes) },
    { title: 'Bytes', right: true, cell: (row) => bytes(row.bytes) },
];

function clientColumns(who, changed, showPaths) {
    const button = (title, click) => h('button.small', { type: 'button', on: { click } }, title);
    const sessions = (row) => h('a', { href: `#/sessions?${new URLSearchParams({ match: row.address })}` }, count(row.sessions));
    const actions = (row) =>
        h(
            'span.row-buttons',
            button('Nodes', () => showPaths(row)),
            who.operator && button('Limit', () => limitClient(row)),
            who.operator && hasSession(row) && button('Close', () => closeSession(row.session, row).then(changed)),
        );
    return [
        { title: 'Session', cell: (row) => (row.session ? sessionAnchor(row.session) : sessions(row)) },
        { title: 'Client', wide: true, cell: (row) => h('span', h('span.mono', row.address), ' ', breakable(logins(row).join(' · '))) },
        serverColumn,
        { title: 'Requests', right: true, cell: (row) => count(row.requests) },
        { title: 'Bytes', right: true, cell: (row) => bytes(row.bytes) },
        {
            title: 'Cost',
            right: true,
            cell: (row) => h('span', { title: 'Estimated time on the server’s core thread' }, micros(row.cost_us), h('span.quiet', ` ${row.share}%`)),
        },
        { title: 'Actions', cell: actions },
    ];
}
