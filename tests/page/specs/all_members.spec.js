// The page of one follower shows the clients of the other servers.

import { expect, keep, order, test } from '../stage.js';

test('from a lock, one click leads to its holder on another server and to its other locks', async ({ at, stage }) => {
    const server = stage.followers[1];
    await order('contend', { path: '/ring/a', name: 'dora', server });
    await order('contend', { path: '/ring/b', name: 'emil', server: stage.leader });
    await order('contend', { path: '/ring/b', name: 'dora' });
    await order('contend', { path: '/ring/a', name: 'emil' });
    const page = await at('locks?below=/ring');
    const holder = page.getByRole('region', { name: '/ring/a' }).locator('.holder');
    await expect(holder).toContainText(new RegExp(`127\\.0\\.0\\.1:\\d+digest:doraserver ${server}token \\d+for \\d`));
    await expect(page.getByRole('alert')).toContainText('Sessions wait for each other');
    await expect(page.getByRole('alert')).toContainText(/\/ring\/a, held by dora 0x/);
    await expect(page.getByRole('alert')).toContainText(/\/ring\/b, held by emil 0x/);
    await keep(page, 'ring');

    await holder.locator('a.mono').click();
    await expect(page.getByRole('region', { name: 'Connection' })).toContainText(`server ${server}`);
    await expect(page.getByRole('region', { name: 'Locks (2)' }).locator('li')).toHaveText([
        '/ring/a holds in a wait cycle',
        '/ring/b waits in a wait cycle',
    ]);
    await keep(page, 'session');

    await page.getByRole('heading').getByRole('link', { name: 'Sessions' }).click();
    await page.getByRole('searchbox', { name: 'Filter' }).fill('EMIL');
    await expect(page.getByRole('table', { name: 'Sessions' }).locator('tbody td:nth-child(2)')).toHaveText([String(stage.leader)]);
    for (const name of ['dora', 'emil']) await order('leave', { name });
});

/// Takes a lock over HTTP, and returns the session's id and a function that closes it.
async function lockOverHttp(request, stage, path, identifier) {
    const headers = { Authorization: `Bearer ${stage.operator}`, 'X-Zabd-Request': '1' };
    const post = (route, data) =>
        request.post(`${stage.pages[stage.leader]}/api/v1/${route}`, { headers, data, failOnStatusCode: true });
    const { id, secret } = await (await post('sessions', { timeout_ms: 600_000 })).json();
    headers['X-Zabd-Session'] = secret;
    await post(`locks${path}`, { identifier });
    return { id, close: () => post('sessions/close', {}) };
}

test('a session is named by its label, identity or address, and then by its id', async ({ at, stage, request }) => {
    const { id, close } = await lockOverHttp(request, stage, '/named/lock', '<i>nightly</i>');
    const { session } = await order('connect', { name: 'fred' });
    const page = await at('sessions');
    const clients = page.locator('td:first-child');
    for (const name of [`<i>nightly</i> ${id}`, `digest:fred ${session}`, /^127\.0\.0\.1:\d+ 0x/])
        await expect(clients).toContainText([name]);
    await page.getByRole('searchbox', { name: 'Filter' }).fill('NIGHTLY');
    await expect(clients).toHaveText([`<i>nightly</i> ${id}`]);
    await clients.getByRole('link').click();
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(`Sessions / <i>nightly</i> ${id}`);
    await close();
    await order('leave', { name: 'fred' });
});

test('a lock taken over HTTP is not ascribed to Curator', async ({ at, stage, request }) => {
    const { close } = await lockOverHttp(request, stage, '/named/http', 'cron');
    const page = await at('locks');
    await expect(page.getByRole('region', { name: '/named/http' }).locator('header .badge')).toHaveText(['lock']);
    await close();
});

test('the heaviest client stands at the top, and can be limited and closed there', async ({ at, stage }) => {
    const { session } = await order('list_often', { name: 'lister', server: stage.followers[1] });
    const page = await at('watches');
    await expect(page.getByRole('row', { name: '/app/workers' })).toContainText(`digest:lister ${session}`);
    await page.locator('nav a[data-view=charts]').click();
    const top = page.getByRole('table', { name: 'Heaviest clients' }).locator('tbody tr').first();
    await expect(top).toContainText(`${session}127.0.0.1 digest:lister${stage.followers[1]}500`);
    await expect(page.locator('.verdict')).toContainText(/^Slowest: \w+ on server \d/);
    await keep(page, 'load');

    await top.getByRole('button', { name: 'Nodes' }).click();
    await expect(page.getByRole('table', { name: 'Nodes of this client' }).getByRole('link')).toHaveText(['/app/workers']);
    await page.keyboard.press('Escape');
    await expect(page.getByRole('table', { name: 'Busiest nodes' })).toBeVisible();

    await top.getByRole('button', { name: 'Limit' }).click();
    await expect(page.getByRole('textbox', { name: 'Rule' })).toHaveValue(/for identity digest:lister$/);
    await page.getByRole('button', { name: 'Set the limit' }).click();
    await expect(page.getByText('Set the limit digest-lister')).toBeVisible();
    expect((await order('get', { path: '/zookeeper/zabd_limits' })).data).toContain('for identity digest:lister');
    await top.getByRole('button', { name: 'Close' }).click();
    await expect(page.getByRole('dialog')).toContainText('digest:lister');
    await page.getByRole('button', { name: 'Close session' }).click();
    await expect(page.getByText(`Closed ${session}`)).toBeVisible();
    await order('leave', { name: 'lister' });

    await page.getByLabel('Until').fill('2020-01-02T03:04');
    await page.getByRole('button', { name: 'Show', exact: true }).click();
    await expect(page.locator('.verdict')).toHaveText(/^No write is known in this time range\. Requests.* are complete only from /);
    await expect(page.getByRole('table', { name: 'Stages' })).toContainText('unknown');
    await expect(page.getByRole('region', { name: 'Heaviest clients' })).not.toContainText(session);
    await expect(page.getByRole('region', { name: 'Busiest nodes' })).toContainText('None');
});

test('the watchers of a node include the recursive ones above it, and a malformed path is an error', async ({ at, stage }) => {
    await order('watch_below', { path: '/watched', name: 'deep', server: stage.leader });
    const page = await at('watches?below=/watched/config');
    await expect(page.getByRole('row', { name: '/watched' })).toContainText(/digest:deep 0x\w+ recursive/);
    await page.getByLabel('Below').fill('watched');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('alert')).toContainText('not a valid path');
});

test('a limit that is hit at another member is shown', async ({ api, at, stage }) => {
    await api('PUT', 'limits/slowed', { rule: 'requests=300 for identity digest:slowed' });
    await order('set', { path: '/written', data: '' });
    await order('list_often', { name: 'slowed', server: stage.followers[1] });
    const page = await at('limits');
    await expect(page.getByRole('region', { name: 'Limits hit' })).toContainText(/requests\d/);
    await order('leave', { name: 'slowed' });
    await api('DELETE', 'limits/slowed');
});

test('a dead server is named, and has not just answered; the charts show it when it is back', async ({ at, page, stage }) => {
    const chart = page.getByRole('region', { name: 'Nodes', exact: true });
    const number = stage.followers[1];
    await order('kill', { number });
    try {
        await at('sessions');
        await expect(page.getByRole('note')).toHaveText(`No data from server ${number}: it is not connected.`);
        await page.locator('nav a[data-view=ensemble]').click();
        await expect(page.getByRole('region', { name: `Server ${number}` }).locator('.age')).toHaveText('no answer');
        await page.locator('nav a[data-view=charts]').click();
        await expect(page.locator('main .loading')).toHaveCount(0);
        await expect(page.getByRole('note')).toHaveText([`No data from server ${number}: it is not connected.`]);
        await expect(chart.locator('b')).toHaveText([1, 2, 3].map((server) => (server === number ? '–' : /\d/)));
    } finally {
        await order('start', { number });
    }
    await expect(chart.getByRole('row')).toHaveText([/^server 1\d/, /^server 2\d/, /^server 3\d/]);
    await expect(chart.locator('path.plot[d^=M]')).toHaveCount(3);
});
