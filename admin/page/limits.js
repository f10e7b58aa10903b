// The view of the rules for tenants, and the dialogs that set and remove one.

import { get, put, remove } from './api.js';
import { logins } from './clients.js';
import { confirmAction, formDialog, note } from './dialog.js';
import { badge, breakable, empty, errorBox, h, loading, panel, patch } from './dom.js';
import { count } from './format.js';
import { poll } from './poll.js';
import { ALL, MissingNote } from './servers.js';
import { Table } from './table.js';

const LIMITS = '/api/v1/limits';
const ruleAddress = (name) => `${LIMITS}/${encodeURIComponent(name)}`;
const COLUMNS = [
    { title: 'Name', cell: (row) => h('code', row.name) },
    { title: 'Rule', wide: true, cell: (row) => h('code', breakable(row.rule)) },
    { title: 'Source', cell: (row) => badge(row.source, row.source === 'node' ? 'set' : 'plain') },
];

export function open(shell, route, who) {
    const button = (title, ask) => h('button.small', { type: 'button', on: { click: () => ask().then(reading.now) } }, title);
    const actions = (row) =>
        h(
            'span.row-buttons',
            button('Change', () => setRule(`Change the limit ${row.name}`, row)),
            row.source === 'node' && button('Remove', () => removeRule(row)),
        );
    const columns = who.operator ? [...COLUMNS, { title: 'Actions', cell: actions }] : COLUMNS;
    const table = new Table(columns, { key: (row) => row.name, label: 'Limits' });
    const none = empty('No rules', 'The limits of tenants are in ', h('a', { href: '#/tenants' }, 'their own view'), '.');
    const trouble = h('div');
    const list = h('div', loading());
    const reached = h('div');
    const absent = new MissingNote();
    shell.setAddress(LIMITS, ALL);
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Limits'), who.operator && button('New limit', () => setRule('New limit', {}))),
            trouble,
            list,
            h('p.hint', 'A rule from zoo.cfg can be overridden here, but removed only there.'),
            panel('Limits hit since the servers’ start', null, absent.element, reached),
        ),
    );
    const reading = poll(2000, async (signal) => {
        try {
            const { rules, hits, fault, missing } = await get(LIMITS, ALL, signal);
            absent.show(missing);
            table.update(rules);
            const shown = rules.length ? table.element : none;
            if (!list.contains(shown)) list.replaceChildren(shown);
            patch(reached, hitsView(hits));
            trouble.replaceChildren(fault ? errorBox({ code: 'Invalid rule', message: fault }) : '');
        } catch (error) {
            if (!signal.aborted) patch(trouble, errorBox(error, reading.now));
        }
    });
    return { close: reading.stop };
}

function hitsView(hits) {
    const reached = Object.entries(hits).filter(([, times]) => times > 0);
    if (!reached.length) return h('p.quiet', 'None.');
    return h('dl.stat', reached.map(([name, times]) => [h('dt', name), h('dd', count(times))]));
}

/// A rule applies to a tenant and not to a session, so it still applies after the client reconnects.
export function limitClient(client) {
    const login = logins(client).find((identity) => /^(digest|sasl|x509|token(?!:(application|reader|operator)$)):./.test(identity));
    const tenant = login ? `identity ${login}` : `address ${client.address}`;
    const name = (login ?? client.address).replace(/[^A-Za-z0-9]+/g, '-').replace(/^-/, '').slice(0, 40);
    return setRule(`Limit the ${tenant}`, { name, rule: `requests=100 bytes=262144 for ${tenant}` });
}

/// `start` has a `source` if the rule exists. Then its name is fixed, because another name would add a rule.
async function setRule(title, start) {
    const verbatim = { spellcheck: 'false', autocapitalize: 'off' };
    const name = h('input', { ...verbatim, type: 'text', value: start.name });
    const rule = h('textarea', { ...verbatim, rows: 4, value: start.rule, placeholder: 'requests=1000 for address 10.1.0.0/16' });
    const content = h(
        'div.stack',
        !start.source && h('label', 'Name', name),
        h('label', 'Rule', rule),
        h('p.hint', 'Rate limits: requests and bytes per second. Quotas: sessions, watches, ephemerals. Tenants: address, identity, subtree.'),
        h('p.hint', 'The rule applies on every server, and replaces a rule of the same name.'),
    );
    const set = await formDialog(title, content, {
        button: 'Set the limit',
        fields: { Name: name, Rule: rule },
        ready: () => name.value.trim() !== '' && rule.value.trim() !== '',
        act: () => put(ruleAddress(name.value.trim()), { rule: rule.value.trim().replaceAll('\n', ' ') }),
    });
    if (set) note(`Set the limit ${set.name}`);
}

async function removeRule({ name, rule }) {
    const removed = await confirmAction(
        `Remove the limit ${name}`,
        [h('code', breakable(rule)), h('p.hint', 'If zoo.cfg has a rule of this name, that rule applies again.')],
        { button: 'Remove', act: () => remove(ruleAddress(name)) },
    );
    if (removed) note(`Removed the limit ${name}`);
}
