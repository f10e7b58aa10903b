// The view of the watches on all members, by path or by session.

import { namedSession, pollClients } from './clients.js';
import { badge, empty, h } from './dom.js';
import { count } from './format.js';
import { navigate } from './navigation.js';
import { Paged } from './paged.js';
import { ALL, MissingNote, pathAnchor, segments, serverColumn, serverMark } from './servers.js';
import { Table } from './table.js';

const SHOWN = 20; // in a row
const kinds = (list) => list.map((kind) => badge(kind));
const flow = (list, total, draw) =>
    h('span.flow', list.slice(0, SHOWN).map(draw), total > SHOWN ? h('span.quiet', `and ${count(total - SHOWN)} more`) : null);

const BY_PATH = [
    { title: 'Path', by: (row) => row.path, cell: (row) => pathAnchor(row.path) },
    { title: 'Watchers', right: true, by: (row) => row.watchers_total, cell: (row) => count(row.watchers_total) },
    {
        title: 'Sessions',
        wide: true,
        cell: (row) =>
            flow(row.watchers, row.watchers_total, (one) => h('span', namedSession(one.session, one.client), ' ', kinds(one.kinds), ' ', serverMark(one.server))),
    },
];
const BY_SESSION = [
    { title: 'Session', by: (row) => row.session, cell: (row) => namedSession(row.session, row.client) },
    serverColumn,
    { title: 'Watches', right: true, by: (row) => row.watches.length, cell: (row) => `${row.cut ? 'at least ' : ''}${count(row.watches.length)}` },
    {
        title: 'Paths',
        wide: true,
        cell: (row) => flow(row.watches, row.watches.length, (one) => h('span', pathAnchor(one.path), ' ', kinds(one.kinds))),
    },
];

/// A session's watches may continue on the next page.
function joined(sessions, more) {
    const rows = [];
    for (const one of sessions) {
        const last = rows.at(-1);
        if (last?.session === one.session && last.server === one.server) last.watches.push(...one.watches);
        else rows.push({ ...one, watches: [...one.watches] });
    }
    if (more && rows.length) rows.at(-1).cut = true;
    return rows;
}

export function open(shell, route) {
    const by = route.query.get('by') === 'session' ? 'session' : 'path';
    const below = route.query.get('below')?.replace(/(?<=[^/])\/$/, '') || '/';
    const parameters = { ...ALL, by, below: below === '/' ? undefined : below };
    const missing = new MissingNote();
    const table = new Table(by === 'path' ? BY_PATH : BY_SESSION, {
        key: (row) => row.path ?? `${row.server} ${row.session}`,
        label: 'Watches',
    });
    const nothing = h('div');
    const total = h('span.quiet');
    const go = (change) => navigate(`#/watches?${new URLSearchParams({ by, below, ...change })}`);
    const field = h('input', { type: 'text', value: below, 'aria-label': 'Below', spellcheck: 'false' });
    let clients = new Map();
    let rows = [];
    const named = (one) => ({ ...one, client: clients.get(one.session) });
    const drawRows = () => table.update(rows.map((row) => (row.watchers ? { ...row, watchers: row.watchers.map(named) } : named(row))));
    const names = pollClients((known) => {
        clients = known;
        drawRows();
    });
    const list = new Paged({
        path: '/api/v1/watches',
        parameters: () => parameters,
        size: (items) => (by === 'path' ? items.length : items.reduce((sum, one) => sum + one.watches.length, 0)),
        total: (answer) => (by === 'session' && below === '/' ? answer.total : undefined),
        items: (answer) => answer.paths ?? answer.sessions,
        draw: (items, answer) => {
            const rest = answer.complete === false ? '; the list is incomplete' : '';
            total.textContent = `${count(answer.total)} watches${rest}`;
            missing.show(answer.missing);
            rows = by === 'path' ? items : joined(items, answer.next);
            drawRows();
            table.element.hidden = items.length === 0;
            nothing.replaceChildren(items.length ? '' : empty('No watches'));
        },
    });
    shell.setAddress('/api/v1/watches', parameters);
    shell.view.replaceChildren(
        h(
            'div.page',
            h(
                'div.page-head',
                h('h1', 'Watches'),
                segments('Grouped by', [['path', 'by path'], ['session', 'by session']], by, (one) => go({ by: one })),
                total,
                h('span.grow'),
                h(
                    'form.inline',
                    {
                        on: {
                            submit: (event) => {
                                event.preventDefault();
                                go({ below: field.value || '/' });
                            },
                        },
                    },
                    h('label', 'below ', field),
                ),
            ),
            missing.element,
            table.element,
            nothing,
            list.status,
        ),
    );
    return { close: () => [list, names].forEach((one) => one.stop()) };
}
