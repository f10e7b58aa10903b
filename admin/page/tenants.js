// The view of the tenants that the user may see, with their usage against their limits. A team starts here.

import { get } from './api.js';
import { badge, breakable, empty, errorBox, h, loading, meter, panel, patch } from './dom.js';
import { bytes, count, nodeLink } from './format.js';
import { lockLink } from './locks.js';
import { Paged } from './paged.js';
import { poll } from './poll.js';
import { MissingNote, serverColumn } from './servers.js';
import { Table } from './table.js';

const TENANTS = '/api/v1/tenants';

function usage(title, used, limit, show = count) {
    if (limit === null) return show(used);
    return h('span.usage', h('span', show(used), h('span.quiet', ` of ${show(limit)}`)), meter(title, used, limit));
}

const stored = (title, name, limit, show) => ({
    title,
    right: true,
    by: (row) => row.usage[name],
    cell: (row) => usage(title, row.usage[name], row.limits[limit], show),
});

const links = ({ subtree, access }) =>
    h(
        'span.flow',
        h('a', { href: lockLink(subtree) }, 'Locks'),
        access === 'manage' && h('a', { href: `#/audit?${new URLSearchParams({ path: subtree })}` }, 'Audit'),
    );

const COLUMNS = [
    { title: 'Tenant', by: (row) => row.name, cell: (row) => h('a.name', { href: `#/tenants/${encodeURIComponent(row.name)}` }, row.name) },
    { title: 'Subtree', wide: true, cell: (row) => h('a.name', { href: nodeLink(row.subtree) }, breakable(row.subtree)) },
    stored('Nodes', 'nodes', 'quota_nodes'),
    stored('Data', 'bytes', 'quota_bytes', bytes),
    stored('Ephemerals', 'ephemerals', 'ephemerals'),
    { title: 'See', cell: links },
];

/// Each member counts its own clients against these limits.
const perMember = (title, name, show) => ({ title, right: true, cell: (row) => usage(title, row[name], row.limits[name], show) });
const MEMBER_COLUMNS = [
    serverColumn,
    perMember('Requests a second', 'requests'),
    perMember('Bytes a second', 'bytes', bytes),
    perMember('Sessions', 'sessions'),
    perMember('Watches', 'watches'),
];

export const open = (shell, route) => (route.path === '/' ? openList(shell) : openOne(shell, route.path.slice(1)));

function openList(shell) {
    const table = new Table(COLUMNS, { key: (row) => row.name, label: 'Tenants' });
    const nothing = h('div');
    const list = new Paged({
        path: TENANTS,
        items: (answer) => answer.tenants,
        draw: (tenants) => {
            table.update(tenants);
            table.element.hidden = tenants.length === 0;
            patch(nothing, tenants.length === 0 && empty('No tenants that you may see', 'An operator adds one with zabctl tenant add.'));
        },
    });
    shell.setAddress(TENANTS);
    shell.view.replaceChildren(h('div.page', h('div.page-head', h('h1', 'Tenants')), table.element, nothing, list.status));
    return { close: () => list.stop() };
}

function openOne(shell, name) {
    const address = `${TENANTS}/${encodeURIComponent(name)}`;
    const table = new Table(COLUMNS, { key: (row) => row.name, label: 'Tenant' });
    const members = new Table(MEMBER_COLUMNS, { key: (row) => row.server, label: 'Usage at each member' });
    const missing = new MissingNote();
    const status = h('div', loading());
    const grants = h('div');
    const reading = poll(3000, async (signal) => {
        try {
            const tenant = await get(address, {}, signal);
            table.update([tenant]);
            members.update(tenant.members.map((member) => ({ ...member, limits: tenant.limits })));
            missing.show(tenant.missing);
            patch(grants, tenant.grants && panel('Grants', null, h('ul.plain', tenant.grants.map(grantView))));
            patch(status);
        } catch (error) {
            if (!signal.aborted) patch(status, errorBox(error, reading.now));
        }
    });
    shell.setAddress(address);
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', h('a', { href: '#/tenants' }, 'Tenants'), ` / ${name}`)),
            status,
            table.element,
            panel('Usage at each member', null, missing.element, members.element),
            grants,
        ),
    );
    return { close: reading.stop };
}

const grantView = ({ identity, level }) => h('li', h('code', breakable(identity)), ' ', badge(level));
