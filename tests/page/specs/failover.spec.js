import { data, expect, keep, order, test } from '../stage.js';

let killed = null;
let paused = null;

test.afterEach(async () => {
    if (paused) await order('resume', { number: paused });
    if (killed) await order('start', { number: killed });
    killed = paused = null;
});

const health = (page) => page.locator('.health'); // the text, the time, and a button if the connection is lost
const healthText = (page) => health(page).locator('span').first();

test('a killed leader: a follower’s page shows it gone, the next one, and the election', async ({ at, stage }) => {
    const page = await at('ensemble');
    const card = (number) => page.getByRole('region', { name: `Server ${number}`, exact: true });
    await expect(card(stage.leader)).toContainText('leader');
    await expect(page.locator('.quorum')).toContainText('3 of 3');
    const elections = page.getByRole('table', { name: 'Elections' }).locator('tbody tr');
    const first = await elections.first().innerText();
    await keep(page, 'ensemble');

    ({ killed } = await order('kill_leader'));
    await expect(card(killed)).toContainText('unreachable');
    const { leader } = await order('tell');
    expect(leader).not.toBe(killed);
    await expect(card(leader)).toContainText('leader');
    await expect(page.locator('.quorum')).toContainText(`server ${leader}`);
    await expect(elections.first()).not.toHaveText(first);
    await expect(elections.first().locator('td').nth(2)).toHaveText(String(leader));
    await keep(page, 'leader-killed');
});

test('a server that is gone: the page says so, tries again and catches up', async ({ at, stage }) => {
    const server = stage.followers[0];
    await order('set', { path: '/failover/node', data: 'before' });
    const page = await at('tree/failover/node', { server });
    await expect(data(page)).toContainText('before');
    await order('kill', { number: server });
    killed = server;
    await expect(health(page)).toContainText('Connection lost');
    await expect(health(page)).toContainText(/Last answer \d+ s ago/);
    await expect(page.locator('main')).toHaveCSS('opacity', '0.5');
    await keep(page, 'connection-lost');
    await order('set', { path: '/failover/node', data: 'while it was away' });
    await order('start', { number: server });
    killed = null;
    await expect(healthText(page)).toHaveText('all 3 servers serve');
    await expect(page.locator('main')).toHaveCSS('opacity', '1');
    await expect(data(page)).toContainText('while it was away');
});

test('every view says how the ensemble is, until the quorum is lost', async ({ at, stage }) => {
    const [server, other] = stage.followers;
    const page = await at('tree', { server });
    await expect(healthText(page)).toHaveText('all 3 servers serve');
    await order('kill', { number: other });
    killed = other;
    await expect(healthText(page)).toHaveText(`server ${other} is unreachable: one more loss stops writes`);
    await page.getByRole('link', { name: 'Sessions' }).click();
    await expect(healthText(page)).toHaveText(`server ${other} is unreachable: one more loss stops writes`);
    await expect(health(page).locator('.stale')).toBeHidden();
    await order('kill', { number: stage.leader });
    try {
        await expect(health(page)).toContainText('no quorum: writes are refused');
        await expect(health(page)).toContainText(/since \d\d:\d\d:\d\d/);
        await expect(health(page).locator('.stale')).toBeVisible();
        await keep(page, 'no-quorum');
        await page.evaluate(() => {
            location.hash = '#/tree/app/flags';
        });
        await expect(data(page)).toContainText('rollout');
    } finally {
        await order('start', { number: stage.leader });
    }
});

test('a server that hangs: its page says so', async ({ at, stage }) => {
    const page = await at('ensemble', { server: stage.followers[0] });
    await expect(healthText(page)).toHaveText('all 3 servers serve');
    paused = stage.followers[0];
    await order('pause', { number: paused });
    const began = performance.now();
    await expect(health(page)).toContainText('Connection lost');
    const seconds = (performance.now() - began) / 1000;
    await order('record_time', { what: 'the page says that its server hangs', seconds, at_most: 5 });
    await keep(page, 'server-hangs');
    await order('resume', { number: paused });
    paused = null;
    await expect(healthText(page)).toHaveText('all 3 servers serve');
});

test('a leader steps down from a follower’s page, and the page follows', async ({ at, stage }) => {
    const page = await at('ensemble');
    await page.getByRole('button', { name: 'Step down' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Step down' }).click();
    const card = page.getByRole('region', { name: `Server ${stage.leader}`, exact: true });
    await expect(card).toContainText('follower');
    expect((await order('tell')).leader).not.toBe(stage.leader);
});

/// Holds the write until the leader is dead, and lets it go on while there is none.
const killLeaderDuring = (page, url) =>
    page.route(url, async (route) => {
        if (route.request().method() !== 'GET' && !killed) ({ killed } = await order('kill_leader'));
        await route.continue();
    });

test('a save goes through while a new leader is elected', async ({ at }) => {
    const path = '/failover/saved';
    await order('replace', { path, data: 'before' });
    const page = await at(`tree${path}`);
    await killLeaderDuring(page, `**/api/v1/tree${path}`);
    await page.getByRole('button', { name: 'Edit', exact: true }).click();
    await page.getByRole('textbox', { name: `Data of ${path}` }).fill('mine');
    for (const name of ['Review', 'Save']) await page.getByRole('button', { name, exact: true }).click();
    await expect(page.getByText(`Saved ${path}`)).toBeVisible();
    await order('tell');
    expect(await order('get', { path })).toEqual({ data: 'mine', version: 1 });
});

test('so does an undo', async ({ at }) => {
    const path = '/failover/undone';
    await order('set', { path, data: 'precious' });
    const page = await at(`tree${path}`);
    await killLeaderDuring(page, `**/api/v1/undo${path}`);
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('button', { name: 'Undo' }).click();
    await expect(page.getByText(`Restored ${path}`)).toBeVisible();
    await order('tell');
    expect((await order('get', { path })).data).toBe('precious');
});
