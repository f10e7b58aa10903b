// The view of the audit logs of all members, newest records first. The server does the filtering.

import { get } from './api.js';
import { badge, breakable, empty, errorBox, h, loading } from './dom.js';
import { time } from './format.js';
import { navigate } from './navigation.js';
import { ALL, MissingNote, pathAnchor, serverColumn, sessionAnchor } from './servers.js';
import { Table } from './table.js';

const FIELDS = [
    ['user', 'User'],
    ['session', 'Session'],
    ['path', 'At or below path'],
    ['operation', 'Operation'],
    ['result', 'Result'],
];
const SINCE = [
    ['', 'any time'],
    ['900000', 'last 15 min'],
    ['3600000', 'last hour'],
    ['86400000', 'last day'],
    ['604800000', 'last week'],
];

export function open(shell, route) {
    const inputs = FIELDS.map(([name, title]) =>
        h('input', {
            type: 'text',
            name,
            value: route.query.get(name) ?? '',
            placeholder: title,
            'aria-label': title,
            spellcheck: 'false',
        }),
    );
    const since = h(
        'select',
        { name: 'since', 'aria-label': 'Since' },
        SINCE.map(([ms, title]) =>
            h('option', { value: ms, selected: ms === (route.query.get('since') ?? '') }, title),
        ),
    );
    const go = () => {
        const typed = ({ name, value }) => [name, name === 'path' ? value : value.trim()]; // a name may end in a space
        const query = new URLSearchParams([...inputs, since].filter((one) => one.value.trim()).map(typed));
        navigate(`#/audit${query.size ? `?${query}` : ''}`);
    };
    since.addEventListener('change', go);
    const result = h('div');
    const status = h('div.status');
    const back = Number(route.query.get('since'));
    const missing = new MissingNote();
    const parameters = {
        ...ALL,
        ...Object.fromEntries(inputs.map((one) => [one.name, one.value])),
        since_ms: back ? Date.now() - back : undefined,
    };
    shell.setAddress('/api/v1/audit', parameters);
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Audit')),
            h(
                'form.search-form',
                {
                    on: {
                        submit: (event) => {
                            event.preventDefault();
                            go();
                        },
                    },
                },
                inputs,
                since,
                h('button.primary', { type: 'submit' }, 'Search'),
            ),
            missing.element,
            result,
            status,
        ),
    );
    const abort = new AbortController();
    const table = new Table(COLUMNS, { key: (row) => row.key, label: 'Audit records' });
    let records = [];
    const search = async (cursor) => {
        status.replaceChildren(loading('Searching the audit log'));
        try {
            const answer = await get('/api/v1/audit', { ...parameters, limit: 100, cursor }, abort.signal);
            records = [...records, ...answer.records.map((record, i) => ({ ...record, key: records.length + i }))];
            table.update(records);
            missing.show(answer.missing);
            result.replaceChildren(
                records.length
                    ? table.element
                    : answer.enabled
                      ? empty('No records', answer.next ? 'None of the newest records matches.' : 'No record matches.')
                      : empty(
                            'The audit log is off',
                            'To enable it, set audit.enable=true in zoo.cfg and restart the server.',
                        ),
            );
            status.replaceChildren(
                answer.next
                    ? h('button.link', { type: 'button', on: { click: () => search(answer.next) } }, 'Show older')
                    : '',
            );
        } catch (error) {
            if (!abort.signal.aborted) status.replaceChildren(errorBox(error, () => search(cursor)));
        }
    };
    search();
    return { close: () => abort.abort() };
}

const COLUMNS = [
    { title: 'When', cell: (row) => h('span', { title: row.time }, time(Date.parse(row.time), true)) },
    {
        title: 'User',
        cell: (row) => h('a', { href: `#/audit?${new URLSearchParams({ user: row.user ?? '' })}` }, breakable(row.user || '–')),
    },
    { title: 'Operation', cell: (row) => h('code', row.operation) },
    {
        title: 'Path',
        wide: true,
        cell: (row) => (row.path ? pathAnchor(row.path) : '–'),
    },
    {
        title: 'Result',
        cell: (row) => badge(row.result ?? '–', /^(success|ok)$/i.test(row.result ?? '') ? 'good' : 'bad'),
    },
    {
        title: 'Session',
        cell: (row) => (row.session ? sessionAnchor(row.session) : '–'),
    },
    serverColumn,
    { title: 'Address', cell: (row) => h('span.mono', row.address ?? '–') },
    { title: 'Zxid', cell: (row) => h('code', row.zxid ?? '–') },
];
