// The first view: health, warnings, members, load, backup and contended locks. Each item links to its view.
//
// The ensemble, the load and the locks are requested at the same time, so a slow or failing request hides no other part.

import { get } from './api.js';
import { Chart } from './chart.js';
import { LATENCY, OPERATIONS } from './charts.js';
import { clientsOf, namedSession } from './clients.js';
import { badge, breakable, errorBox, h, loading, meter, panel, patch } from './dom.js';
import { addressOf, downSince, fsyncOf, lagOf, latencyOf, stateBadge, stateOf, unknown } from './ensemble.js';
import { ago, bytes, count, shortTime, time } from './format.js';
import { lost } from './health.js';
import * as live from './live.js';
import { lockLink, readLocks, waitCycles } from './locks.js';
import { MetricsHistory } from './metrics_history.js';
import { poll } from './poll.js';
import { ALL } from './servers.js';
import { Table } from './table.js';

const REFRESH_MS = 2000;
const LOCKS_REFRESH_MS = 10_000; // the search is costly
const LOAD_SECONDS = 300;
const LOCKS_SHOWN = 5;
const CYCLES_SHOWN = 3;
const VERDICTS = { ok: 'Healthy', warning: 'Needs attention', critical: 'Unhealthy', unknown: 'Health unknown' };
const UNKNOWN = { health: { level: 'unknown' }, servers: [], warnings: [] };
const LOCK_KINDS = ['lock', 'read_write_lock', 'semaphore']; // in elections, barriers and queues, waiting is normal

const link = (href, ...text) => h('a', { href }, ...text);
const serverName = ({ id }) => (id ? `server ${id}` : 'this server');

export function open(shell) {
    const health = new HealthSummary();
    const table = new Table(MEMBER_COLUMNS, { key: (server) => server.id, label: 'Members' });
    const [members, data, load, locks] = Array.from({ length: 4 }, () => new Part());
    const stops = [
        shell.health.follow(({ ensemble, error }) => {
            if (error) {
                health.show({ ensemble: UNKNOWN });
                members.fail(error, shell.health.refresh);
                if (!ensemble) data.show(unknown());
            } else if (ensemble) {
                health.show({ ensemble: lost() ? UNKNOWN : ensemble });
                table.update(ensemble.servers);
                members.show(table.element);
                data.show(dataView(ensemble.servers));
            }
        }),
        load.poll(REFRESH_MS, loadReader()),
        locks.poll(LOCKS_REFRESH_MS, async (signal) => {
            const answer = await readLocks(ALL, signal);
            health.show({ cycles: waitCycles(answer).slice(0, CYCLES_SHOWN) });
            return contentionView(answer);
        }),
        live.on('state', () => lost() && health.show({ ensemble: UNKNOWN })),
    ];
    shell.setAddress('/api/v1/ensemble');
    shell.view.replaceChildren(
        h(
            'div.page',
            health.element,
            panel('Members', link('#/ensemble', 'Ensemble'), members.element),
            h(
                'div.overview',
                panel('Load of the last minutes', link(`#/charts?seconds=${LOAD_SECONDS}`, 'All charts'), load.element),
                panel('Tree and backup', link('#/settings', 'Storage'), data.element),
                panel('Contended locks', link('#/locks', 'All locks'), locks.element),
            ),
        ),
    );
    return { close: () => stops.forEach((stop) => stop()) };
}

/// The body of a panel. After a failure, the last content stays below the error.
class Part {
    #trouble = h('div.trouble.polling-error');
    #body = h('div', loading());
    element = [this.#trouble, this.#body];

    show(content) {
        patch(this.#body, content);
        this.#trouble.replaceChildren();
    }

    fail(error, retry) {
        this.#body.querySelector('.loading')?.remove();
        patch(this.#trouble, errorBox(error, retry));
    }

    /// Shows the elements that `read(signal)` returns, until the returned function is called.
    poll(interval_ms, read) {
        const reading = poll(interval_ms, async (signal) => {
            try {
                this.show(await read(signal));
            } catch (error) {
                if (!signal.aborted) this.fail(error, reading.now);
            }
        });
        return reading.stop;
    }
}

/// The verdict, and all that needs attention.
class HealthSummary {
    element = h('section', { 'aria-label': 'Health' });
    #known = { ensemble: null, cycles: [] };

    show(news) {
        const { ensemble, cycles } = Object.assign(this.#known, news);
        if (!ensemble) return;
        const { health } = ensemble;
        const warnings = [...memberWarnings(ensemble), ...ensemble.warnings];
        const level = health.level === 'ok' && warnings.length + cycles.length > 0 ? 'warning' : health.level;
        const summary = h(
            'div.summary',
            { data: { level } },
            h(
                'header',
                h('h1', VERDICTS[level]),
                health.text && link('#/ensemble', health.text),
                health.since_ms && h('span', `since ${shortTime(health.since_ms)}`),
            ),
            h('ul.warnings', { 'aria-label': 'Warnings' }, warnings.map((text) => h('li', link('#/ensemble', text)))),
            cycles.map((cycle) => cycle.cloneNode(true)),
        );
        patch(this.element, summary);
    }
}

/// What the verdict does not say yet about members that are not well. Members with the same problem share a line.
function memberWarnings({ health, servers }) {
    const names = new Map(); // by problem
    for (const server of servers) {
        const problem = problemOf(server);
        if (problem && !health.text.includes(problem)) names.set(problem, [...(names.get(problem) ?? []), serverName(server)]);
    }
    return [...names].map(([problem, sharing]) => `${sharing.join(', ')}: ${problem}`);
}

/// With the remedy, as in the server's own warnings. Null if the member is well.
function problemOf(server) {
    if (server.reachable) return server.refusal;
    if (stateOf(server) === 'unreachable') return `down ${downSince(server)}. Start it, or check its log and the network`;
    return `not heard ${downSince(server)}; ${server.problem}. Check that it runs, and write its client port into its server line`;
}

const MEMBER_COLUMNS = [
    {
        title: 'Member',
        wide: true,
        cell: (server) =>
            h('span', link('#/ensemble', serverName(server)), ' ', h('span.mono.quiet', breakable(addressOf(server)))),
    },
    { title: 'Role', cell: stateBadge },
    { title: 'Lag', right: true, cell: lagOf },
    { title: 'Clients', right: true, cell: (server) => count(server.connections) },
    { title: 'Queued', right: true, cell: (server) => count(server.outstanding) },
    { title: 'Latency', right: true, cell: latencyOf },
    { title: 'Fsync', right: true, cell: fsyncOf },
    { title: 'Memory', right: true, cell: ({ vitals }) => usage('Memory', 'The process and its sockets', vitals?.memory) },
    { title: 'Disk', right: true, cell: ({ vitals }) => usage('Disk', 'The fuller one of dataDir and dataLogDir', vitals?.disk) },
];

function usage(name, title, space) {
    if (!space) return unknown();
    const { used_bytes: used, max_bytes: limit } = space;
    return h('span.usage', { title }, h('span', bytes(used), h('span.quiet', ` of ${bytes(limit)}`)), meter(name, used, limit));
}

function dataView(servers) {
    const tree = servers.find((server) => server.self)?.vitals?.tree;
    return h(
        'dl.tree-and-backup',
        h('dt', 'Tree memory'),
        h('dd', usage('Tree', 'Beyond this memory budget, writes that grow the tree are refused', tree)),
        h('dt', 'Last full backup'),
        h('dd', lastBackup(servers)),
    );
}

function lastBackup(servers) {
    const takenAt = (server) => server.vitals?.backup_at_ms ?? 0;
    const last = servers.reduce((one, other) => (takenAt(other) > takenAt(one) ? other : one));
    const at = takenAt(last);
    const silent = servers.filter((server) => !server.vitals).map(serverName);
    const unfinished = servers.filter((server) => server.unfinished_backup_ms > at);
    return [
        at > 0 && h('span', { title: time(at) }, ago(at), h('span.quiet', ` from ${serverName(last)}`)),
        at === 0 && (silent.length > 0 ? 'unknown' : 'none recorded'),
        unfinished.map((server) =>
            h('p.bad', `A backup that began ${ago(server.unfinished_backup_ms)} at ${serverName(server)} has failed, or still runs.`),
        ),
        silent.length > 0 && h('p.hint', `no answer from ${silent.join(', ')}, which may have a newer one`),
    ];
}

/// Returns a function that reads the new metrics, and returns the charts.
function loadReader() {
    const point = (share) => charts.forEach((chart) => chart.point(share));
    const charts = [OPERATIONS, LATENCY].map((chart) => new Chart(chart, point));
    const element = h('div.charts', charts.map((chart) => chart.element));
    const history = new MetricsHistory(LOAD_SECONDS * 1000, 1000);
    return async (signal) => {
        const now = Date.now();
        history.add(await get('/api/v1/history', { ...ALL, seconds: history.rowsWanted(now) }, signal), now);
        charts.forEach((chart) => chart.update(history));
        return element;
    };
}

/// The locks with the most waiters.
function contentionView({ locks, complete, hidden_by_acls }) {
    const contended = locks
        .filter((lock) => LOCK_KINDS.includes(lock.kind) && lock.waiting_total > 0)
        .sort((a, b) => b.waiting_total - a.waiting_total);
    return h(
        'div.stack',
        h('ul.plain.contended', contended.slice(0, LOCKS_SHOWN).map(contendedLock)),
        contended.length === 0 && h('p.quiet', complete ? 'No client waits for a lock.' : 'None found.'),
        contended.length > LOCKS_SHOWN && link('#/locks', `and ${count(contended.length - LOCKS_SHOWN)} more`),
        !complete && h('p.hint', hidden_by_acls ? 'ACLs hide some locks.' : `Only the first ${count(locks.length)} locks were checked.`),
    );
}

function contendedLock(lock) {
    const holder = lock.holders[0]?.session;
    const others = lock.holders_total > 1 && ` and ${count(lock.holders_total - 1)} more`;
    return h(
        'li',
        h('a.name', { href: lockLink(lock.path) }, breakable(lock.path)),
        badge(`${count(lock.waiting_total)} waiting`, lock.deadlock ? 'bad' : 'warn'),
        holder && h('p.hint', 'held by ', namedSession(holder, clientsOf([lock]).get(holder)), others),
    );
}
