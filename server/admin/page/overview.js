// The first view: health, warnings, members, load, memory, disk and contended locks. Each item links to its view.
//
// Each part has its own request, so that a slow or failing one does not hide the others.

import { get, getMetrics } from './api.js';
import { Chart } from './chart.js';
import { LATENCY, OPERATIONS } from './charts.js';
import { clientsOf, namedSession } from './clients.js';
import { badge, breakable, errorBox, h, loading, meter, panel } from './dom.js';
import { addressOf, lagOf, stateBadge, stateOf } from './ensemble.js';
import { bytes, count } from './format.js';
import { lost } from './health.js';
import * as live from './live.js';
import { lockLink, readLocks, waitCycles } from './locks.js';
import { MetricsHistory } from './metrics_history.js';
import { poll } from './poll.js';
import { ALL } from './servers.js';
import { Table } from './table.js';

const REFRESH_MS = 2000;
const COSTLY_REFRESH_MS = 10_000; // for the search for locks, and for all metrics
const LOAD_SECONDS = 300;
const LOCKS_SHOWN = 5;
const CYCLES_SHOWN = 3;
const VERDICTS = { ok: 'Healthy', warning: 'Needs attention', critical: 'Unhealthy', unknown: 'Health unknown' };
const UNKNOWN = { health: { level: 'unknown', text: 'this server does not answer' }, servers: [], warnings: [] };
const LOCK_KINDS = ['lock', 'read_write_lock', 'semaphore']; // in elections, barriers and queues, waiting is normal

const link = (href, ...text) => h('a', { href }, ...text);
const serverName = ({ id }) => (id ? `server ${id}` : 'this server');

export function open(shell) {
    const health = new HealthSummary();
    const members = new Table(MEMBER_COLUMNS, { key: (server) => server.id, label: 'Members' });
    const parts = {
        members: polled(REFRESH_MS, async (signal) => {
            const ensemble = await get('/api/v1/ensemble', {}, signal);
            shell.health.show(ensemble.health);
            health.show({ ensemble });
            members.update(ensemble.servers);
            return members.element;
        }),
        space: polled(COSTLY_REFRESH_MS, async (signal) => spaceView(await getMetrics(signal))),
        load: polled(REFRESH_MS, loadReader()),
        locks: polled(COSTLY_REFRESH_MS, async (signal) => {
            const answer = await readLocks(ALL, signal);
            health.show({ cycles: waitCycles(answer).slice(0, CYCLES_SHOWN) });
            return contentionView(answer);
        }),
    };
    const stopListening = live.on('state', () => lost() && health.show({ ensemble: UNKNOWN }));
    shell.setAddress('/api/v1/ensemble');
    shell.view.replaceChildren(
        h(
            'div.page',
            health.element,
            h(
                'div.overview',
                panel('Members', link('#/ensemble', 'Ensemble'), parts.members.element),
                panel('Memory and disk of this server', link('#/settings', 'Storage'), parts.space.element),
                panel('Load of the last minutes', link(`#/charts?seconds=${LOAD_SECONDS}`, 'All charts'), parts.load.element),
                panel('Contended locks', link('#/locks', 'All locks'), parts.locks.element),
            ),
        ),
    );
    return {
        close() {
            stopListening();
            Object.values(parts).forEach((part) => part.stop());
        },
    };
}

/// Shows the element that `read(signal)` returns. After a failure, the last one stays below the error.
function polled(interval_ms, read) {
    const trouble = h('div.trouble');
    const body = h('div', loading());
    const reading = poll(interval_ms, async (signal) => {
        try {
            showIfChanged(body, await read(signal));
            trouble.replaceChildren();
        } catch (error) {
            if (signal.aborted) return;
            body.querySelector('.loading')?.remove();
            showIfChanged(trouble, errorBox(error, reading.now));
        }
    });
    return { element: [trouble, body], stop: reading.stop };
}

/// Keeps equal content in place, so that the focus and the user's text selection survive.
function showIfChanged(box, content) {
    if (!content.isEqualNode(box.firstChild)) box.replaceChildren(content);
}

/// The verdict, and all that needs attention.
class HealthSummary {
    element = h('section', { 'aria-label': 'Health' });
    #known = { ensemble: null, cycles: [] };

    show(news) {
        const { ensemble, cycles } = Object.assign(this.#known, news);
        if (!ensemble) return;
        const { health, servers } = ensemble;
        const warnings = [...servers.map(memberWarning).filter(Boolean), ...ensemble.warnings];
        const level = health.level === 'ok' && warnings.length + cycles.length > 0 ? 'warning' : health.level;
        const summary = h(
            'div.summary',
            { data: { level } },
            h('header', h('h1', VERDICTS[level]), link('#/ensemble', health.text)),
            h('ul.warnings', { 'aria-label': 'Warnings' }, warnings.map((text) => h('li', link('#/ensemble', text)))),
            cycles.map((cycle) => cycle.cloneNode(true)),
        );
        showIfChanged(this.element, summary);
    }
}

/// The cause and the remedy, as in the server's own warnings. Null if the member is well.
function memberWarning(server) {
    const name = serverName(server);
    switch (stateOf(server)) {
        case 'unreachable':
            return `${name} does not answer at ${addressOf(server)}. Start it, or check its log and the network`;
        case 'unknown':
            return `${name}: ${server.problem}. Check that it runs, and write its client port into its server line`;
        default:
            return server.refusal && `${name} refuses writes: ${server.refusal}`;
    }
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
];

function spaceView(metrics) {
    const usage = (name, title, used, limit) => [
        h('dt', { title }, name),
        h('dd', meter(name, used, limit)),
        h('dd.right', bytes(used), limit > 0 && h('span.quiet', ` of ${bytes(limit)}`)),
    ];
    const { zabd_disk_size_bytes: disk, zabd_disk_free_bytes: free } = metrics;
    return h(
        'dl.usage',
        usage('Memory', 'The process and its sockets', metrics.zabd_memory_used_bytes, metrics.zabd_memory_max_bytes),
        usage(
            'Tree',
            'Beyond this memory budget, writes that grow the tree are refused',
            metrics.zabd_tree_memory_bytes,
            metrics.zabd_tree_memory_max_bytes,
        ),
        usage('Disk', 'The disk of the transaction log', disk && disk - free, disk),
    );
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
function contentionView({ locks, complete }) {
    const contended = locks
        .filter((lock) => LOCK_KINDS.includes(lock.kind) && lock.waiting_total > 0)
        .sort((a, b) => b.waiting_total - a.waiting_total);
    return h(
        'div.stack',
        h('ul.plain.contended', contended.slice(0, LOCKS_SHOWN).map(contendedLock)),
        contended.length === 0 && h('p.quiet', complete ? 'No client waits for a lock.' : 'None found.'),
        contended.length > LOCKS_SHOWN && link('#/locks', `and ${count(contended.length - LOCKS_SHOWN)} more`),
        !complete && h('p.hint', `Only the first ${count(locks.length)} locks were checked.`),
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
