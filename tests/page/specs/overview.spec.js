import { expect, keep, order, test } from '../stage.js';

const part = (page, name) => page.getByRole('region', { name });
const verdict = (page) => page.getByRole('heading', { level: 1 });
const warnings = (page) => page.getByRole('list', { name: 'Warnings' }).getByRole('listitem');
const cell = (page, number, title) =>
    part(page, 'Members').getByRole('row', { name: `server ${number}` }).locator(`[data-title=${title}]`);

/// Replaces the servers' warnings, which depend on the disk of the machine.
const warnOf = (page, texts) =>
    page.route('**/api/v1/ensemble', async (route) => {
        const ensemble = await (await route.fetch()).json();
        await route.fulfill({ json: { ...ensemble, warnings: texts } });
    });

test.afterEach(({ page }) => page.unrouteAll({ behavior: 'ignoreErrors' }));

test('the UI opens on the overview, and each part leads to its view', async ({ at, page, stage }) => {
    await warnOf(page, []);
    await at('');
    await expect(verdict(page)).toHaveText('Healthy');
    const roles = [1, 2, 3].map((server) => (server === stage.leader ? 'leader' : 'follower'));
    await expect(part(page, 'Members').locator('[data-title=Role]')).toHaveText(roles);
    await expect(page.locator('.usage')).toHaveText(Array(7).fill(/^[\d.]+ \w+ of [\d.]+ \w+$/));
    await expect(part(page, 'Tree and backup')).toContainText(/Last full backup(just now|\d+ \w+ ago) from server \d$/);
    for (const chart of ['Operations', 'Latency']) await expect(part(page, chart).getByRole('row')).toHaveCount(3);
    await keep(page, 'overview');
    const views = { Health: 'ensemble', Members: 'ensemble', Tree: 'settings', Load: 'charts', Contended: 'locks' };
    for (const [name, view] of Object.entries(views)) {
        await part(page, name).getByRole('link').first().click();
        await expect(page.locator('nav [aria-current]')).toHaveAttribute('data-view', view);
        await page.goBack();
        await expect(verdict(page)).toHaveText('Healthy');
    }
});

test('warnings and members that are down come with their remedies', async ({ at, page, stage }) => {
    const warning = 'server 2: the child list of /<b> takes 900 KiB. Delete children';
    await warnOf(page, [warning]);
    await at('overview');
    await expect(verdict(page)).toHaveText('Needs attention');
    await expect(warnings(page)).toHaveText([warning]);
    const number = stage.followers[1];
    await order('kill', { number });
    try {
        await expect(warnings(page)).toHaveText([new RegExp(`^server ${number}: down since \\S+ [\\d:]{8} .* Start it`), warning]);
        await expect(part(page, 'Health')).toContainText('one more loss stops writes');
        await expect(part(page, 'Members').getByRole('row', { name: `server ${number}` })).toContainText('unreachable');
        for (const title of ['Fsync', 'Memory', 'Disk']) await expect(cell(page, number, title)).toHaveText('unknown');
        await expect(part(page, 'Tree and backup')).toContainText(`no answer from server ${number}`);
        await keep(page, 'member-down');
    } finally {
        await order('start', { number });
    }
});

test('a slow disk is in the verdict, in its member’s row and on its card', async ({ at, page, stage }) => {
    const number = stage.followers[1];
    const warning = warnings(page).filter({ hasText: new RegExp(`^slow disk: .* ms on server ${number}`) });
    const writeUntil = (locator, count) =>
        expect.poll(() => order('set', { path: '/written', data: '' }).then(() => locator.count())).toBe(count);
    await at('overview');
    await order('delay_fsyncs', { number, ms: 400 });
    try {
        await writeUntil(warning, 1);
        await expect(verdict(page)).toHaveText('Needs attention');
        await writeUntil(cell(page, number, 'Fsync').filter({ hasText: /^4\d\d ms$/ }), 1);
        await keep(page, 'slow-disk');
        await warning.getByRole('link').click();
        await writeUntil(part(page, `Server ${number}`).filter({ hasText: /fsync4\d\d ms/ }), 1);
        await expect(page.locator('.health[data-level=warning]').getByRole('link')).toHaveText(/^\d warnings?$/);
    } finally {
        await order('delay_fsyncs', { number, ms: 0 });
    }
    await writeUntil(warning, 0);
});

test('one fact gets one banner', async ({ at, page, stage }) => {
    const refusal = 'the disk is full';
    await page.route('**/api/v1/ensemble', async (route) => {
        const ensemble = await (await route.fetch()).json();
        const health = { level: 'critical', text: `writes fail: ${refusal}`, since_ms: Date.now() };
        await route.fulfill({ json: { ...ensemble, health, servers: ensemble.servers.map((one) => ({ ...one, refusal })) } });
    });
    const shown = (text) => page.getByText(text).locator('visible=true');
    const number = stage.followers[0];
    await at('overview', { server: number });
    await expect(part(page, 'Health')).toContainText(/^Unhealthy.*since \d\d:/);
    await expect(shown(refusal)).toHaveCount(1);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await order('kill', { number });
    try {
        await expect(part(page, 'Members').locator('.error-box')).toBeAttached();
        await expect(shown('cannot be reached')).toHaveText([/^Connection lost/]);
    } finally {
        await order('start', { number });
    }
});

test('the overview is complete after two round trips, and asks for the ensemble once', async ({ at, page }) => {
    const held = [];
    await page.route(/\/api\/v1\/(?!whoami|events)|\/metrics$/, (route) => held.push(route));
    await at('');
    const names = () => held.map((route) => new URL(route.request().url()).pathname.split('/').pop()).sort();
    await expect.poll(names).toEqual(['ensemble', 'history', 'locks']);
    await Promise.all(held.map((route) => route.continue())); // later requests stay unanswered
    await expect(verdict(page)).toBeVisible();
    await expect(page.locator('.loading, .error-box')).toHaveCount(0);
});

test('the health is unknown while the server of the page hangs', async ({ at, page, stage }) => {
    const number = stage.followers[0];
    await at('overview', { server: number });
    await expect(part(page, 'Health')).toContainText('all 3 servers serve');
    await order('pause', { number });
    try {
        await expect(verdict(page)).toHaveText('Health unknown');
    } finally {
        await order('resume', { number });
    }
    await expect(part(page, 'Health')).toContainText('all 3 servers serve');
});

test('only contended locks are listed, the longest queue first, and a deadlock needs attention', async ({ at, page }) => {
    const queues = { a: ['gus', 'hana'], b: ['hana', 'gus', 'ivo'], calm: ['ivo'] };
    for (const [lock, names] of Object.entries(queues))
        for (const name of names) await order('contend', { path: `/busy/${lock}`, name });
    await warnOf(page, []);
    await at('overview');
    const locks = part(page, 'Contended locks').getByRole('listitem').filter({ hasText: '/busy/' });
    await expect(locks).toHaveText([/^\/busy\/b2 waitingheld by hana 0x/, /^\/busy\/a1 waitingheld by gus 0x/]);
    await expect(verdict(page)).toHaveText('Needs attention');
    await expect(part(page, 'Health')).toContainText(/Possible deadlock.*held by gus 0x.*close one/);
    await locks.getByRole('link', { name: 'busy' }).first().click();
    await expect(page.locator('.lock .holder .name')).toHaveText(['hana']);
    for (const name of queues.b) await order('leave', { name });
});

test('a part that fails does not hide the others', async ({ at, page }) => {
    const error = { code: 'Busy', message: 'try later' };
    await page.route('**/api/v1/history?*', (route) => route.fulfill({ status: 503, json: { error } }));
    await at('overview', { as: 'reader' });
    await expect(part(page, 'Load').getByRole('alert')).toContainText('try later');
    await expect(part(page, 'Members')).toContainText('leader');
});

test('a standalone server shows its overview without sign-in', async ({ page }) => {
    await page.goto((await order('standalone')).url);
    await expect(part(page, 'Members').locator('[data-title=Role]')).toHaveText(['standalone']);
    await expect(page.getByRole('meter')).toHaveCount(3);
    await expect(part(page, 'Tree and backup')).toContainText('none recorded');
    await expect(part(page, 'Contended locks')).toContainText('No client waits for a lock.');
    await expect(page.getByRole('img', { name: 'Latency' })).toBeVisible();
});
