// The view of all sessions of the ensemble. The server does the filtering, except by label.

import { get } from './api.js';
import { clientName, clientsOf, logins, namedSession } from './clients.js';
import { breakable, empty, h } from './dom.js';
import { count, duration } from './format.js';
import { readLocks } from './locks.js';
import { keepInHistory } from './navigation.js';
import { Paged } from './paged.js';
import { poll, throttled } from './poll.js';
import { ALL, MissingNote, serverColumn } from './servers.js';
import { Table } from './table.js';

const LABELS_MS = 10_000;
const LABEL_MATCHES_MAX = 20; // each takes a request

const figure = (title, name) => ({
    title,
    right: true,
    by: (row) => row[name],
    cell: (row) => (row.connected ? count(row[name]) : '–'),
});
const COLUMNS = [
    { title: 'Client', wide: true, by: clientName, cell: (row) => namedSession(row.id, row) },
    serverColumn,
    { title: 'Address', by: (row) => row.address, cell: (row) => where(row) },
    { title: 'Identity', by: (row) => logins(row)[0], cell: (row) => h('span', breakable(logins(row).join(' · ') || '–')) },
    { title: 'Timeout', right: true, by: (row) => row.timeout_ms, cell: (row) => duration(row.timeout_ms) },
    { title: 'Since', right: true, by: (row) => row.established_ms, cell: (row) => since(row) },
    { title: 'Last activity', right: true, by: (row) => row.last_activity_ms, cell: (row) => duration(row.last_activity_ms) },
    { title: 'Ephemerals', right: true, by: (row) => row.ephemerals, cell: (row) => count(row.ephemerals) },
    figure('Watches', 'watches'),
    figure('Received', 'received'),
    figure('Sent', 'sent'),
    figure('Queued', 'outstanding'),
];

export const where = (row) =>
    row.connected
        ? h('span.mono', row.address)
        : h('span.quiet', { title: 'No server that has answered has a connection of this session' }, 'no connection');
export const since = (row) => (row.established_ms === null ? '–' : duration(Math.max(0, Date.now() - row.established_ms)));

export function open(shell, route) {
    const table = new Table(COLUMNS, { key: (row) => row.id, label: 'Sessions' });
    const total = h('span.quiet');
    const missing = new MissingNote();
    const nothing = h('div');
    const status = h('div');
    const filter = h('input', {
        type: 'search',
        value: route.query.get('match') ?? '',
        placeholder: 'Client or session id',
        'aria-label': 'Filter',
        spellcheck: 'false',
    });
    keepInHistory('sessions', filter);
    let list = null;
    let clients = new Map(); // of locks, for their labels
    let paged = null; // what the list has read: {sessions, answer}
    let by_label = [];
    const match = () => filter.value.trim();
    const draw = () => {
        if (!paged) return;
        const { sessions, answer } = paged;
        const unique = new Map([...by_label, ...sessions].map((row) => [row.id, row]));
        const rows = [...unique.values()].map((row) => ({ ...row, label: clients.get(row.id)?.label }));
        const listed = rows.length < answer.total ? `, ${count(rows.length)} listed` : '';
        total.textContent = `${count(answer.total)} in the ensemble${listed}`;
        missing.show(answer.missing);
        table.update(rows);
        table.element.hidden = rows.length === 0;
        const none = match()
            ? empty('No session matches the filter')
            : empty('No sessions', 'New sessions appear here automatically.');
        nothing.replaceChildren(rows.length || answer.next ? '' : none);
    };
    const matchLabels = async () => {
        const text = match();
        const found = text ? await sessionsLabelled(text, clients) : [];
        if (text !== match()) return;
        by_label = found;
        draw();
    };
    const read = () => {
        const parameters = { ...ALL, match: match() };
        list?.stop();
        list = new Paged({
            path: '/api/v1/sessions',
            parameters: () => parameters,
            items: (answer) => answer.sessions,
            draw: (sessions, answer) => {
                paged = { sessions, answer };
                draw();
            },
        });
        matchLabels();
        status.replaceChildren(list.status);
        shell.setAddress('/api/v1/sessions', parameters);
    };
    const labels = poll(LABELS_MS, async (signal) => {
        // If this fails, clients go by their identities and addresses.
        const answer = await readLocks({}, signal).catch(() => null);
        if (!answer) return;
        clients = clientsOf(answer.locks);
        await matchLabels();
    });
    const soon = throttled(250, read);
    filter.addEventListener('input', soon);
    read();
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Sessions'), total, h('span.grow'), filter),
            missing.element,
            table.element,
            nothing,
            status,
        ),
    );
    return {
        close() {
            soon.cancel();
            labels.stop();
            list.stop();
        },
    };
}

/// The first sessions whose label contains the text. Leaves out those that have ended meanwhile.
async function sessionsLabelled(text, clients) {
    const matching = [...clients].filter(([, { label }]) => label?.toLowerCase().includes(text.toLowerCase()));
    const read = ([id]) => get(`/api/v1/sessions/${id}`, ALL).catch(() => null);
    return (await Promise.all(matching.slice(0, LABEL_MATCHES_MAX).map(read))).filter(Boolean);
}
