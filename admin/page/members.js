// The dialogs that add, remove or replace a server: first the checks, then the steps.

import { post } from './api.js';
import { formDialog, note } from './dialog.js';
import { h } from './dom.js';
import { Draft } from './drafts.js';

const TITLE = 'Change the members';

export async function changeMembers(servers) {
    const add = h('input', { type: 'text', spellcheck: 'false', placeholder: 'server.4=zk4:2888:3888;2181' });
    const remove = h(
        'select',
        h('option', { value: '' }, 'none'),
        servers.map(({ id, host }) => h('option', { value: String(id) }, `server ${id} (${host})`)),
    );
    const change = () => ({
        ...(add.value.trim() !== '' && { add: add.value.trim() }),
        ...(remove.value !== '' && { remove: Number(remove.value) }),
    });
    const checked = await formDialog(
        TITLE,
        h(
            'div.stack',
            h('p', 'Start a new server first, with an empty data directory. To replace a server, fill in both.'),
            h('label', 'Add', add),
            h('label', 'Remove', remove),
        ),
        {
            button: 'Check',
            fields: { Add: add, Remove: remove },
            preview: true,
            ready: () => add.value.trim() !== '' || remove.value !== '',
            act: () => post('/api/v1/members', { ...change(), dry_run: true }),
        },
    );
    if (checked) await applySteps(change(), checked.steps);
}

async function applySteps(change, steps) {
    const progress = h('p.quiet', { role: 'status' });
    const list = h(
        'ul',
        steps.map((step) => h('li', step)),
    );
    const done = await formDialog('The checks have passed', h('div.stack', list, progress), {
        button: 'Apply these steps',
        danger: true,
        act: () => {
            progress.textContent = 'Applying the steps. A new server has to synchronise first.';
            return new Draft(TITLE).save(() => post('/api/v1/members', change)).finally(() => progress.replaceChildren());
        },
    });
    if (done) note('The members have changed');
}
