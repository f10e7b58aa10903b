// The view of the tokens and certificates that have access, and the dialog that revokes one.

import { removeSlowly } from './api.js';
import { confirmAction, note } from './dialog.js';
import { badge, breakable, h } from './dom.js';
import { count, time } from './format.js';
import { Paged } from './paged.js';
import { MissingNote } from './servers.js';
import { Table } from './table.js';

const CREDENTIALS = '/api/v1/credentials';
const STATES = { valid: 'good', expiring: 'warn', expired: 'plain', revoked: 'bad' };

const nameOf = ({ name, servers }) => name ?? (servers?.some(Boolean) ? `file of server ${servers.join(', ')}` : 'unnamed');

const verbFor = ({ state }) => (state === 'revoked' ? 'Check' : 'Revoke');

function lastUse({ connections, last_used_ms: ms }) {
    if (connections > 0) return `now (${count(connections)} connected)`;
    return ms ? time(ms) : h('span.quiet', { title: 'Members forget uses when they restart' }, 'none known');
}

const COLUMNS = [
    { title: 'Name', wide: true, by: nameOf, cell: (row) => h('span', h('b.name', breakable(nameOf(row))), ' ', h('span.mono.quiet', row.id)) },
    { title: 'Kind', by: (row) => row.kind, cell: (row) => row.kind },
    { title: 'Access', cell: (row) => (row.tenant ? `tenant ${row.tenant}` : row.role) },
    { title: 'State', by: (row) => row.state, cell: (row) => badge(row.state, STATES[row.state]) },
    { title: 'Expires', by: (row) => row.expires_ms, cell: (row) => (row.expires_ms ? time(row.expires_ms) : row.kind.endsWith('token') ? 'never' : 'unknown') },
    { title: 'Last used', by: (row) => row.last_used_ms, cell: lastUse },
];

export function open(shell, route, who) {
    // Revoking again asks the members to confirm it.
    const button = (row) =>
        h('button.small', { type: 'button', on: { click: () => revoke(row, who).then(() => list.now()) } }, verbFor(row));
    const actions = { title: 'Actions', cell: button };
    const table = new Table([...COLUMNS, actions], { key: (row) => row.id, label: 'Credentials' });
    const missing = new MissingNote();
    const list = new Paged({
        path: CREDENTIALS,
        items: (answer) => answer.credentials,
        draw: (credentials, answer) => {
            table.update(credentials);
            missing.show(answer.missing);
        },
    });
    shell.setAddress(CREDENTIALS);
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Credentials')),
            missing.element,
            table.element,
            list.status,
            h('p.hint', 'Issue a token with ', h('code', 'zabctl credential issue'), '. Passwords and Kerberos principals are not listed.'),
        ),
    );
    return { close: () => list.stop() };
}

async function revoke(credential, who) {
    const name = `${nameOf(credential)} (${credential.id})`;
    const may_be_own = [`token:${credential.name ?? credential.role}`, `x509:${credential.name}`].includes(who.user);
    const effect = [
        h('p', 'A revocation is final. All members close its connections, and confirm that. Other credentials of this name stay valid.'),
        may_be_own && h('p.notice', 'You are signed in under this name, and may be signed out.'),
    ];
    const act = () => removeSlowly(`${CREDENTIALS}/${credential.id}`);
    const button = verbFor(credential);
    if (await confirmAction(`${button} ${name}`, effect, { button, act })) note(`All members refuse ${name}`);
}
