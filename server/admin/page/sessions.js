// The view of all sessions of the ensemble. The server does the filtering.

import { breakable, empty, h } from './dom.js';
import { count, duration } from './format.js';
import { Paged } from './paged.js';
import { throttled } from './poll.js';
import { ALL, logins, MissingNote, serverColumn, sessionAnchor } from './servers.js';
import { Table } from './table.js';

const figure = (title, name) => ({
    title,
    right: true,
    by: (row) => row[name],
    cell: (row) => (row.connected ? count(row[name]) : '–'),
});
const COLUMNS = [
    { title: 'Session', by: (row) => row.id, cell: (row) => sessionAnchor(row.id) },
    serverColumn,
    { title: 'Client', by: (row) => row.address, cell: (row) => where(row) },
    { title: 'Identity', wide: true, by: (row) => logins(row)[0], cell: (row) => h('span', breakable(logins(row).join(' · ') || '–')) },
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
        placeholder: 'Id, address, identity',
        'aria-label': 'Filter',
        spellcheck: 'false',
    });
    let list = null;
    const read = () => {
        const parameters = { ...ALL, match: filter.value.trim() };
        list?.stop();
        list = new Paged({
            path: '/api/v1/sessions',
            parameters: () => parameters,
            items: (answer) => answer.sessions,
            draw: (rows, answer) => {
                const listed = rows.length < answer.total ? `, ${count(rows.length)} listed` : '';
                total.textContent = `${count(answer.total)} in the ensemble${listed}`;
                missing.show(answer.missing);
                table.update(rows);
                table.element.hidden = rows.length === 0;
                const none = parameters.match
                    ? empty('No session matches the filter')
                    : empty('No sessions', 'New sessions appear here automatically.');
                nothing.replaceChildren(rows.length || answer.next ? '' : none);
            },
        });
        status.replaceChildren(list.status);
        shell.setAddress('/api/v1/sessions', parameters);
    };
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
            list.stop();
        },
    };
}
